//! Divides the process's limit of open files, as `docs/reference/open-files.md` describes.

use std::sync::Arc;
use std::time::Duration;

use headwater_core::limits::INTERNAL_CONNECTIONS_MAX;
use headwater_log::{BudgetedDisk, Disk};

use super::limits::{CONSOLE_CONNECTIONS_MAX, HTTP_CONNECTIONS_MAX, SPARE_CONNECTIONS};

/// The descriptors of the standard streams, the runtime and the listeners.
const PROCESS_DESCRIPTORS: usize = 16;
/// The data directory gets at least this many descriptors, even if the parts then exceed the limit.
const FILES_MIN: usize = 8;
/// The pause before the data directory asks again for a descriptor that the system has refused.
const REFUSAL_BACKOFF: Duration = Duration::from_millis(10);

/// The number of file descriptors that each part of the broker may use.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DescriptorSplit {
    /// The process's limit of open files.
    pub limit: usize,
    /// The value of the setting `limits.connections_max`.
    pub clients_configured: usize,
    pub clients: usize,
    /// Clients beyond the limit, while they log in.
    pub spare_clients: usize,
    pub http: usize,
    pub console: usize,
    /// Connections to the internal listener, besides those that each known broker adds.
    pub internal: usize,
    /// Files in the data directory.
    pub files: usize,
}

impl DescriptorSplit {
    /// Connections are served first, because each needs a descriptor of its own. Files can take
    /// turns, so they get the rest.
    pub fn divide(limit: usize, clients_configured: usize) -> DescriptorSplit {
        let share = |wanted: usize, divisor: usize| wanted.min(limit / divisor).max(1);
        let clients = share(clients_configured, 2);
        let spare_clients = share(SPARE_CONNECTIONS, 32);
        let http = share(HTTP_CONNECTIONS_MAX, 32);
        let console = share(CONSOLE_CONNECTIONS_MAX, 32);
        let internal = share(INTERNAL_CONNECTIONS_MAX, 16);
        // For the tier, other brokers, mirrors, and directories that are being listed or synced.
        let reserve = PROCESS_DESCRIPTORS + limit / 8;
        let others = clients + spare_clients + http + console + internal + reserve;
        DescriptorSplit {
            limit,
            clients_configured,
            clients,
            spare_clients,
            http,
            console,
            internal,
            files: limit.saturating_sub(others).max(FILES_MIN),
        }
    }

    /// Returns whether the limit allows fewer clients than `limits.connections_max`.
    pub fn limits_clients(&self) -> bool {
        self.clients < self.clients_configured
    }

    /// Keeps the files of a data directory within their part.
    pub fn limit_files(&self, disk: Arc<dyn Disk>) -> Arc<dyn Disk> {
        let wait = || std::thread::sleep(REFUSAL_BACKOFF);
        Arc::new(BudgetedDisk::new(disk, self.files, wait))
    }

    pub fn log(&self) {
        let DescriptorSplit {
            limit,
            clients,
            files,
            ..
        } = *self;
        tracing::info!(limit, clients, files, "divided the limit of open files");
        if self.limits_clients() {
            tracing::warn!(
                "the limit of {limit} open files allows only {clients} of the {} client connections \
                 in limits.connections_max; raise the hard limit to {} or more",
                self.clients_configured,
                2 * self.clients_configured
            );
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_documented_parts_are_the_real_ones() {
        let page = concat!(
            env!("CARGO_MANIFEST_DIR"),
            "/../../docs/reference/open-files.md"
        );
        let page = std::fs::read_to_string(page).unwrap();
        let splits = [256, 1_024, 4_096, 65_536].map(|it| DescriptorSplit::divide(it, 2_000));
        let assert_row = |part: fn(DescriptorSplit) -> usize| {
            let cells = splits.map(|it| part(it).to_string()).join(" | ");
            assert!(page.contains(&format!("| {cells} |")), "{cells}");
        };
        assert_row(|it| it.limit);
        assert_row(|it| it.clients);
        assert_row(|it| it.spare_clients);
        assert_row(|it| it.http + it.console);
        assert_row(|it| it.internal);
        assert_row(|it| it.files);
    }

    #[test]
    fn every_part_has_a_descriptor_under_any_limit() {
        for limit in [0, 20, usize::MAX] {
            let split = DescriptorSplit::divide(limit, 2_000);
            assert!(split.clients > 0 && split.http > 0 && split.files >= FILES_MIN);
        }
    }
}
