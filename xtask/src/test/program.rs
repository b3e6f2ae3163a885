//! The test programs of the workspace.

use std::fmt;
use std::path::PathBuf;

use cargo_metadata::{Metadata, Package, Target};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Kind {
    /// The unit tests of a library.
    Library,
    /// The unit tests of a binary.
    Binary,
    /// A program in a package's `tests` directory.
    Integration,
}

impl Kind {
    pub(super) fn of(target: &Target) -> Option<Kind> {
        if target.is_lib() {
            Some(Kind::Library)
        } else if target.is_bin() {
            Some(Kind::Binary)
        } else {
            target.is_test().then_some(Kind::Integration)
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Program {
    pub(super) package: String,
    pub(super) kind: Kind,
    pub(super) name: String,
    /// The package's directory, in which cargo would run the program.
    pub(super) directory: PathBuf,
    /// The crate's root file.
    pub(super) root: PathBuf,
    /// Whether the program needs the feature `tools`. All tests of such a program are marked
    /// `#[ignore]`.
    pub(super) needs_tools: bool,
}

impl Program {
    /// Returns whether `scope` names this program or its package. The package's prefix may be left
    /// out: `service` matches `headwater-broker-service`.
    pub(super) fn is_in(&self, scope: &str) -> bool {
        let is_package = |prefix: &&str| self.package.strip_prefix(prefix) == Some(scope);
        self.name == scope
            || ["", "headwater-", "headwater-broker-"]
                .iter()
                .any(is_package)
    }
}

impl fmt::Display for Program {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.kind {
            Kind::Library => write!(formatter, "{} --lib", self.package),
            Kind::Binary => write!(formatter, "{} --bin {}", self.package, self.name),
            Kind::Integration => write!(formatter, "{} --test {}", self.package, self.name),
        }
    }
}

/// Returns the test programs that `cargo test --workspace` builds, plus those that it builds only
/// with the feature `tools`.
pub(super) fn all(workspace: &Metadata) -> Vec<Program> {
    let packages = workspace.packages.iter();
    let mut programs: Vec<Program> = packages.flat_map(programs_of).collect();
    programs.sort();
    programs
}

fn programs_of(package: &Package) -> impl Iterator<Item = Program> {
    // Leave out the programs that need the model checker's feature `search`. That feature adds the
    // crate `stateright`, which changes the features of other libraries.
    let targets = package.targets.iter();
    targets
        .filter(|target| target.test && !requires(target, "search"))
        .filter_map(|target| {
            Some(Program {
                package: package.name.to_string(),
                kind: Kind::of(target)?,
                name: target.name.clone(),
                directory: package.manifest_path.parent()?.into(),
                root: target.src_path.clone().into(),
                needs_tools: requires(target, "tools"),
            })
        })
}

fn requires(target: &Target, feature: &str) -> bool {
    target.required_features.iter().any(|it| it == feature)
}
