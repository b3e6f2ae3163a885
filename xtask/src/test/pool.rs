//! Runs test programs in parallel. Cargo runs one program at a time, although most of them spend
//! their time waiting.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::io::{BufRead as _, BufReader};
use std::num::NonZeroUsize;
use std::path::Path;
use std::process::Command;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Instant;

use anyhow::{Context as _, Result, ensure};

use super::build::Built;

#[derive(Debug, Default, PartialEq, Eq)]
struct Counts {
    passed: u64,
    failed: u64,
    ignored: u64,
    filtered_out: u64,
}

impl Counts {
    /// Parses a line such as `test result: ok. 3 passed; 0 failed; 1 ignored; 0 measured; 9 filtered out; …`.
    fn parse(line: &str) -> Option<Counts> {
        let line = line.strip_prefix("test result: ")?;
        let count = |label: &str| line.split_once(label)?.0.rsplit(' ').next()?.parse().ok();
        Some(Counts {
            passed: count(" passed")?,
            failed: count(" failed")?,
            ignored: count(" ignored")?,
            filtered_out: count(" filtered out")?,
        })
    }
}

struct Outcome {
    name: String,
    seconds: u64,
    counts: Counts,
    is_success: bool,
}

/// Runs the programs, starting with the slowest. The file `durations` stores their times from
/// earlier runs.
pub(super) fn run(
    programs: &[Built],
    options: &[&str],
    jobs: NonZeroUsize,
    durations: &Path,
) -> Result<()> {
    // The times only affect the order, so a missing or damaged file does no harm.
    let stored = std::fs::read(durations).unwrap_or_default();
    let mut seconds: BTreeMap<String, u64> = serde_json::from_slice(&stored).unwrap_or_default();
    let mut queue: Vec<&Built> = programs.iter().collect();
    queue.sort_by_key(|it| Reverse(seconds.get(&it.program.to_string()).copied()));

    let is_alone = jobs.get().min(queue.len()) == 1;
    let next = AtomicUsize::new(0);
    let work = || -> Result<Vec<Outcome>> {
        let mut outcomes = Vec::new();
        while let Some(built) = queue.get(next.fetch_add(1, Ordering::Relaxed)) {
            let mut command = built.command();
            command.args(options);
            outcomes.push(run_one(built.program.to_string(), command, is_alone)?);
        }
        Ok(outcomes)
    };
    let outcomes: Result<Vec<Vec<Outcome>>> = std::thread::scope(|scope| {
        let workers: Vec<_> = (0..jobs.get()).map(|_| scope.spawn(work)).collect();
        let join = |worker: std::thread::ScopedJoinHandle<'_, _>| worker.join();
        (workers.into_iter().map(join))
            .map(|result| result.expect("a worker does not panic"))
            .collect()
    });
    let outcomes: Vec<Outcome> = outcomes?.into_iter().flatten().collect();

    let whole = outcomes.iter().filter(|it| it.counts.filtered_out == 0);
    seconds.extend(whole.map(|it| (it.name.clone(), it.seconds)));
    std::fs::write(durations, serde_json::to_vec_pretty(&seconds)?)?;
    summarize(&outcomes)
}

/// Runs one program. If it is the only one, its output is printed as it arrives. Otherwise the
/// output is printed at the end, and only if the program fails.
fn run_one(name: String, mut command: Command, is_alone: bool) -> Result<Outcome> {
    let start = Instant::now();
    let (reader, writer) = std::io::pipe()?;
    command.stdout(writer.try_clone()?).stderr(writer);
    let mut child = command
        .spawn()
        .with_context(|| format!("cannot start {name}"))?;
    // Drop the command before reading. It holds the pipe's writing end, and the reader would never
    // see the end of the output while that is open.
    drop(command);

    let mut output = String::new();
    let mut counts = None;
    for line in BufReader::new(reader).split(b'\n') {
        let line = String::from_utf8_lossy(&line?).into_owned();
        counts = Counts::parse(&line).or(counts);
        if is_alone {
            println!("{line}");
        } else {
            output += &line;
            output.push('\n');
        }
    }
    let status = child.wait()?;
    let seconds = start.elapsed().as_secs();
    let is_success = status.success() && counts.is_some();
    let counts = counts.unwrap_or_default();
    if is_success {
        println!("{name}: {} passed in {seconds} s", counts.passed);
    } else {
        println!("{output}{name}: FAILED after {seconds} s, {status}");
    }
    Ok(Outcome {
        name,
        seconds,
        counts,
        is_success,
    })
}

fn summarize(outcomes: &[Outcome]) -> Result<()> {
    let sum =
        |count: fn(&Counts) -> u64| -> u64 { outcomes.iter().map(|it| count(&it.counts)).sum() };
    let passed = sum(|it| it.passed);
    let ignored = sum(|it| it.ignored);
    println!(
        "{passed} passed, {} failed, {ignored} skipped",
        sum(|it| it.failed)
    );

    let failed = outcomes.iter().filter(|it| !it.is_success);
    let failed: Vec<&str> = failed.map(|it| it.name.as_str()).collect();
    ensure!(
        failed.is_empty(),
        "these programs failed: {}",
        failed.join(", ")
    );
    ensure!(passed > 0 || ignored == 0, super::ALL_IGNORED);
    ensure!(passed > 0, "no test matches the filter");
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn outcome(script: &str) -> Outcome {
        let mut command = Command::new("sh");
        command.args(["-c", script]);
        run_one("program".to_owned(), command, false).unwrap()
    }

    fn result(passed: u64, ignored: u64) -> String {
        format!(
            "echo 'test result: ok. {passed} passed; 0 failed; {ignored} ignored; 0 measured; 7 filtered out; finished in 1s'"
        )
    }

    fn error(outcomes: &[Outcome]) -> String {
        summarize(outcomes).unwrap_err().to_string()
    }

    #[test]
    fn a_run_passes_only_if_some_test_has_passed() {
        summarize(&[outcome(&result(0, 0)), outcome(&result(12, 3))]).unwrap();
        assert_eq!(
            error(&[outcome(&result(0, 0))]),
            "no test matches the filter"
        );
        assert!(error(&[outcome(&result(0, 2))]).contains("--include-ignored"));
    }

    #[test]
    fn a_program_that_crashes_or_exits_early_fails_the_run() {
        let crashed = format!("{}; kill -9 $$", result(1, 0));
        for script in [crashed.as_str(), "exit 0"] {
            let outcomes = [outcome(&result(1, 0)), outcome(script)];
            assert_eq!(error(&outcomes), "these programs failed: program");
        }
    }
}
