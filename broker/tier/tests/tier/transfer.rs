//! Transfer objects, which share the bucket with the tier's own objects.

use std::sync::Arc;

use bytes::Bytes;
use headwater_core::ids::{BrokerEpoch, BrokerId, Peer};
use headwater_core::metadata::Image;
use headwater_core::node::transfer::{ObjectId, Packer, PackerConfig, Sweep, Upload};
use headwater_tier::{TransferStore, bucket, keys};

use crate::fixture::{CLUSTER, Fixture, block_on};
use crate::gc::GRACE_MS;

#[test]
fn only_a_sweep_deletes_transfer_objects_and_it_deletes_nothing_else() {
    let mut fixture = Fixture::new();
    fixture.upload_and_commit(3, 3);
    let tier = fixture.tier.clone();
    let store = fixture.store.clone();
    let transfers = TransferStore::new(Arc::new(store.clone()), CLUSTER);
    let objects = [(1, 4), (1, 5), (2, 4)].map(|(broker, epoch)| ObjectId {
        leader: Peer {
            broker: BrokerId(broker),
            epoch: BrokerEpoch(epoch),
        },
        sequence: 0,
    });
    // The second upload is a retry.
    for object in objects.repeat(2) {
        block_on(transfers.put(Upload {
            object,
            bytes: Bytes::from("batches"),
        }))
        .unwrap();
    }
    let foreign = format!("{}.txt", keys::transfer(CLUSTER, objects[0]));
    block_on(tier.store().put_if_absent(&foreign, Bytes::new())).unwrap();

    store.wait(GRACE_MS + 1);
    let job = fixture.gc_job(&[1], &[]);
    let watch = fixture.watch();
    block_on(tier.collect_garbage(&job, &watch, &move || store.now_ms())).unwrap();
    assert_eq!(
        block_on(bucket::topics(tier.store(), CLUSTER))
            .unwrap()
            .len(),
        1
    );

    let list = || block_on(tier.store().list("", None, 100)).unwrap();
    let mut expected = list();
    expected.retain(|it| it.key != keys::transfer(CLUSTER, objects[0]));
    let packer = Packer::new(objects[1].leader, PackerConfig::default());
    let sweep = Sweep::new(&packer, &Image::default());
    block_on(transfers.sweep(&sweep)).unwrap();
    assert_eq!(list(), expected);
}
