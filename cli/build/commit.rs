//! Finds the commit of the sources.

use std::path::{Path, PathBuf};
use std::process::Command;

/// Length of the abbreviated commit hash. It is fixed, because the length of git's own abbreviation
/// depends on the size of the clone.
const HASH_DIGITS: usize = 12;

pub(crate) struct Commit {
    /// An abbreviated hash, the name that was passed to [`Commit::resolve`], or `unknown`.
    pub(crate) name: String,
    /// Paths that change with the commit. All must exist, because cargo treats a missing one as
    /// changed.
    pub(crate) inputs: Vec<PathBuf>,
}

impl Commit {
    /// Uses the first word of `stated` as the commit's name. If `stated` is blank, asks git about
    /// the checkout at `root`.
    pub(crate) fn resolve(stated: &str, root: &Path) -> Commit {
        let named = |name: &str| Commit {
            name: name.to_owned(),
            inputs: Vec::new(),
        };
        match stated.split_whitespace().next() {
            Some(name) => named(name),
            None => Commit::checked_out(root).unwrap_or_else(|| named("unknown")),
        }
    }

    fn checked_out(root: &Path) -> Option<Commit> {
        let hash = git(root, &["rev-parse", "--verify", "HEAD"])?;
        let path_of = |name: &str| Some(root.join(git(root, &["rev-parse", "--git-path", name])?));
        let mut inputs = vec![path_of("HEAD")?];
        inputs.extend(path_of("reftable").filter(|path| path.exists()));
        if let Some(branch) = git(root, &["symbolic-ref", "HEAD"]) {
            // A branch in `packed-refs` has no file until its next commit, so watch its directory
            // instead.
            let file = path_of(&branch)?;
            inputs.push(file.ancestors().find(|path| path.exists())?.to_owned());
        }
        let name = hash.get(..HASH_DIGITS)?.to_owned();
        Some(Commit { name, inputs })
    }
}

fn git(root: &Path, arguments: &[&str]) -> Option<String> {
    // The sources may be an unpacked archive inside an unrelated repository. `--git-dir` keeps git
    // from searching the parent directories and reporting that repository's commit.
    let output = Command::new("git")
        .current_dir(root)
        .arg("--git-dir=.git")
        .args(arguments)
        .output()
        .ok()?;
    let text = String::from_utf8(output.stdout).ok()?;
    output.status.success().then(|| text.trim().to_owned())
}
