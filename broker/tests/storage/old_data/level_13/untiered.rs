//! Writes and verifies `untiered`, the fixture's broker without a tier. It covers the data that
//! needs no restore. It also covers the data that the fixture's restored broker cannot produce,
//! because cleanup is paused there.

mod groups;
mod links;
mod queue;

use std::path::Path;

use headwater_api_tests::issuer::static_issuer;
use headwater_api_tests::kafka::Client;
use headwater_api_tests::kafka::configs::{
    create as create_with_settings, overrides as topic_overrides,
};
use headwater_broker::runtime::auth::Principal;
use headwater_core::security::{
    ClaimMapping, Issuer, PrincipalChange, PrincipalName, QuotaKind, SecurityChange,
};

use super::{copy, copy_of};
use crate::{Harness, mirror};

/// Settings under which nothing expires, however old the fixture is.
const SETTINGS: [(&str, &str); 5] = [
    ("node_name", "broker-1"),
    ("listen.kafka", "127.0.0.1:0"),
    ("topics.retention_time", "forever"),
    ("groups.offsets_retention", "36500d"),
    ("groups.first_rebalance_delay", "0s"),
];
const KAFKA_KEYS: [(&str, &str); 4] = [
    ("errors.deadletterqueue.group.enable", "true"),
    ("max.decompressed.message.bytes", "4096"),
    ("remote.copy.lag.bytes", "1024"),
    ("remote.copy.lag.ms", "60000"),
];
const STORAGE_QUOTA_BYTES: u64 = 1 << 30;

fn claims() -> ClaimMapping {
    ClaimMapping {
        extra_audiences: vec!["second".to_owned()],
        audience_claim: "client_id".to_owned(),
        name_claim: "email".to_owned(),
    }
}

pub(super) async fn write(target: &Path) {
    let (mut source, sources) = mirror::start_source(&[("topics.retention_time", "forever")]).await;
    let mut harness = Harness::start_with(&[&SETTINGS[..], &[sources.setting()]].concat()).await;
    links::write(&mut source, &harness).await;
    queue::write(&mut harness).await;
    write_security(&harness).await;
    let mut kafka = Client::connect(&harness).await;
    let (code, error) = create_with_settings(&mut kafka, "tuned", &KAFKA_KEYS).await;
    assert_eq!(code, 0, "{error}");
    groups::write(&mut harness).await;

    // The fixture needs a group that has noticed that it no longer reads a topic. A coordinator
    // checks for such topics as soon as it starts, so restart instead of waiting.
    let harness = harness.restart(&SETTINGS).await;
    groups::await_abandonment(&harness).await;
    harness.broker.stop().await.unwrap();
    copy(harness.dir.path(), target);
}

async fn write_security(harness: &Harness) {
    let quota = PrincipalChange::SetQuota(QuotaKind::StorageBytes, Some(STORAGE_QUOTA_BYTES));
    let changes = vec![
        SecurityChange::Principal(PrincipalName::of_namespace("shop"), quota),
        SecurityChange::SetIssuer(Issuer {
            claims: Box::new(claims()),
            ..static_issuer()
        }),
    ];
    let broker = harness.broker.facade();
    broker
        .change_security(&Principal::local(), changes)
        .await
        .unwrap();
}

pub(super) async fn verify(source: &Path) {
    let mut harness = Harness::start_on(copy_of(source), &SETTINGS).await;
    let image = harness.broker.image();
    let shop = PrincipalName::of_namespace("shop");
    assert_eq!(
        image.security().quota(&shop, QuotaKind::StorageBytes),
        Some(STORAGE_QUOTA_BYTES)
    );
    let mappings = Vec::from_iter(image.security().issuers().map(|it| &*it.claims));
    assert_eq!(mappings, [&claims()]);
    assert_eq!(
        topic_overrides(&mut Client::connect(&harness).await, "tuned").await,
        KAFKA_KEYS.map(|(key, value)| format!("{key}={value}"))
    );
    groups::verify(&harness, source).await;
    links::verify(&mut harness).await;
    queue::verify(&mut harness).await;
    harness.broker.stop().await.unwrap();
}
