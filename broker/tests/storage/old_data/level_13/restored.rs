//! Verifies the data that feature level 14 adds to the fixture's `bucket`, `broker` and `drill`.

use std::path::Path;

use headwater_core::metadata::Image;
use headwater_core::schemas::{RESTORE_SCHEMA_ID_GAP, SchemaId};
use headwater_tier::bucket::{self, Snapshot};

use super::{copy_of, open_metadata, open_store, schema, topic};

/// The lost cluster had one schema.
const RESTORED_LAST_ID: SchemaId = SchemaId(1 + RESTORE_SCHEMA_ID_GAP);

pub(super) async fn verify(root: &Path) {
    let read_image = |name| {
        let dir = copy_of(&root.join(name));
        open_metadata(dir.path()).image().clone()
    };
    let broker = read_image("broker");
    let kept = topic(&broker, "kept");
    for partition in kept.partitions.iter() {
        let starts = partition.gaps().map(|gap| gap.start.get());
        assert_eq!(Vec::from_iter(starts), [20]);
    }
    assert_eq!(broker.recorded_findings(Some(kept.id)).len(), 2);

    let drill = read_image("drill");
    for partition in topic(&drill, "kept").partitions.iter() {
        let bounds = partition.bounds.as_deref().unwrap();
        assert!(bounds.pending_loss.unwrap().margin > 0);
    }

    verify_bucket(root, &broker).await;
    schema::assert_registered(&broker);
    assert_eq!(broker.schemas().last_id(), RESTORED_LAST_ID);
    schema::assert_registered(&drill);
}

async fn verify_bucket(root: &Path, broker: &Image) {
    let store = open_store(root);
    let cluster = broker.cluster().unwrap().id.0;
    let decode = |snapshot: Option<Snapshot>| Image::decode(&snapshot.unwrap().image).unwrap();
    let newest = bucket::newest_snapshot(&*store, cluster).await.unwrap();
    schema::assert_registered(&decode(newest.value));

    let topics = bucket::topics(&*store, cluster).await.unwrap();
    assert_eq!(topics.len(), broker.topics().count());
    for (_, newest) in topics {
        assert_eq!(decode(newest.value).schemas().last_id(), RESTORED_LAST_ID);
    }
}
