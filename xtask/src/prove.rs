//! `cargo xtask prove`: runs the proofs, which are test suites too slow for every change. Each
//! proof is divided into units, which run and pass separately. `docs/internals/proofs.md` describes
//! the units and their results.

mod catalog;
mod changed;
mod execution;
mod need;
mod process_group;
pub(crate) mod released;
mod results;
mod runner;
mod suite;
mod unit;

use std::path::Path;

use anyhow::{Result, ensure};
use clap::{Args, value_parser};

use self::need::Need;
use self::results::{Results, State};
use self::runner::Runner;
use self::unit::Unit;
use crate::inputs::Checkout;

const CATALOG_DIRECTORY: &str = "xtask/src/prove/catalog";

#[derive(Args)]
#[command(args_override_self = true, after_long_help = catalog::help())]
pub(crate) struct Prove {
    /// Proofs, such as `chaos`, or single units, such as `chaos/1` [default: all].
    proofs: Vec<String>,
    /// Adds the units whose files have changed since this commit, uncommitted changes included.
    #[arg(long, value_name = "REV")]
    changed: Option<String>,
    /// Keeps only the units with one of these needs.
    #[arg(long, value_delimiter = ',', value_name = "NEED")]
    needs: Vec<Need>,
    /// Leaves out the units with one of these needs.
    #[arg(long, value_delimiter = ',', value_name = "NEED")]
    without: Vec<Need>,
    /// Keeps only these of the selected units.
    #[arg(long, value_delimiter = ',', value_name = "UNIT")]
    only: Vec<String>,
    /// Prints the state of each selected unit, and runs none.
    #[arg(long)]
    status: bool,
    /// Prints only the names of the units that would run.
    #[arg(long)]
    list: bool,
    /// Runs current units too.
    #[arg(long)]
    force: bool,
    /// Starts no unit that is expected to end more than this many minutes after the start.
    #[arg(long, value_name = "N")]
    minutes: Option<u32>,
    /// Simulates at most this many new seeds in all. They add up with those of earlier runs.
    #[arg(long, value_name = "N", value_parser = value_parser!(u64).range(1..))]
    seeds: Option<u64>,
}

pub(crate) fn run(arguments: &Prove) -> Result<()> {
    let root = crate::repository();
    let checkout = Checkout::read(root)?;
    let mut units = select(arguments, root, &checkout)?;
    let is_run = !arguments.list && !arguments.status;
    if is_run {
        for name in &arguments.proofs {
            let is_selected = units.iter().any(|unit| unit.is_named(name));
            ensure!(is_selected, "--needs or --without excludes all of {name}");
        }
    }
    let only = &arguments.only;
    units.retain(|unit| only.is_empty() || only.iter().any(|name| unit.is_named(name)));
    if is_run {
        return Runner::new(root, arguments).run(&units);
    }
    let results = Results::read(root)?;
    let mut states = Vec::new();
    for unit in &units {
        let hash = checkout.hash(&unit.inputs())?;
        states.push((unit, results.of(unit).state(unit, &hash)));
    }
    if !arguments.list {
        print_status(&states, &results);
    } else if !arguments.status {
        states.retain(|(_, state)| arguments.force || *state != State::Current);
        states
            .iter()
            .for_each(|(unit, _)| println!("{}", unit.name));
    }
    Ok(())
}

fn select(arguments: &Prove, root: &Path, checkout: &Checkout) -> Result<Vec<Unit>> {
    let units = catalog::units();
    for name in arguments.proofs.iter().chain(&arguments.only) {
        ensure!(
            units.iter().any(|unit| unit.is_named(name)),
            "no proof or unit is called {name}; --help lists the proofs, and --status the units"
        );
    }
    let revision = arguments.changed.as_deref();
    let changed = revision.map(|it| changed::paths(root, it)).transpose()?;
    let mut selected = Vec::new();
    for unit in units {
        let is_implied = match &changed {
            // The catalog holds the commands of all units, so a change to it selects every unit.
            Some(paths) if paths.iter().any(|it| it.starts_with(CATALOG_DIRECTORY)) => true,
            Some(paths) => checkout.affects(paths, &unit.inputs())?,
            None => arguments.proofs.is_empty(),
        };
        let is_named = arguments.proofs.iter().any(|name| unit.is_named(name));
        let has_one_of = |needs: &[Need]| needs.iter().any(|need| unit.needs.contains(need));
        let is_kept = arguments.needs.is_empty() || has_one_of(&arguments.needs);
        if (is_implied || is_named) && is_kept && !has_one_of(&arguments.without) {
            selected.push(unit);
        }
    }
    Ok(selected)
}

fn print_status(states: &[(&Unit, State)], results: &Results) {
    println!("{:<34} {:<9} {:>7}  DETAILS", "UNIT", "STATE", "MINUTES");
    let mut current = 0;
    let mut seconds_left = 0;
    for (unit, state) in states {
        let record = results.of(unit);
        let seconds = record.expected_seconds(unit);
        let mark = if record.pass.is_some() { "" } else { "~" };
        let minutes = format!("{mark}{}", seconds.div_ceil(60));
        let details = record.details(unit, *state).join("; ");
        let row = format!(
            "{:<34} {:<9} {minutes:>7}  {details}",
            unit.name,
            state.name()
        );
        println!("{}", row.trim_end());
        if *state == State::Current {
            current += 1;
        } else {
            seconds_left += seconds;
        }
    }
    println!(
        "{current} of {} units are current. The others take about {} minutes besides their builds (~ marks an estimate).",
        states.len(),
        seconds_left.div_ceil(60)
    );
}
