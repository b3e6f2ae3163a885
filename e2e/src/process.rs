//! Processes that end with the test.

use std::io;
use std::net::{Ipv4Addr, TcpStream};
use std::process::{Child, ChildStdin, ChildStdout, Command, ExitStatus};
use std::time::Duration;

use headwater_wait::Wait;
use rustix::process::Signal;

/// Between two looks at a process that is waited for.
const POLL_INTERVAL_MS: u64 = 2;

/// A process. Killed when dropped.
pub struct Process(Child);

impl Process {
    /// Starts it.
    pub fn start(command: &mut Command) -> io::Result<Process> {
        Ok(Process(command.spawn()?))
    }

    /// Its id.
    pub fn pid(&self) -> u32 {
        self.0.id()
    }

    /// Its input, the first time, if it was started with a pipe for it.
    pub fn take_input(&mut self) -> Option<ChildStdin> {
        self.0.stdin.take()
    }

    /// Its output, the first time, if it was started with a pipe for it.
    pub fn take_output(&mut self) -> Option<ChildStdout> {
        self.0.stdout.take()
    }

    /// Waits until it serves; the error says why it does not.
    #[track_caller]
    pub fn wait_until(
        &mut self,
        patience: Duration,
        mut serves: impl FnMut() -> bool,
    ) -> Result<(), String> {
        let poll = || {
            if serves() {
                return Some(Ok(()));
            }
            let status = self.0.try_wait().expect("it can be waited for")?;
            Some(Err(format!("it has ended with {status}")))
        };
        let wait = Wait::up_to(patience).every_ms(POLL_INTERVAL_MS);
        wait.try_until_blocking("the process serves", poll)
            .map_err(|error| error.to_string())?
    }

    /// Waits until it takes connections; the error says why it does not.
    #[track_caller]
    pub fn wait_until_it_listens(&mut self, port: u16, patience: Duration) -> Result<(), String> {
        self.wait_until(patience, || {
            TcpStream::connect((Ipv4Addr::LOCALHOST, port)).is_ok()
        })
    }

    /// Kills it as `kill -9` does, and says what it ended with: that signal, unless it had ended before.
    pub fn kill(&mut self) -> ExitStatus {
        self.0.kill().expect("the process can be killed");
        self.0.wait().expect("the process can be waited for")
    }

    /// Asks it to stop, and waits for its end; `None` if it does not end.
    pub fn stop(&mut self, patience: Duration) -> Option<ExitStatus> {
        self.signal(Signal::TERM, patience)
    }

    /// As [`Process::stop`], by Ctrl-C.
    pub fn interrupt(&mut self, patience: Duration) -> Option<ExitStatus> {
        self.signal(Signal::INT, patience)
    }

    fn signal(&mut self, signal: Signal, patience: Duration) -> Option<ExitStatus> {
        let pid = rustix::process::Pid::from_child(&self.0);
        rustix::process::kill_process(pid, signal).expect("it is alive");
        self.wait(patience)
    }

    /// Waits for its end; `None` if it does not end.
    pub fn wait(&mut self, patience: Duration) -> Option<ExitStatus> {
        let poll = || self.0.try_wait().expect("it can be waited for");
        let wait = Wait::up_to(patience).every_ms(POLL_INTERVAL_MS);
        wait.try_until_blocking("the process ends", poll).ok()
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        // It may have ended by itself, which is as good.
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// Keeps variables of whoever runs the tests from a program, by the beginnings of their names.
pub(crate) fn forget(command: &mut Command, beginnings: &[&str]) {
    for (name, _) in std::env::vars_os() {
        let text = name.to_string_lossy();
        if beginnings
            .iter()
            .any(|beginning| text.starts_with(beginning))
        {
            command.env_remove(&name);
        }
    }
}
