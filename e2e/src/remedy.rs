//! Runs the commands that `headwater cluster health` prints, as an operator would paste them.
//!
//! `xtask/src/tidy/remedies.rs` requires a call of [`Remedies::apply`] or [`Remedies::printed`] for
//! each command of each finding.

use std::process::{Command, Output, Stdio};

use headwater_wait::{Wait, observe};

use crate::{Program, headwater};

/// The time limit for a finding to appear in the health report. It is long enough for `TIER_HELD`,
/// which is refreshed once a minute. Only the findings about groups take longer.
const WAIT: Wait = Wait::seconds(150).every_ms(200);

/// The health report of one cluster.
pub struct Remedies {
    endpoint: String,
    flags: Vec<String>,
    wait: Wait,
}

impl Remedies {
    pub fn new(endpoint: impl Into<String>) -> Remedies {
        Remedies {
            endpoint: endpoint.into(),
            flags: Vec::new(),
            wait: WAIT,
        }
    }

    /// Adds flags to `cluster health`, separated by spaces.
    pub fn with_flags(self, flags: &str) -> Remedies {
        let flags = flags.split(' ').map(str::to_owned).collect();
        Remedies { flags, ..self }
    }

    pub fn with_wait(self, wait: Wait) -> Remedies {
        Remedies { wait, ..self }
    }

    /// Waits for the finding `reason`, runs the `headwater` commands in its remedy that start with
    /// `command`, and waits until the finding clears.
    #[track_caller]
    pub fn apply(&self, reason: &str, command: &str) {
        self.printed(reason, command).apply();
    }

    /// Waits until the remedy of the finding `reason` has `headwater` commands that start with
    /// `command`, and returns them. Use it if the remedy also has manual steps.
    #[track_caller]
    pub fn printed<'a>(&'a self, reason: &'a str, command: &str) -> Printed<'a> {
        let start = format!("headwater {command}");
        let lines = self
            .wait
            .until_blocking(&format!("{reason} prints `{start}`"), || {
                let report = self.report()?;
                let lines: Vec<String> = findings(&report, reason)
                    .filter_map(|finding| finding.split_once("\n  fix: "))
                    .flat_map(|(_, remedy)| remedy.split('`'))
                    .filter(|part| part.starts_with(&start))
                    .map(str::to_owned)
                    .collect();
                if lines.is_empty() {
                    Err(report)
                } else {
                    Ok(lines)
                }
            });
        Printed {
            remedies: self,
            reason,
            lines,
        }
    }

    /// Returns the output of `cluster health`. Fails if it is empty, because every finding would
    /// then seem to have cleared.
    fn report(&self) -> Result<String, String> {
        let mut arguments = vec!["cluster", "health"];
        arguments.extend(self.flags.iter().map(String::as_str));
        let output = observe(headwater(&self.endpoint, &arguments), |output| {
            !output.stdout.is_empty()
        })?;
        Ok(String::from_utf8_lossy(&output.stdout).into_owned())
    }
}

fn findings<'a>(report: &'a str, reason: &str) -> impl Iterator<Item = &'a str> {
    let label = format!("({reason})");
    report
        .split("\n\n")
        .filter(move |finding| finding.contains(&label))
}

/// The commands that the health report prints as the remedy for one finding.
#[must_use]
pub struct Printed<'a> {
    remedies: &'a Remedies,
    reason: &'a str,
    lines: Vec<String>,
}

impl Printed<'_> {
    /// Runs the commands, and waits until the finding clears.
    #[track_caller]
    pub fn apply(self) {
        self.run(0);
        self.wait_until_cleared();
    }

    /// Runs each command in a shell, and returns their output. There is no terminal, so a command
    /// that asks for confirmation gets `--yes`.
    #[track_caller]
    pub fn run(&self, exit_code: i32) -> String {
        let mut text = String::new();
        for line in &self.lines {
            eprintln!("$ {line}");
            assert!(
                line.contains(&self.remedies.endpoint),
                "{line} would act on the default cluster"
            );
            let mut output = shell(line);
            if String::from_utf8_lossy(&output.stderr).contains("add --yes to the same command") {
                output = shell(&format!("{line} --yes"));
            }
            assert_eq!(output.status.code(), Some(exit_code), "{line}: {output:?}");
            text.push_str(&String::from_utf8_lossy(&output.stdout));
        }
        text
    }

    #[track_caller]
    pub fn wait_until_cleared(self) {
        let Printed {
            remedies, reason, ..
        } = self;
        remedies
            .wait
            .until_blocking(&format!("{reason} clears"), || {
                observe(remedies.report()?, |report| {
                    findings(report, reason).count() == 0
                })
            });
    }
}

fn shell(line: &str) -> Output {
    let program = Program::Cli.path();
    let home = tempfile::tempdir().expect("a temporary directory");
    Command::new("/bin/sh")
        .args(["-c", line])
        .env_clear()
        .env("PATH", program.parent().expect("a directory"))
        .env("XDG_CONFIG_HOME", home.path())
        .current_dir(&home)
        .stdin(Stdio::null())
        .output()
        .expect("the shell runs")
}
