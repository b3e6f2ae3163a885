//! `cargo xtask inputs`: computes one hash over everything that a check depends on.
//!
//! The proofs and CI skip a check that has already passed with the same hash. Too many inputs cost
//! a needless run, but too few hide a failure. So when in doubt, a file counts as an input.

mod checkout;
mod references;
mod scope;
#[cfg(test)]
mod tests;

use std::path::{Path, PathBuf};

use anyhow::{Result, ensure};
use clap::Args;

pub(crate) use self::checkout::{Checkout, git};

/// The file with the results of the proofs. It never counts as an input of a proof. If it did,
/// recording a pass would change the inputs, and the proof would have to run again.
pub(crate) const RESULTS_FILE: &str = "proofs.json";

#[derive(Args)]
pub(crate) struct Arguments {
    /// A package with its tests, its dependencies, the programs that the tests start and the files that they read.
    #[arg(long, value_name = "NAME")]
    package: Vec<String>,
    /// A file or directory, relative to the repository's root. Markdown in it counts.
    #[arg(long)]
    path: Vec<PathBuf>,
    /// Any text, such as a command or the version of a tool.
    #[arg(long, allow_hyphen_values = true)]
    text: Vec<String>,
    /// Prints the files instead of the hash.
    #[arg(long)]
    list: bool,
}

/// The inputs that a check declares. [`Checkout`] adds the files that these depend on.
#[derive(Clone, Default)]
pub(crate) struct Inputs {
    pub(crate) packages: Vec<(String, Part)>,
    /// Files and directories. Markdown files in these directories do not count.
    pub(crate) sources: Vec<PathBuf>,
    /// Files, and directories with everything in them.
    pub(crate) paths: Vec<PathBuf>,
    pub(crate) texts: Vec<String>,
}

/// The part of a package that a check runs.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Part {
    /// The package's library and binaries.
    Code,
    /// The code, and the tests inside it.
    UnitTests,
    /// The code, and one test program.
    Test(String),
    /// The code with all its tests, benchmarks and examples.
    Everything,
}

pub(crate) fn run(arguments: Arguments, repository: &Path) -> Result<()> {
    ensure!(
        !arguments.package.is_empty() || !arguments.path.is_empty(),
        "name at least one --package or --path"
    );
    let packages = arguments.package.into_iter();
    let inputs = Inputs {
        packages: packages.map(|name| (name, Part::Everything)).collect(),
        sources: Vec::new(),
        paths: arguments.path,
        texts: arguments.text,
    };
    let checkout = Checkout::read(repository)?;
    if arguments.list {
        for file in checkout.files_of(&inputs)? {
            println!("{}", file.display());
        }
    } else {
        println!("{}", checkout.hash(&inputs)?);
    }
    Ok(())
}
