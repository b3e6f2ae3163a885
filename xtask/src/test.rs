//! `cargo xtask test`: runs tests quickly after an edit. It builds and runs only the test programs
//! that a filter can match.

mod build;
mod names;
mod pool;
mod program;

use std::num::NonZeroUsize;

use anyhow::{Result, ensure};
use clap::Args;

use self::names::Names;
use self::program::Program;

/// A package that exists only to enable features. If a build also selects it, every library gets
/// the same features as with `--workspace`, and so is not compiled again.
pub(crate) const FEATURES_PACKAGE: &str = "headwater-test-features";

const ALL_IGNORED: &str = "all matching tests are ignored; to run them, add `-- --include-ignored`";

#[derive(Args)]
pub(crate) struct Test {
    /// Runs the tests whose path contains this text, such as `replica::` or a test's name [default: all].
    filter: Option<String>,
    /// Runs only the programs of this package, or with this name: core, service, cli, protocols.
    #[arg(long = "in", value_name = "NAME")]
    scopes: Vec<String>,
    /// Prints the programs that would be built, and builds none.
    #[arg(long)]
    list: bool,
    /// Number of programs that run side by side [default: one per CPU].
    #[arg(long, short)]
    jobs: Option<NonZeroUsize>,
    /// Options for each test program, such as --nocapture or --include-ignored.
    #[arg(last = true)]
    options: Vec<String>,
}

pub(crate) fn run(arguments: &Test) -> Result<()> {
    ensure!(
        !arguments.options.iter().any(|option| option == "--list"),
        "this command only runs tests; for the names of the programs, put --list before `--`"
    );
    let workspace = crate::programs::workspace(crate::repository())?;
    let programs = select(program::all(&workspace), arguments)?;
    if arguments.list {
        programs.iter().for_each(|program| println!("{program}"));
        return Ok(());
    }
    let built = build::build(&programs)?;
    let options: Vec<&str> = (arguments.filter.iter())
        .chain(&arguments.options)
        .map(String::as_str)
        .collect();
    let jobs = match arguments.jobs {
        Some(jobs) => jobs,
        None => std::thread::available_parallelism()?,
    };
    let durations = workspace.target_directory.join("test-seconds.json");
    pool::run(&built, &options, jobs, durations.as_std_path())
}

fn select(mut programs: Vec<Program>, arguments: &Test) -> Result<Vec<Program>> {
    for scope in &arguments.scopes {
        ensure!(
            programs.iter().any(|program| program.is_in(scope)),
            "--in {scope}: no package or test program has this name; `cargo xtask test --list` prints them"
        );
    }
    if !arguments.scopes.is_empty() {
        programs.retain(|program| arguments.scopes.iter().any(|scope| program.is_in(scope)));
    }
    if let Some(filter) = &arguments.filter {
        let names = Names::read(&programs)?;
        programs.retain(|program| names.may_match(program, filter));
        ensure!(
            !programs.is_empty(),
            "no test or module matches `{filter}`; give a part of a test's path, such as `replica::`"
        );
    }
    let runs_ignored = |option: &String| option == "--ignored" || option == "--include-ignored";
    if !arguments.options.iter().any(runs_ignored) {
        for program in programs.extract_if(.., |program| program.needs_tools) {
            eprintln!("{program}: not built, because all its tests are ignored");
        }
        ensure!(!programs.is_empty(), ALL_IGNORED);
    }
    Ok(programs)
}
