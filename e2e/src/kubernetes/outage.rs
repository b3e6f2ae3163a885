//! A temporary outage of the API server.

use std::process::Command;

use super::commands::run;
use super::settings::env_var;

/// The commands that stop and start the control plane. Restarts it on drop.
pub struct ApiOutage {
    start: String,
    active: bool,
    stop: String,
}

impl ApiOutage {
    /// Panics unless `HEADWATER_E2E_API_STOP` and `HEADWATER_E2E_API_START` are set.
    pub fn from_env() -> ApiOutage {
        let command = |variable: &str, action: &str| {
            env_var(variable).unwrap_or_else(|| {
                panic!("set {variable} to a shell command that {action} the API server")
            })
        };
        ApiOutage {
            stop: command("HEADWATER_E2E_API_STOP", "stops"),
            start: command("HEADWATER_E2E_API_START", "starts"),
            active: false,
        }
    }

    /// Stops the API server.
    pub fn begin(&mut self) {
        self.active = true;
        shell(&self.stop).text();
    }

    /// Starts the API server again.
    pub fn end(&mut self) {
        shell(&self.start).text();
        self.active = false;
    }
}

impl Drop for ApiOutage {
    fn drop(&mut self) {
        if self.active {
            shell(&self.start);
        }
    }
}

fn shell(command: &str) -> super::CommandOutput {
    run(Command::new("sh").arg("-c").arg(command))
}
