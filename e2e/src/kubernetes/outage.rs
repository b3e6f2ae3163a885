//! A temporary outage of the API server.

use std::process::Command;

use super::commands::run;
use super::settings::set;

/// The commands that stop and start the control plane. Restarts it on drop.
pub struct ApiOutage {
    start: String,
    under_way: bool,
    stop: String,
}

impl ApiOutage {
    /// Panics unless `HEADWATER_E2E_API_STOP` and `HEADWATER_E2E_API_START` are set.
    pub fn from_env() -> ApiOutage {
        let command = |variable: &str, action: &str| {
            set(variable).unwrap_or_else(|| {
                panic!("set {variable} to a shell command that {action} the API server")
            })
        };
        ApiOutage {
            stop: command("HEADWATER_E2E_API_STOP", "stops"),
            start: command("HEADWATER_E2E_API_START", "starts"),
            under_way: false,
        }
    }

    /// Stops the API server.
    pub fn begin(&mut self) {
        self.under_way = true;
        shell(&self.stop).text();
    }

    /// Starts the API server again.
    pub fn end(&mut self) {
        shell(&self.start).text();
        self.under_way = false;
    }
}

impl Drop for ApiOutage {
    fn drop(&mut self) {
        if self.under_way {
            shell(&self.start);
        }
    }
}

fn shell(command: &str) -> super::Ran {
    run(Command::new("sh").arg("-c").arg(command))
}
