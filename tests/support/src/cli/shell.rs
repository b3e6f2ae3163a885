//! Runs the CLI from a shell, with pipes and quotes as users type them.

use std::process::{Command, Stdio};

use super::{Run, program_path, run_to_completion};

/// Runs shell command lines in a directory of its own, with `headwater` in `PATH`.
pub struct Shell {
    dir: tempfile::TempDir,
    endpoint: String,
}

impl Shell {
    pub fn new(endpoint: &str) -> Shell {
        Shell {
            dir: tempfile::tempdir().unwrap(),
            endpoint: endpoint.to_owned(),
        }
    }

    pub fn run(&self, line: &str) -> Run {
        run_to_completion(
            Command::new("/bin/sh")
                .args(["-c", line])
                .current_dir(&self.dir)
                .env_clear()
                .env("PATH", program_path().parent().unwrap())
                .env("HOME", self.dir.path())
                .env("HEADWATER_ENDPOINT", &self.endpoint)
                .stdin(Stdio::null()),
        )
    }

    #[track_caller]
    pub fn out(&self, line: &str) -> String {
        self.run(line).exits(0).stdout
    }

    /// Asserts that the output of `line` contains `expected`, ignoring the padding of columns.
    #[track_caller]
    pub fn prints(&self, line: &str, expected: &str) {
        let words = Vec::from_iter(self.out(line).split_whitespace().map(str::to_owned)).join(" ");
        assert!(words.contains(expected), "{line}: {words}");
    }

    #[track_caller]
    pub fn says(&self, line: &str, code: i32, expected: &str) -> Run {
        self.run(line).exits(code).stderr_contains(expected)
    }

    /// Writes the first `count` numbers, starting at 0, to the file `numbers`.
    pub fn write_numbers(&self, count: u32) {
        let lines: String = (0..count).map(|it| it.to_string() + "\n").collect();
        std::fs::write(self.dir.path().join("numbers"), lines).unwrap();
    }
}
