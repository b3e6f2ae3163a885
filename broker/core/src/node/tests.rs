//! Registrations of a broker's processes.

use std::collections::BTreeMap;
use std::sync::Arc;

use headwater_log::Disk;
use headwater_log::sim::SimDisk;
use uuid::Uuid;

use super::*;
use crate::ids::{BrokerId, ClusterId, IncarnationId, Peer, StorageId};
use crate::metadata::{
    Command, ConfirmIncarnation, FEATURE_LEVEL, FormCluster, Image, LocalBackend, LostWrites,
    RegisterBroker,
};
use crate::quorum::Context;

fn incarnation(number: u128) -> IncarnationId {
    IncarnationId(Uuid::from_u128(number))
}

fn registration(storage: u128, incarnations: &[u128]) -> RegisterBroker {
    RegisterBroker {
        storage: StorageId(Uuid::from_u128(storage)),
        incarnations: incarnations.iter().copied().map(incarnation).collect(),
        node_name: format!("broker-{storage}"),
        version: String::new(),
        feature_level_max: FEATURE_LEVEL,
        addresses: BTreeMap::new(),
        rack: String::new(),
        lost_writes: LostWrites::None,
    }
}

fn form() -> Command {
    Command::FormCluster(FormCluster {
        cluster: ClusterId(Uuid::from_u128(9)),
        first_storage: StorageId(Uuid::from_u128(1)),
    })
}

/// Two brokers. The second has started twice, with the incarnations 20 and 21.
fn restarted_cluster() -> Image {
    let mut image = Image::default();
    image.apply(&form()).unwrap();
    for (storage, incarnations) in [(1, &[10][..]), (2, &[20]), (2, &[20, 21])] {
        image
            .apply(&registration(storage, incarnations).into())
            .unwrap();
    }
    image
}

#[test]
fn a_delayed_registration_does_not_displace_a_later_process() {
    let mut image = restarted_cluster();
    let current = image.broker(BrokerId(2)).unwrap().peer();
    image.apply(&registration(2, &[20]).into()).unwrap_err();
    assert!(Standing::of(&image, current).is_registered());
}

#[test]
fn a_process_on_an_old_copy_claims_its_registration_once() {
    let mut image = restarted_cluster();
    assert_eq!(
        claim_registration(&image, &registration(2, &[21, 22])),
        None
    );
    let old_copy = registration(2, &[20, 30]);
    image.apply(&old_copy.clone().into()).unwrap_err();
    let claim = claim_registration(&image, &old_copy).unwrap();
    assert_eq!(claim.lost_writes, LostWrites::Any);
    image.apply(&claim.clone().into()).unwrap();
    assert_eq!(
        image.broker(BrokerId(2)).unwrap().incarnation,
        incarnation(30)
    );
    image.apply(&registration(2, &[30, 31]).into()).unwrap();
    image.apply(&claim.into()).unwrap_err();
}

#[test]
fn a_single_broker_that_has_confirmed_an_incarnation_stays_registered_when_another_joins() {
    let disk: Arc<dyn Disk> = Arc::new(SimDisk::new(1));
    let mut local = LocalBackend::open(disk.clone()).unwrap();
    local.propose(form()).unwrap();
    let registered = local.propose(registration(1, &[10])).unwrap();
    let (broker, epoch) = (registered.broker, registered.epoch);
    let confirm = ConfirmIncarnation {
        broker,
        epoch,
        incarnation: incarnation(11),
        time_ms: None,
    };
    local.propose(Command::ConfirmIncarnation(confirm)).unwrap();
    let bootstrap = QuorumBootstrap {
        disk,
        registration: registration(1, &[10]),
    };
    let backend = Backend::Local(Box::new(local));
    let mut driver =
        MetadataDriver::new(backend, broker, Some(bootstrap), Session::never_expiring());
    driver.propose(registration(2, &[20]).into());
    driver
        .step(
            &Context {
                now_ms: 1,
                random: 0,
            },
            None,
        )
        .unwrap();
    assert!(driver.has_quorum());
    assert_eq!(
        Standing::of(driver.image(), Peer { broker, epoch }),
        Standing::Live
    );
}

#[cfg(feature = "planted")]
#[test]
fn each_planted_bug_is_found() {
    use headwater_log::planted::{self, Bug};

    planted::assert_found(
        Bug::LateRegistrationAccepted,
        a_delayed_registration_does_not_displace_a_later_process,
    );
    planted::assert_found(
        Bug::BootstrapWithOldIncarnation,
        a_single_broker_that_has_confirmed_an_incarnation_stays_registered_when_another_joins,
    );
}
