//! The schemas that a restore and a quorum recovery find, and those that they report as lost.

use headwater_core::ids::{ClusterId, ProducerId, StorageId, TopicId};
use headwater_core::metadata::{Cluster, Command, Image};
use headwater_core::schemas::{
    ChangeSchemas, Fingerprint, RESTORE_SCHEMA_ID_GAP, RegisterSchema, SchemaChange, SchemaContent,
    SchemaFormat, SchemaId,
};
use headwater_tier::bucket::Snapshot;
use headwater_tier::recovery::{SchemasReport, SourceMetadata};
use headwater_tier::{Tier, keys};
use uuid::Uuid;

use crate::fixture::{CLUSTER, Fixture, KEY, block_on};
use crate::survivor::{cluster_with_topic, recover};

/// Returns `image` with one more schema, which `number` identifies.
fn with_schema(image: &Image, number: u8) -> Image {
    let mut image = image.clone();
    let command = |change| {
        let changes = vec![change];
        Command::ChangeSchemas(ChangeSchemas { changes })
    };
    image.apply(&command(SchemaChange::ReserveNextId)).unwrap();
    let plan = image.schemas().plan_checks("orders-value");
    let register = RegisterSchema {
        subject: "orders-value".to_owned(),
        tenant: "default".to_owned(),
        content: SchemaContent {
            format: SchemaFormat::Avro,
            text: number.to_string(),
            references: Vec::new(),
            metadata: String::new(),
            fingerprint: Fingerprint([number; 32]),
        },
        checked_revision: plan.subject_revision,
        checked_level: plan.level,
        overrides_read_only: false,
        reserved_id: Some(image.schemas().last_id()),
    };
    image
        .apply(&command(SchemaChange::Register(register)))
        .unwrap();
    image
}

fn snapshot(image: &Image) -> Snapshot {
    Snapshot {
        revision: image.revision().0,
        image: image.encode().into(),
    }
}

fn put_topic(tier: &Tier, image: &Image) {
    let single = image.with_single_topic(TopicId(KEY.topic));
    block_on(tier.put_topic(KEY.topic, &snapshot(&single))).unwrap();
}

fn tier_with(image: &Image) -> Fixture {
    let fixture = Fixture::new();
    put_topic(&fixture.tier, image);
    block_on(fixture.tier.put_snapshot(&snapshot(image))).unwrap();
    fixture
}

fn put_damaged_snapshot(tier: &Tier, image: &Image) {
    let key = keys::snapshot(CLUSTER, image.revision().0);
    block_on(tier.store().put_if_absent(&key, "damaged".into())).unwrap();
}

fn source(tier: &Tier) -> SourceMetadata {
    block_on(SourceMetadata::find(tier.store(), CLUSTER))
        .unwrap()
        .unwrap()
}

#[test]
fn a_search_finds_only_an_intact_snapshot_that_is_new_enough() {
    let first = with_schema(&cluster_with_topic(), 1);
    let second = with_schema(&first, 2);
    let tier = tier_with(&first).tier;
    let find = |image: &Image| block_on(tier.find_snapshot_from(image.revision().0)).unwrap();
    assert_eq!(find(&cluster_with_topic()), Some(first.revision().0));
    assert_eq!(find(&second), None);
    put_damaged_snapshot(&tier, &second);
    assert_eq!(find(&second), None);
    block_on(tier.put_snapshot(&snapshot(&second))).unwrap();
    assert_eq!(find(&second), Some(second.revision().0));
}

#[test]
fn a_restore_warns_only_if_the_newest_snapshot_is_unreadable() {
    let first = with_schema(&cluster_with_topic(), 1);
    let tier = tier_with(&first).tier;
    let intact = SchemasReport::of_restore(&source(&tier));
    assert_eq!((intact.count, intact.warnings.len()), (1, 0));
    put_damaged_snapshot(&tier, &with_schema(&first, 2));
    let damaged = SchemasReport::of_restore(&source(&tier));
    assert_eq!(damaged.count, 1);
    assert!(damaged.warnings[0].contains("newest snapshot is unreadable"));
}

#[test]
fn a_restore_without_a_snapshot_warns_and_skips_the_ids_that_a_topic_object_shows() {
    let tier = Fixture::new().tier;
    put_topic(
        &tier,
        &with_schema(&with_schema(&cluster_with_topic(), 1), 2),
    );
    let source = source(&tier);
    let report = SchemasReport::of_restore(&source);
    assert_eq!(report.count, 0);
    assert!(report.warnings[0].contains("no snapshot is readable"));
    let cluster = Cluster {
        id: ClusterId(Uuid::max()),
        first_storage: StorageId(Uuid::max()),
    };
    let restored = Image::restored(source.image, cluster, ProducerId(1));
    assert_eq!(
        restored.schemas().last_id(),
        SchemaId(2 + RESTORE_SCHEMA_ID_GAP)
    );
}

#[test]
fn a_recovery_takes_the_newer_registry() {
    let older = with_schema(&cluster_with_topic(), 1);
    let newer = with_schema(&older, 2);
    for (own, uploaded) in [(&older, &newer), (&newer, &older)] {
        let recovery = recover(own, &[], &tier_with(uploaded).tier);
        assert_eq!(recovery.image.schemas(), newer.schemas());
        let SchemasReport { count, warnings } = recovery.schemas;
        assert_eq!((count, warnings.len()), (2, 1), "{warnings:?}");
    }
}

#[test]
fn a_recovery_of_a_cluster_without_schemas_has_no_warning() {
    let image = cluster_with_topic();
    let recovery = recover(&image, &[], &tier_with(&image).tier);
    assert_eq!(recovery.schemas, SchemasReport::default());
}

#[test]
fn a_survivors_uncommitted_schemas_yield_to_the_tiers_or_the_report_names_the_loss() {
    let committed = with_schema(&cluster_with_topic(), 1);
    let tier = tier_with(&committed).tier;
    let forked = with_schema(&cluster_with_topic(), 2);
    let own = with_schema(&forked, 3);
    let recovery = recover(&own, &[forked], &tier);
    assert_eq!(recovery.schemas.count, 1);
    assert_eq!(
        recovery.image.schemas().schema(SchemaId(1)),
        committed.schemas().schema(SchemaId(1))
    );

    // The survivor's log no longer shows where the histories differ.
    let warnings = recover(&own, &[], &tier).schemas.warnings;
    assert!(
        warnings[1].contains("lacks 1 of its schemas, from id 1 on"),
        "{warnings:?}"
    );
}
