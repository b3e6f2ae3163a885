//! `kubectl drain`, running in the background.

use std::process::{Child, Command, Stdio};

use headwater_wait::Wait;
use tempfile::NamedTempFile;

/// Far longer than a drain takes once its evictions are admitted.
const WAIT: Wait = Wait::seconds(180).every_ms(100);

/// A drain, which cordons its node and retries each refused eviction every 5 s. Killed on drop.
pub struct Drain {
    process: Child,
    log: NamedTempFile,
}

impl Drain {
    pub fn start(node: &str) -> Drain {
        let log = NamedTempFile::new().expect("a temporary file");
        let stdio = || Stdio::from(log.as_file().try_clone().expect("a file can be shared"));
        let process = Command::new("kubectl")
            .args([
                "drain",
                node,
                "--ignore-daemonsets",
                "--delete-emptydir-data",
            ])
            .stdin(Stdio::null())
            .stdout(stdio())
            .stderr(stdio())
            .spawn()
            .expect("kubectl runs");
        Drain { process, log }
    }

    /// Counts the evictions of `pod` that the API server has refused.
    pub fn refusals(&self, pod: &str) -> usize {
        self.log()
            .matches(&format!("error when evicting pods/\"{pod}\""))
            .count()
    }

    /// Waits until the drain has succeeded. The node stays cordoned.
    pub async fn finish(mut self) {
        let has_ended = async || {
            let status = self.process.try_wait().expect("it can be waited for");
            status.ok_or_else(|| self.log())
        };
        let status = WAIT.until("the drain ends", has_ended).await;
        assert!(status.success(), "the drain has failed:\n{}", self.log());
    }

    fn log(&self) -> String {
        std::fs::read_to_string(self.log.path()).unwrap_or_default()
    }
}

impl Drop for Drain {
    fn drop(&mut self) {
        // The process may already have exited.
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}
