//! A temporary outage of the API server.

use std::process::Command;

use headwater_wait::Wait;

use super::commands::{kubectl, run};
use super::settings::env_var;

/// The commands that stop and start the control plane. Restarts it on drop.
pub struct ApiOutage {
    start_command: String,
    is_active: bool,
    stop_command: String,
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
            stop_command: command("HEADWATER_E2E_API_STOP", "stops"),
            start_command: command("HEADWATER_E2E_API_START", "starts"),
            is_active: false,
        }
    }

    /// Stops the API server, and waits until requests fail.
    pub fn begin(&mut self) {
        self.is_active = true;
        shell(&self.stop_command).expect_success();
        Wait::seconds(120).until_blocking("the API server is down", || {
            !kubectl(&["get", "--raw=/version", "--request-timeout=2s"]).succeeded()
        });
    }

    /// Starts the API server again.
    pub fn end(&mut self) {
        shell(&self.start_command).expect_success();
        self.is_active = false;
    }
}

impl Drop for ApiOutage {
    fn drop(&mut self) {
        if self.is_active {
            shell(&self.start_command);
        }
    }
}

fn shell(command: &str) -> super::CommandOutput {
    run(Command::new("sh").arg("-c").arg(command))
}
