//! Expands the inputs that a check declares to the full set of files that it depends on.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};
use cargo_metadata::{DependencyKind, Package};

use super::references::normalize;
use super::{Checkout, Inputs, Part, RESULTS_FILE};

/// Every build reads these.
const BUILD_FILES: [&str; 4] = [
    "Cargo.toml",
    "Cargo.lock",
    "rust-toolchain.toml",
    ".cargo/config.toml",
];

/// The directories of a package that are not compiled when another package depends on it.
const DEVELOPMENT_DIRECTORIES: [&str; 3] = ["tests", "benches", "examples"];

/// The libraries in these directories serve tests, so they may read the repository at run time.
const HARNESS_DIRECTORIES: [&str; 2] = ["e2e", "tests"];

/// Test harnesses, each with the packages whose programs it starts. Cargo does not know of these
/// dependencies.
pub(super) const STARTED_PROGRAMS: [(&str, &[&str]); 1] =
    [("headwater-e2e", &["headwater-broker", "headwater-cli"])];

/// Tests that walk the whole repository instead of naming files. Every file is an input for them.
pub(super) const WALKERS: [&str; 2] = ["xtask/src/tidy.rs", "cli/tests/cli/documents.rs"];

pub(super) struct Scope<'a> {
    checkout: &'a Checkout,
    members: Vec<Member>,
    /// Files and directories. Markdown files in these directories do not count.
    sources: BTreeSet<PathBuf>,
    paths: BTreeSet<PathBuf>,
}

/// A package in the dependency closure.
struct Member {
    directory: PathBuf,
    /// Paths in the directory that the check does not compile.
    unused: Vec<PathBuf>,
    runs_in_tests: bool,
}

impl<'a> Scope<'a> {
    pub(super) fn resolve(checkout: &'a Checkout, inputs: &Inputs) -> Result<Scope<'a>> {
        let existing = |path: &PathBuf| {
            normalize(path)
                .filter(|path| checkout.files_under(path).next().is_some())
                .with_context(|| format!("the repository has no file at {}", path.display()))
        };
        let mut scope = Scope {
            checkout,
            members: closure(checkout, &inputs.packages)?,
            sources: inputs.sources.iter().map(existing).collect::<Result<_>>()?,
            paths: inputs.paths.iter().map(existing).collect::<Result<_>>()?,
        };
        if !scope.members.is_empty() {
            scope.sources.extend(BUILD_FILES.map(PathBuf::from));
        }
        scope.follow_references()?;
        Ok(scope)
    }

    pub(super) fn contains(&self, file: &Path) -> bool {
        let is_under = |paths: &BTreeSet<PathBuf>| file.ancestors().any(|it| paths.contains(it));
        if file == Path::new(RESULTS_FILE) {
            return false;
        }
        if file.extension().is_some_and(|extension| extension == "md") {
            return self.sources.contains(file) || is_under(&self.paths);
        }
        let owner = self.checkout.owner(file);
        let mut members = self.members.iter();
        members.any(|member| member.directory == owner && member.uses(file))
            || is_under(&self.sources)
            || is_under(&self.paths)
    }

    /// Adds the files that the packages include or read, wherever they are.
    fn follow_references(&mut self) -> Result<()> {
        let checkout = self.checkout;
        let mut pending = Vec::new();
        for member in &self.members {
            let files = checkout.files_under(&member.directory);
            let files =
                files.filter(|it| checkout.owner(it) == member.directory && member.uses(it));
            pending.extend(files.map(|file| (file.clone(), member.runs_in_tests)));
        }
        let mut visited = BTreeSet::new();
        while let Some((file, runs_in_tests)) = pending.pop() {
            if !visited.insert((file.clone(), runs_in_tests)) {
                continue;
            }
            if runs_in_tests && WALKERS.iter().any(|walker| file == Path::new(walker)) {
                self.paths.insert(PathBuf::new());
            }
            for reference in &checkout.content(&file)?.references {
                let mut path = reference.path.clone();
                if reference.is_compiled {
                    // A `mod.rs` stands for its whole directory, which holds its submodules.
                    if path.ends_with("mod.rs") {
                        path.pop();
                    } else if path.extension().is_some_and(|extension| extension == "rs") {
                        self.sources.insert(path.clone());
                        pending.push((path.clone(), runs_in_tests));
                        path.set_extension("");
                    }
                    let included = checkout.files_under(&path);
                    pending.extend(included.map(|file| (file.clone(), runs_in_tests)));
                    self.sources.insert(path);
                } else if runs_in_tests && path.starts_with("docs") {
                    self.paths.insert(path);
                } else if runs_in_tests {
                    self.sources.insert(path);
                }
            }
        }
        Ok(())
    }
}

impl Member {
    fn new(checkout: &Checkout, package: &Package, part: &Part) -> Member {
        let mut directory = checkout.relative(package.manifest_path.as_std_path());
        directory.pop();
        let unused = match part {
            Part::Code => DEVELOPMENT_DIRECTORIES.map(|it| directory.join(it)).into(),
            Part::UnitTests => separate_programs(checkout, package, None),
            Part::Test(name) => separate_programs(checkout, package, Some(name)),
            Part::Everything => Vec::new(),
        };
        let is_harness = HARNESS_DIRECTORIES
            .iter()
            .any(|it| directory.starts_with(it));
        Member {
            directory,
            unused,
            runs_in_tests: *part != Part::Code || is_harness,
        }
    }

    fn uses(&self, file: &Path) -> bool {
        !self.unused.iter().any(|unused| file.starts_with(unused))
    }
}

/// Returns the source paths of a package's test programs, benchmarks and examples. Omits the target
/// that `except` names.
fn separate_programs(checkout: &Checkout, package: &Package, except: Option<&str>) -> Vec<PathBuf> {
    let mut paths = Vec::new();
    for target in &package.targets {
        let is_separate = target.is_test() || target.is_bench() || target.is_example();
        if is_separate && except != Some(target.name.as_str()) {
            let mut path = checkout.relative(target.src_path.as_std_path());
            if path.ends_with(Path::new(&target.name).join("main.rs")) {
                path.pop();
            }
            paths.push(path);
        }
    }
    paths
}

/// Returns the given packages and all workspace packages that they depend on, including optional
/// dependencies.
fn closure(checkout: &Checkout, packages: &[(String, Part)]) -> Result<Vec<Member>> {
    let mut members = Vec::new();
    let mut visited = BTreeSet::new();
    let mut pending = packages.to_vec();
    while let Some((name, part)) = pending.pop() {
        if !visited.insert((name.clone(), part.clone())) {
            continue;
        }
        let package = checkout.package(&name)?;
        members.push(Member::new(checkout, package, &part));
        for dependency in &package.dependencies {
            let is_used = dependency.kind != DependencyKind::Development || part != Part::Code;
            if is_used && dependency.path.is_some() {
                pending.push((dependency.name.clone(), Part::Code));
            }
        }
        for (_, programs) in STARTED_PROGRAMS.iter().filter(|it| it.0 == name) {
            pending.extend(programs.iter().map(|it| (it.to_string(), Part::Code)));
        }
    }
    Ok(members)
}
