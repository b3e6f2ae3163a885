//! The loader and the shared libraries of a dynamically linked program.

use std::path::Path;
use std::process::Command;

use anyhow::{Context, Result, ensure};

use crate::tree::{File, Tree};

/// Adds the files that `program` loads, at the paths that they have on this machine.
pub(super) fn install(program: &Path, tree: &mut Tree) -> Result<()> {
    let output = Command::new("ldd").arg(program).output();
    let output = output.context("starting `ldd`, which comes with the C library of Linux")?;
    ensure!(
        output.status.success(),
        "{} is not a dynamically linked program",
        program.display()
    );
    let listing = String::from_utf8(output.stdout)?;
    for path in listing
        .split_whitespace()
        .filter_map(|it| it.strip_prefix('/'))
    {
        for (end, _) in path.match_indices('/') {
            let directory = tree.entry(path[..end].to_owned());
            directory.or_insert_with(|| File::directory(0o755, 0));
        }
        let bytes =
            std::fs::read(format!("/{path}")).with_context(|| format!("reading /{path}"))?;
        tree.insert(path.to_owned(), File::regular(0o755, bytes));
    }
    Ok(())
}
