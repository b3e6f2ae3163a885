//! Metrics of replication through the bucket.

use prometheus_client::metrics::counter::Counter;

use super::Registrar;

#[derive(Clone, Debug)]
pub struct TransferMetrics {
    pub uploads: Counter,
    pub downloads: Counter,
    pub replicated_bytes: Counter,
    pub fallbacks: Counter,
    pub memory_shortages: Counter,
}

impl TransferMetrics {
    pub(super) fn register(registrar: &mut Registrar<'_>) -> TransferMetrics {
        TransferMetrics {
            uploads: registrar.add("transfer_uploads", "Transfer objects written to the bucket"),
            downloads: registrar.add(
                "transfer_downloads",
                "Transfer objects read from the bucket",
            ),
            replicated_bytes: registrar.add_bytes(
                "transfer_replicated",
                "Bytes of batches that this leader's followers took from transfer objects",
            ),
            fallbacks: registrar.add(
                "transfer_fallbacks",
                "Switches to direct replication after a failed or late transfer",
            ),
            memory_shortages: registrar.add(
                "transfer_memory_shortages",
                "Flushes that sent records directly for lack of memory",
            ),
        }
    }
}
