//! Mirrors between Headwater clusters in this process.

mod copying;
mod groups;
mod in_doubt;
mod limits;
mod namespaces;
mod open_transactions;
mod permissions;
mod promotion;
mod queues;
mod requests;
mod verification;

use headwater_api_tests::cluster::has_finding;
use headwater_api_tests::mirror::{NAME, Sources, WAIT, everything, start_source};
use headwater_api_tests::transactions::{ABORT, COMMIT, Till};
use headwater_api_tests::{cluster, fixtures, forwarding, kafka, tier};
use headwater_broker::runtime::auth::Principal;
use headwater_broker::runtime::findings::FindingReason;
use headwater_core::security::{PrincipalChange, PrincipalName, SecurityChange};
use headwater_proto::v1::MirrorState;
use headwater_proto::v1::group_service_client::GroupServiceClient;
use headwater_wait::observe;

use crate::*;

const KAFKA: (&str, &str) = ("listen.kafka", "127.0.0.1:0");

async fn start_copy(sources: &Sources, settings: &[(&str, &str)]) -> Harness {
    let copy = Harness::start_with(&[&[KAFKA, sources.setting()], settings].concat()).await;
    copy.create_mirror(everything()).await.unwrap();
    copy
}

async fn change_principal(harness: &Harness, name: PrincipalName, change: PrincipalChange) {
    let changes = vec![SecurityChange::Principal(name, change)];
    let broker = harness.broker.facade();
    broker
        .change_security(&Principal::local(), changes)
        .await
        .unwrap();
}

/// Waits until both clusters have the same records in a partition, and returns them.
async fn await_equal(
    source: &mut Harness,
    copy: &mut Harness,
    topic: &str,
    partition: i32,
) -> Vec<v1::Record> {
    WAIT.until("the copy equals its source", async || {
        let expected = source.committed_records(topic, partition).await?;
        observe(copy.committed_records(topic, partition).await?, |it| {
            *it == expected
        })
    })
    .await
}

fn offsets_of(records: &[v1::Record]) -> Vec<i64> {
    records.iter().map(|it| it.offset).collect()
}
