//! Chores of this repository, as programs: `cargo xtask <command>`.
#![allow(
    clippy::print_stdout,
    clippy::print_stderr,
    reason = "a command-line tool talks on the terminal"
)]

mod check;
mod dist;
mod image;
mod instructions;
mod licenses;
mod programs;
mod prove;
#[cfg(test)]
mod tidy;
mod tree;

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, ensure};
use clap::{Parser, Subcommand};

/// Chores of this repository.
#[derive(Parser)]
struct Arguments {
    #[command(subcommand)]
    command: Chore,
}

#[derive(Subcommand)]
enum Chore {
    /// Checks format, repository rules, generated files and lints, then runs the tests. Needs only the Rust toolchain.
    Check,
    /// Makes the committed Rust code and descriptors from the .proto files.
    Codegen,
    /// Regenerates the references, the benchmark tables and the expected help texts.
    Docs,
    /// Measures what this machine can do at best, to hold the broker against.
    Floor {
        /// For the program that measures: --help lists the floors.
        #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
        arguments: Vec<String>,
    },
    /// Measures a broker beside its peers and the floors, and writes docs/benchmarks.md.
    Compare {
        /// For the program that measures: --only S1,S7, --runs 3, --quick, --help.
        #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
        arguments: Vec<String>,
    },
    /// Counts the instructions of the hot paths and compares them with the committed figures.
    Instructions(instructions::Instructions),
    /// Builds the programs statically and packs them as a container image, without Docker.
    Image(image::Image),
    /// Packs a tarball and a Debian package, for machines without Kubernetes.
    Dist(dist::Dist),
    /// Runs the proofs that take too long for every change, and ends with a table.
    Prove(prove::Prove),
}

fn main() -> Result<()> {
    match Arguments::parse().command {
        Chore::Check => check::run(),
        Chore::Codegen => start(&["--package=headwater-codegen"], &[]),
        Chore::Docs => docs(),
        Chore::Floor { arguments } => {
            start(&["--release", "--package=headwater-floor"], &arguments)
        }
        Chore::Compare { arguments } => compare(&arguments),
        Chore::Instructions(arguments) => instructions::run(&arguments, repository()),
        Chore::Image(image) => image::run(&image, repository()),
        Chore::Dist(dist) => dist::run(&dist, repository()),
        Chore::Prove(prove) => prove::run(&prove),
    }
}

/// Runs the tests that compare generated text, and lets them overwrite it.
fn docs() -> Result<()> {
    let mut command = cargo();
    command.args(["test", "--workspace", "--lib", "--bins", "--test=cli"]);
    command.args(["--", "the_documentation_", "golden::"]);
    execute(command.env("HEADWATER_BLESS", "1"))
}

/// Runs a program that is apart from this one because of the libraries that it needs: `cargo xtask image` does not wait
/// for them.
fn start(package: &[&str], arguments: &[String]) -> Result<()> {
    let mut command = cargo();
    command.args(["run", "--quiet", "--locked"]).args(package);
    execute(command.arg("--").args(arguments))
}

fn execute(command: &mut Command) -> Result<()> {
    let status = command.status();
    let status = status.with_context(|| format!("cannot start {:?}", command.get_program()))?;
    let words = std::iter::once(command.get_program()).chain(command.get_args());
    let words: Vec<_> = words.map(|word| word.to_string_lossy()).collect();
    ensure!(status.success(), "`{}` failed: {status}", words.join(" "));
    Ok(())
}

/// Starts the program that measures, which knows the broker; this one must not, or it could not be
/// built when the generated code is broken. Everything is built optimised first, at once: with other packages come other
/// features of libraries, and each time most of them would be built once more.
fn compare(arguments: &[String]) -> Result<()> {
    let mut build = cargo();
    build.args([
        "build",
        "--release",
        "--locked",
        "--package=headwater-floor",
    ]);
    build.args(["--package=headwater-broker", "--package=headwater-cli"]);
    let status = build.arg("--package=headwater-compare").status()?;
    ensure!(status.success(), "building has failed");
    // <target>/debug/xtask runs this.
    let own = std::env::current_exe()?;
    let target = own.ancestors().nth(2);
    let built = target
        .context("cargo puts programs two folders deep")?
        .join("release");
    let status = Command::new(built.join("headwater-compare"))
        .arg("--floors")
        .arg(built.join("headwater-floor"))
        .args(arguments)
        .env("HEADWATER_PROGRAMS", &built)
        .current_dir(repository())
        .status()?;
    ensure!(status.success(), "the comparison has failed");
    Ok(())
}

/// Cargo in the repository, as people start it. What it says of this program to this program is not handed on: build
/// scripts that look at it (ring's does) would run once more, and all that depends on them be built once more.
fn cargo() -> Command {
    let program = std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into());
    let mut command = Command::new(program);
    command.current_dir(repository());
    for (name, _) in std::env::vars_os() {
        let name = name.to_string_lossy();
        if name.starts_with("CARGO_PKG_") || name.starts_with("CARGO_MANIFEST_") {
            command.env_remove(&*name);
        }
    }
    command
}

/// The top folder of the repository, where it is now: this program may have been built before it was moved.
fn repository() -> &'static Path {
    static ROOT: std::sync::LazyLock<PathBuf> = std::sync::LazyLock::new(|| {
        let package = std::env::var_os("CARGO_MANIFEST_DIR");
        let mut root = PathBuf::from(package.unwrap_or_else(|| env!("CARGO_MANIFEST_DIR").into()));
        root.pop();
        root
    });
    &ROOT
}
