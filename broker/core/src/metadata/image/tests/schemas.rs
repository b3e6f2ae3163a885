//! The schema registry across a restore and a quorum recovery.

use super::elections::three_brokers;
use super::*;
use crate::metadata::testing::{change_mirror, set_link};
use crate::metadata::{GAPS_LEVEL, LinkState, MirrorChange};
use crate::schemas::tests::{content, registration};
use crate::schemas::{
    ChangeSchemas, FAILOVER_SCHEMA_ID_GAP, RECOVERY_SCHEMA_ID_GAP as GAP, RegisterSchema,
    SchemaChange, SchemaErrorKind, SchemaId,
};

fn command(change: SchemaChange) -> Command {
    let changes = vec![change];
    Command::ChangeSchemas(ChangeSchemas { changes })
}

fn without_id(image: &Image, text: &str) -> RegisterSchema {
    RegisterSchema {
        reserved_id: None,
        ..registration(image.schemas(), "a", text)
    }
}

/// Commits what a proposer commits before a registration, and returns that registration.
fn prepare(image: &mut Image, text: &str) -> Command {
    let mut register = without_id(image, text);
    if image.needs_schema_id(&register).unwrap() {
        let reserved = image.apply(&command(SchemaChange::ReserveNextId));
        let Ok(Applied::SchemaIdReserved(id)) = reserved else {
            panic!("{reserved:?}");
        };
        register.reserved_id = Some(id);
    }
    command(SchemaChange::Register(register))
}

/// Returns the schema's id.
fn add_schema(image: &mut Image, text: &str) -> u32 {
    let register = prepare(image, text);
    image.apply(&register).unwrap();
    assert_eq!(Image::decode(&image.encode()).as_ref(), Ok(&*image));
    let version = image
        .schemas()
        .version_with("a", content(text).fingerprint, false);
    version.unwrap().schema.id.0
}

fn restored(image: &Image) -> Image {
    Image::restored(image.clone(), image.cluster().unwrap(), ProducerId(0))
}

/// Returns the restored and the recovered image, each with the number of ids that it skips.
fn rebuilt(image: &Image) -> [(Image, u32); 2] {
    let recovered = image.clone().into_recovered(BrokerId(2)).unwrap();
    [(restored(image), 2 * GAP), (recovered, GAP)]
}

#[test]
fn a_rebuilt_cluster_keeps_its_schemas_and_skips_the_ids_that_it_may_have_lost() {
    let mut image = three_brokers();
    for (mut rebuilt, gap) in rebuilt(&image) {
        assert_eq!(add_schema(&mut rebuilt, "new"), gap + 1);
    }
    assert_eq!(add_schema(&mut image, "first"), 1);
    for (mut rebuilt, gap) in rebuilt(&image) {
        assert_eq!(add_schema(&mut rebuilt, "first"), 1);
        assert_eq!(add_schema(&mut rebuilt, "new"), gap + 2);
    }
}

#[test]
fn a_deposed_leaders_uncommitted_schema_has_no_id_that_its_successor_assigns() {
    let mut committed = three_brokers();
    let uncommitted = prepare(&mut committed, "unacknowledged");
    let mut deposed = committed.clone();
    deposed.apply(&uncommitted).unwrap();
    let id = SchemaId(add_schema(&mut committed, "acknowledged"));
    let recovered = deposed.into_recovered(BrokerId(2)).unwrap();
    assert_eq!(recovered.schemas().schema(id), None);
}

#[cfg(feature = "planted")]
#[test]
fn a_schema_id_without_a_reservation_is_found() {
    use headwater_log::planted::{self, Bug};
    let test = a_deposed_leaders_uncommitted_schema_has_no_id_that_its_successor_assigns;
    planted::assert_found(Bug::SchemaIdUnreserved, test);
}

#[test]
fn a_refused_schema_needs_no_reservation() {
    let image = three_brokers();
    let refusal = image.needs_schema_id(&without_id(&image, ""));
    assert!(
        matches!(&refusal, Err(Rejected::Schema(it)) if it.kind == SchemaErrorKind::InvalidSchema),
        "{refusal:?}"
    );
}

#[test]
fn a_restore_skips_the_ids_of_a_recovery_that_its_snapshot_does_not_show() {
    let [(mut restored, _), (mut recovered, _)] = rebuilt(&three_brokers());
    assert!(add_schema(&mut recovered, "lost") < add_schema(&mut restored, "new"));
}

#[test]
fn a_second_restore_skips_the_ids_that_a_restore_by_an_older_version_has_not_stored() {
    let mut first = restored(&three_brokers());
    first.schemas = Default::default();
    let mut second = restored(&first);
    assert!(add_schema(&mut first, "lost") + GAP < add_schema(&mut second, "new"));
}

#[test]
fn a_recovery_below_the_registrys_level_stores_nothing_and_still_skips_ids() {
    let mut image = three_brokers();
    image.feature_level = GAPS_LEVEL - 1;
    let mut recovered = image.into_recovered(BrokerId(2)).unwrap();
    assert_eq!(recovered.schemas(), &Default::default());
    recovered.feature_level = GAPS_LEVEL;
    assert_eq!(add_schema(&mut recovered, "new"), GAP + 1);
}

#[test]
fn a_survivor_takes_newer_schemas_and_used_ids_from_a_snapshot() {
    let old = three_brokers();
    let mut newer = old.clone();
    add_schema(&mut newer, "first");
    let mut survivor = old.clone();
    survivor.catch_up(&newer);
    assert_eq!(survivor.schemas(), newer.schemas());

    // Another survivor, which had no schema, was recovered before.
    survivor.catch_up(&old.into_recovered(BrokerId(1)).unwrap());
    let mut recovered = survivor.into_recovered(BrokerId(2)).unwrap();
    assert_eq!(add_schema(&mut recovered, "first"), 1);
    assert_eq!(add_schema(&mut recovered, "new"), 2 * GAP + 1);
}

#[test]
fn a_promotion_skips_the_ids_of_a_source_whose_registry_it_has_not_seen() {
    let mut image = super::mirrors::mirrored();
    image.feature_level = GAPS_LEVEL - 1;
    for state in [LinkState::Paused, super::mirrors::promoted()] {
        image.apply(&set_link(&image, state)).unwrap();
    }
    let mut without_mirror = image.clone();
    let delete = change_mirror(&image, MirrorChange::Delete);
    without_mirror.apply(&delete).unwrap();
    assert_eq!(without_mirror.schemas(), &Default::default());

    image.feature_level = GAPS_LEVEL;
    image.apply(&delete).unwrap();
    assert_eq!(add_schema(&mut image, "new"), FAILOVER_SCHEMA_ID_GAP + 1);
}
