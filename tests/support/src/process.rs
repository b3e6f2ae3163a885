//! Child processes that do not outlive the test.

use std::io;
use std::net::{Ipv4Addr, TcpStream};
use std::path::PathBuf;
use std::process::{Child, ChildStdin, ChildStdout, Command, ExitStatus};
use std::time::Duration;

use headwater_wait::Wait;
use rustix::process::{Pid, Signal, WaitId, WaitIdOptions, kill_process, waitid};

const POLL_INTERVAL_MS: u64 = 2;

/// A process. Killed when dropped.
pub struct Process(Child);

impl Process {
    pub fn start(command: &mut Command) -> io::Result<Process> {
        Ok(Process(command.spawn()?))
    }

    pub fn pid(&self) -> u32 {
        self.0.id()
    }

    /// Takes the child's stdin, if it was piped and has not been taken yet.
    pub fn take_stdin(&mut self) -> Option<ChildStdin> {
        self.0.stdin.take()
    }

    /// Takes the child's stdout, if it was piped and has not been taken yet.
    pub fn take_stdout(&mut self) -> Option<ChildStdout> {
        self.0.stdout.take()
    }

    /// Polls until the predicate holds. Fails if the process exits or the timeout expires.
    #[track_caller]
    pub fn wait_until(
        &mut self,
        timeout: Duration,
        mut is_ready: impl FnMut() -> bool,
    ) -> Result<(), String> {
        let poll = || {
            if is_ready() {
                return Some(Ok(()));
            }
            let status = self.0.try_wait().expect("it can be waited for")?;
            Some(Err(format!("the process exited with {status}")))
        };
        let wait = Wait::up_to(timeout).every_ms(POLL_INTERVAL_MS);
        wait.try_until_blocking("the process serves", poll)
            .map_err(|error| error.to_string())?
    }

    /// Waits until the process accepts connections on `port`.
    #[track_caller]
    pub fn wait_until_listening(&mut self, port: u16, timeout: Duration) -> Result<(), String> {
        self.wait_until(timeout, || {
            TcpStream::connect((Ipv4Addr::LOCALHOST, port)).is_ok()
        })
    }

    /// Sends SIGKILL and returns the exit status. The status reports SIGKILL unless the process had
    /// already exited.
    pub fn kill(&mut self) -> ExitStatus {
        self.0.kill().expect("the process can be killed");
        self.0.wait().expect("the process can be waited for")
    }

    /// Sends SIGTERM and waits for the process to exit. Returns `None` on timeout.
    pub fn stop(&mut self, timeout: Duration) -> Option<ExitStatus> {
        self.signal(Signal::TERM, timeout)
    }

    /// Like [`Process::stop`], with SIGINT.
    pub fn interrupt(&mut self, timeout: Duration) -> Option<ExitStatus> {
        self.signal(Signal::INT, timeout)
    }

    fn signal(&mut self, signal: Signal, timeout: Duration) -> Option<ExitStatus> {
        self.send(signal);
        self.wait(timeout)
    }

    /// Sends SIGSTOP, and waits until all threads of the process have stopped.
    pub fn pause(&self) {
        self.send(Signal::STOP);
        // With `NOWAIT`, the status of a process that has exited is left for `Child` to collect.
        let options = WaitIdOptions::STOPPED | WaitIdOptions::EXITED | WaitIdOptions::NOWAIT;
        let status = waitid(WaitId::Pid(Pid::from_child(&self.0)), options);
        let status = status.expect("the process can be waited for");
        assert!(status.is_some_and(|it| it.stopped()), "it has exited");
    }

    /// Sends SIGCONT, which ends a pause at once.
    pub fn resume(&self) {
        self.send(Signal::CONT);
    }

    fn send(&self, signal: Signal) {
        kill_process(Pid::from_child(&self.0), signal).expect("it is alive");
    }

    /// Waits for the process to exit. Returns `None` on timeout.
    pub fn wait(&mut self, timeout: Duration) -> Option<ExitStatus> {
        let poll = || self.0.try_wait().expect("it can be waited for");
        let wait = Wait::up_to(timeout).every_ms(POLL_INTERVAL_MS);
        wait.try_until_blocking("the process ends", poll).ok()
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        // The process may already have exited.
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// Keeps `command` from inheriting environment variables whose names start with one of the
/// prefixes.
pub fn remove_env_vars(command: &mut Command, prefixes: &[&str]) {
    for (name, _) in std::env::vars_os() {
        let text = name.to_string_lossy();
        if prefixes.iter().any(|prefix| text.starts_with(prefix)) {
            command.env_remove(&name);
        }
    }
}

pub fn find_in_path(program: &str) -> Option<PathBuf> {
    std::env::split_paths(&std::env::var_os("PATH")?)
        .map(|directory| directory.join(program))
        .find(|candidate| candidate.is_file())
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use super::*;

    #[test]
    fn a_process_has_stopped_when_pause_returns() {
        let process = Process::start(Command::new("sleep").arg("600")).unwrap();
        let path = format!("/proc/{}/status", process.pid());
        let is_stopped = || {
            std::fs::read_to_string(&path)
                .unwrap()
                .contains("T (stopped)")
        };
        for _ in 0..300 {
            process.pause();
            assert!(is_stopped());
            process.resume();
            assert!(!is_stopped());
        }
    }
}
