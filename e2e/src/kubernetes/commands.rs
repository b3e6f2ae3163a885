//! Runs command-line tools as a user would.

use std::path::Path;
use std::process::{Command, Output};

use crate::headwater_with_home;

/// The result of a finished command.
#[derive(Debug)]
pub struct CommandOutput {
    command_line: String,
    output: Output,
}

impl CommandOutput {
    /// Asserts that the command succeeded and returns its stdout.
    #[track_caller]
    pub fn expect_success(self) -> String {
        assert!(
            self.output.status.success(),
            "{} has failed:\n{}{}",
            self.command_line,
            self.stdout(),
            self.stderr()
        );
        self.stdout()
    }

    /// Asserts that the command failed and returns its stderr.
    #[track_caller]
    pub fn expect_failure(self) -> String {
        assert!(
            !self.output.status.success(),
            "{} should have failed:\n{}",
            self.command_line,
            self.stdout()
        );
        self.stderr()
    }

    pub fn succeeded(&self) -> bool {
        self.output.status.success()
    }

    pub fn stdout(&self) -> String {
        String::from_utf8_lossy(&self.output.stdout).into_owned()
    }

    pub fn stderr(&self) -> String {
        String::from_utf8_lossy(&self.output.stderr).into_owned()
    }
}

/// Runs `kubectl`.
pub fn kubectl(arguments: &[&str]) -> CommandOutput {
    run(Command::new("kubectl").args(arguments))
}

/// Runs a script with bash in `directory`, up to its first failing command.
pub fn shell(directory: &Path, script: &str) -> CommandOutput {
    run(Command::new("bash")
        .args(["-euo", "pipefail", "-c", script])
        .current_dir(directory))
}

/// Runs `helm`.
pub fn helm(arguments: &[&str]) -> CommandOutput {
    run(Command::new("helm").args(arguments))
}

/// Runs `headwater` with `home` as its configuration directory.
pub fn headwater(home: &Path, arguments: &[&str]) -> CommandOutput {
    let output = tokio::task::block_in_place(|| headwater_with_home(home, arguments));
    let description = format!("headwater {}", arguments.join(" "));
    CommandOutput {
        command_line: description,
        output,
    }
}

/// Runs a command to completion without blocking the runtime's other tasks.
pub(super) fn run(command: &mut Command) -> CommandOutput {
    let description = format!("{command:?}");
    let output = tokio::task::block_in_place(|| command.output())
        .unwrap_or_else(|error| panic!("{description} cannot be run: {error}"));
    CommandOutput {
        command_line: description,
        output,
    }
}
