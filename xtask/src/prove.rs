//! `cargo xtask prove`: runs the proofs, which are test suites too slow for every change.

mod changed;
mod commands;
mod proof;
pub(crate) mod released;

use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use clap::{Args, ValueEnum as _};

use self::proof::Proof;

/// Runs the named proofs, or all of them.
#[derive(Args)]
#[command(args_override_self = true)]
pub(crate) struct Prove {
    /// The proofs to run [default: all].
    proofs: Vec<Proof>,
    /// Adds the proofs for the directories changed since this commit, uncommitted changes included.
    #[arg(long, value_name = "REV")]
    changed: Option<String>,
    /// Prints the selected proofs and runs none.
    #[arg(long)]
    list: bool,
    /// Number of seeds per simulation.
    #[arg(long, default_value_t = 5000)]
    seeds: u64,
}

struct Outcome {
    proof: Proof,
    duration: Duration,
    result: Result<()>,
}

/// Runs all selected proofs, even after one has failed.
pub(crate) fn run(arguments: &Prove) -> Result<()> {
    let proofs = select(arguments)?;
    if arguments.list {
        proofs.iter().for_each(|proof| println!("{proof}"));
        return Ok(());
    }
    let outcomes = run_all(&proofs, |proof| commands::prove(proof, arguments.seeds));
    print!("{}", table(&outcomes));
    ensure!(
        outcomes.iter().all(|it| it.result.is_ok()),
        "a proof failed"
    );
    Ok(())
}

fn select(arguments: &Prove) -> Result<Vec<Proof>> {
    let paths = arguments
        .changed
        .as_deref()
        .map(changed::paths)
        .transpose()?;
    let is_selected = |proof: &Proof| {
        let is_implied = match &paths {
            Some(paths) => changed::affects(paths, *proof),
            None => arguments.proofs.is_empty(),
        };
        is_implied || arguments.proofs.contains(proof)
    };
    let all = Proof::value_variants().iter().copied();
    Ok(all.filter(is_selected).collect())
}

fn run_all(proofs: &[Proof], prove: impl Fn(Proof) -> Result<()>) -> Vec<Outcome> {
    let run = |&proof: &Proof| {
        eprintln!("=== {proof}");
        let start = Instant::now();
        let result = prove(proof);
        Outcome {
            proof,
            duration: start.elapsed(),
            result,
        }
    };
    proofs.iter().map(run).collect()
}

fn table(outcomes: &[Outcome]) -> String {
    let mut table = format!("\n{:<20} {:>7}  RESULT\n", "PROOF", "SECONDS");
    for outcome in outcomes {
        let result = match &outcome.result {
            Ok(()) => "passed".to_owned(),
            Err(error) => format!("FAILED: {error:#}"),
        };
        let (name, seconds) = (outcome.proof.to_string(), outcome.duration.as_secs());
        table.push_str(&format!("{name:<20} {seconds:>7}  {result}\n"));
    }
    let failed = outcomes.iter().filter(|it| it.result.is_err()).count();
    format!(
        "{table}{} passed, {failed} failed\n",
        outcomes.len() - failed
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failure_does_not_stop_other_proofs_and_appears_in_the_table() {
        let outcomes = run_all(&[Proof::Tier, Proof::Upgrade], |proof| {
            ensure!(proof != Proof::Tier, "no store");
            Ok(())
        });
        let table = table(&outcomes);
        let words: Vec<_> = table
            .split_whitespace()
            .filter(|word| !word.contains(char::is_numeric))
            .collect();
        let expected = "PROOF SECONDS RESULT tier FAILED: no store upgrade passed passed, failed";
        assert_eq!(words.join(" "), expected);
        assert!(table.ends_with("1 passed, 1 failed\n"));
    }
}
