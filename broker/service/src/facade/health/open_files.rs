//! The health finding for a limit of open files that is too low for the broker's load.

use crate::facade::Broker;
use crate::runtime::findings::{Finding, FindingReason};

impl Broker {
    pub(super) fn open_files_finding(&self) -> Option<Finding> {
        let split = &self.settings.descriptors;
        let shortage = self.storage.env().disk.descriptor_shortage();
        let mut effects = Vec::new();
        if shortage.early_syncs > 0 {
            effects.push(format!(
                "the data directory may keep {} files open, so writes have waited for {} extra syncs",
                split.files, shortage.early_syncs
            ));
        }
        // A connection that replaces one without a login is not counted as rejected.
        let is_at_limit = self.metrics.connections.get() >= split.clients as i64;
        let has_rejected = self.metrics.connections_rejected.get() > 0;
        if split.limits_clients() && (is_at_limit || has_rejected) {
            effects.push(format!(
                "clients have used all {} connections that it allows; the {} of \
                 limits.connections_max need a limit of {}",
                split.clients,
                split.clients_configured,
                2 * split.clients_configured
            ));
        }
        if shortage.refused_calls > 0 {
            effects.push(format!(
                "the operating system has refused a descriptor {} times, which also happens when \
                 the whole machine reaches fs.file-max",
                shortage.refused_calls
            ));
        }
        (!effects.is_empty()).then(|| {
            let message = format!(
                "the limit of open files is {}: {}",
                split.limit,
                effects.join("; ")
            );
            let node_name = self.settings.node_name.clone();
            Finding::new(FindingReason::OpenFilesShort, node_name, message)
        })
    }
}
