//! Ends a unit's processes when xtask ends, whatever the signal.

use std::os::unix::process::CommandExt as _;
use std::process::{Child, Command, Stdio};

use anyhow::{Context as _, Result};

/// A process group that is terminated when this value is dropped, or this process ends.
///
/// The group's leader is a shell that reads from a pipe, and kills the group when the pipe closes.
/// Only this process holds the writing end, so the pipe closes however this process ends. No signal
/// handler is needed.
pub(super) struct ProcessGroup {
    leader: Child,
}

impl ProcessGroup {
    pub(super) fn start() -> Result<ProcessGroup> {
        let leader = Command::new("sh")
            .args(["-c", "read -r _; kill -TERM 0"])
            .stdin(Stdio::piped())
            .process_group(0)
            .spawn();
        Ok(ProcessGroup {
            leader: leader.context("cannot start sh")?,
        })
    }

    pub(super) fn execute(&self, command: &mut Command) -> Result<()> {
        crate::execute(command.process_group(self.leader.id().try_into()?))
    }
}

impl Drop for ProcessGroup {
    fn drop(&mut self) {
        // `wait` first closes the shell's standard input, which makes the shell kill the group.
        drop(self.leader.wait());
    }
}
