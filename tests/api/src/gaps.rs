//! Helpers for gaps. A gap is the range of offsets that a partition skips after a restore or a loss
//! of records.

use std::ops::Range;
use std::path::Path;
use std::sync::Arc;

use headwater_broker::RunningBroker;
use headwater_core::ids::{BrokerId, IncarnationId, StorageId};
use headwater_core::metadata::Identity;
use headwater_log::OsDisk;
use headwater_proto::v1;
use headwater_proto::v1::topic_service_client::TopicServiceClient;
use headwater_wait::{Wait, observe};
use uuid::Uuid;

/// Makes a data directory look as it would after a power failure: the broker started at the Unix
/// time `started_ms` and did not shut down cleanly, and the host has rebooted.
pub fn simulate_power_failure(dir: &Path, broker: BrokerId, started_ms: i64) {
    let disk = Arc::new(OsDisk::open(dir).unwrap());
    let mut identity = Identity::open(disk, StorageId(Uuid::new_v4()), "an earlier boot").unwrap();
    let previous_incarnation = identity.incarnations()[0];
    let next = IncarnationId(Uuid::new_v4());
    identity.begin_incarnation(next, started_ms).unwrap();
    identity
        .confirm_registration(previous_incarnation, broker)
        .unwrap();
}

/// After a restore or a loss of records, a partition skips a range of offsets (a gap), and its
/// leader writes placeholder batches for them. This waits until a single broker has done so for all
/// its topics. The broker serves no reads of a partition before that, and the tests' clients do not
/// retry.
pub async fn await_gaps(broker: &RunningBroker) {
    let address = format!("http://{}", broker.client_address());
    let mut client = TopicServiceClient::connect(address).await.unwrap();
    let are_filled = async || {
        for topic in broker.image().topics() {
            let request = v1::ListPartitionsRequest {
                topic: topic.name.as_str().to_owned(),
            };
            let listed = client.list_partitions(request).await.unwrap().into_inner();
            for (partition, listed) in topic.partitions.iter().zip(listed.partitions) {
                observe(listed, |listed| {
                    partition.bounds.as_deref().is_none_or(|bounds| {
                        bounds.pending_loss.is_none()
                            && listed.high_watermark >= bounds.gap_end().get() as i64
                    })
                })?;
            }
        }
        Ok::<(), String>(())
    };
    let wait = Wait::seconds(60).every_ms(10);
    wait.until("the gaps are filled", are_filled).await;
}

/// Returns the offsets that a partition skipped after its last restore or loss of records.
pub fn last_gap(broker: &RunningBroker, topic: &str, partition: usize) -> Range<i64> {
    let name = broker.facade().topic_name("topic", topic).unwrap();
    let image = broker.image();
    let bounds = image.topic(&name).unwrap().partitions[partition]
        .bounds
        .as_deref();
    let gap = bounds.and_then(|bounds| bounds.gaps.last());
    let gap = gap.expect("the partition has a gap");
    gap.start.get() as i64..gap.end.get() as i64
}
