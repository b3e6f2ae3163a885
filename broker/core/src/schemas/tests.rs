//! The rules of the registry. The fingerprint of a test schema is its text.

use super::limits::TOMBSTONES_MAX;
use super::*;

pub(crate) fn content(text: &str) -> SchemaContent {
    let mut fingerprint = [0; 32];
    for (byte, character) in fingerprint.iter_mut().zip(text.bytes()) {
        *byte = character;
    }
    SchemaContent {
        format: SchemaFormat::Avro,
        text: text.to_owned(),
        references: Vec::new(),
        metadata: String::new(),
        fingerprint: Fingerprint(fingerprint),
    }
}

/// Returns a registration that was checked on `schemas`, with their next id.
pub(crate) fn registration(schemas: &Schemas, subject: &str, text: &str) -> RegisterSchema {
    let plan = schemas.plan_checks(subject);
    let tenant = subject.split_once('.').map_or("default", |it| it.0);
    RegisterSchema {
        subject: subject.to_owned(),
        tenant: tenant.to_owned(),
        content: content(text),
        checked_revision: plan.subject_revision,
        checked_level: plan.level,
        overrides_read_only: false,
        reserved_id: schemas.next_id().ok(),
    }
}

fn apply(schemas: &mut Schemas, change: SchemaChange) -> Result<(), SchemaErrorKind> {
    let command = ChangeSchemas {
        changes: vec![change],
    };
    let revision = Revision(schemas.revision().0 + 1);
    *schemas = schemas
        .with_changes(&command, revision)
        .map_err(|it| it.kind)?;
    Ok(())
}

/// Returns the version's number and id.
fn register(schemas: &mut Schemas, subject: &str, text: &str) -> (u32, u32) {
    let change = SchemaChange::Register(registration(schemas, subject, text));
    apply(schemas, change).unwrap();
    let version = schemas
        .version_with(subject, content(text).fingerprint, false)
        .unwrap();
    (version.number, version.schema.id.0)
}

fn delete(
    schemas: &mut Schemas,
    subject: &str,
    version: Option<u32>,
    is_permanent: bool,
) -> Result<(), SchemaErrorKind> {
    let subject = subject.to_owned();
    apply(
        schemas,
        SchemaChange::Delete {
            subject,
            version,
            is_permanent,
        },
    )
}

fn purge(schemas: &mut Schemas, subject: &str) {
    delete(schemas, subject, None, false).unwrap();
    delete(schemas, subject, None, true).unwrap();
}

fn set_mode(schemas: &mut Schemas, subject: Option<&str>, mode: Mode) {
    let change = SchemaChange::SetMode {
        subject: subject.map(str::to_owned),
        tenant: "default".to_owned(),
        mode: Some(mode),
    };
    apply(schemas, change).unwrap();
}

fn set_level(schemas: &mut Schemas, subject: Option<&str>, level: Compatibility) {
    let change = SchemaChange::SetCompatibility {
        subject: subject.map(str::to_owned),
        tenant: "default".to_owned(),
        level: Some(level),
    };
    apply(schemas, change).unwrap();
}

fn imported(subject: &str, number: u32, id: u32, text: &str) -> ImportVersion {
    ImportVersion {
        subject: subject.to_owned(),
        tenant: "default".to_owned(),
        number,
        is_deleted: false,
        schema: StoredSchema {
            id: SchemaId(id),
            guid: content(text).fingerprint.guid(),
            content: content(text),
        },
        reuses_deleted_id: false,
    }
}

fn import(schemas: &mut Schemas, version: ImportVersion) -> Result<(), SchemaErrorKind> {
    apply(schemas, SchemaChange::Import(version))
}

/// Returns a registration of `orders` that references version 1 of `money`, with the id 1.
fn referrer(schemas: &Schemas) -> SchemaChange {
    let mut register = registration(schemas, "orders", "order");
    register.content.references = vec![SchemaReference {
        name: "Money".to_owned(),
        subject: "money".to_owned(),
        version: 1,
        id: SchemaId(1),
    }];
    SchemaChange::Register(register)
}

#[test]
fn a_schema_has_one_id_in_all_subjects_of_a_tenant() {
    let mut schemas = Schemas::default();
    assert_eq!(register(&mut schemas, "a", "first"), (1, 1));
    assert_eq!(register(&mut schemas, "a", "second"), (2, 2));
    assert_eq!(register(&mut schemas, "b", "second"), (1, 2));
    let before = schemas.clone();
    assert_eq!(register(&mut schemas, "a", "first"), (1, 1));
    assert_eq!(schemas, before);
    assert_eq!(register(&mut schemas, "shop.a", "first"), (1, 3));
    assert_eq!(register(&mut schemas, "shop.b", "first"), (1, 3));
}

#[test]
fn the_nearest_reference_decides_a_name_in_any_order() {
    let reference = |name: &str, version, id| SchemaReference {
        name: name.to_owned(),
        subject: name.to_owned(),
        version,
        id: SchemaId(id),
    };
    let mut schemas = Schemas::default();
    register(&mut schemas, "money", "old money");
    register(&mut schemas, "money", "new money");
    for (name, version) in [("line", 1), ("tax", 2)] {
        let mut register = registration(&schemas, name, name);
        register.content.references = vec![reference("money", version, version)];
        apply(&mut schemas, SchemaChange::Register(register)).unwrap();
    }
    let cases = [
        (
            [reference("line", 1, 3), reference("money", 2, 2)],
            vec![2, 3],
        ),
        (
            [reference("tax", 1, 4), reference("money", 1, 1)],
            vec![1, 4],
        ),
        (
            [reference("line", 1, 3), reference("tax", 1, 4)],
            vec![2, 3, 4],
        ),
    ];
    for (mut references, expected) in cases {
        for _ in 0..2 {
            let imports = schemas.imports(&references).unwrap();
            assert_eq!(
                Vec::from_iter(imports.iter().map(|it| it.schema.id.0)),
                expected
            );
            references.reverse();
        }
    }
}

#[test]
fn a_registration_fails_if_its_check_is_outdated() {
    let changes: [fn(&mut Schemas); 4] = [
        |it| assert_eq!(register(it, "a", "other"), (2, 2)),
        |it| delete(it, "a", Some(1), false).unwrap(),
        |it| set_level(it, Some("a"), Compatibility::Full),
        |it| set_level(it, None, Compatibility::Full),
    ];
    for change in changes {
        let mut schemas = Schemas::default();
        register(&mut schemas, "a", "first");
        let late = SchemaChange::Register(registration(&schemas, "a", "late"));
        change(&mut schemas);
        assert_eq!(apply(&mut schemas, late), Err(SchemaErrorKind::Outdated));
    }
}

#[test]
fn the_level_selects_the_live_versions_to_check() {
    let mut schemas = Schemas::default();
    for text in ["1", "2", "3", "4"] {
        register(&mut schemas, "a", text);
    }
    delete(&mut schemas, "a", Some(4), false).unwrap();
    let expected: [(Compatibility, &[u32]); 3] = [
        (Compatibility::None, &[]),
        (Compatibility::Full, &[3]),
        (Compatibility::ForwardTransitive, &[3, 2, 1]),
    ];
    for (level, numbers) in expected {
        set_level(&mut schemas, Some("a"), level);
        let versions = schemas.plan_checks("a").versions;
        assert_eq!(
            versions.iter().map(|it| it.number).collect::<Vec<_>>(),
            numbers
        );
    }
}

#[test]
fn a_soft_deleted_schema_still_decodes_and_can_return_as_a_new_version() {
    let mut schemas = Schemas::default();
    register(&mut schemas, "a", "first");
    assert_eq!(
        delete(&mut schemas, "a", None, true),
        Err(SchemaErrorKind::SubjectNotSoftDeleted)
    );
    delete(&mut schemas, "a", None, false).unwrap();
    assert_eq!(
        delete(&mut schemas, "a", Some(1), false),
        Err(SchemaErrorKind::VersionSoftDeleted)
    );
    let key = SchemaKey::Id(SchemaId(1));
    assert!(schemas.schema(SchemaId(1)).is_some() && !schemas.is_live_in(key, "a"));
    assert_eq!(register(&mut schemas, "a", "first"), (2, 1));
    assert!(schemas.is_live_in(key, "a") && !schemas.is_live_in(key, "b"));
}

#[test]
fn a_deleted_id_returns_only_with_its_own_schema() {
    let mut schemas = Schemas::default();
    register(&mut schemas, "a", "first");
    purge(&mut schemas, "a");
    assert_eq!(
        (schemas.schema(SchemaId(1)), schemas.used_bytes()),
        (None, 0)
    );
    assert_eq!(register(&mut schemas, "a", "second"), (1, 2));
    let mut importing = schemas.clone();
    assert_eq!(register(&mut schemas, "a", "first"), (2, 1));

    set_mode(&mut importing, None, Mode::Import);
    let other = imported("b", 1, 1, "other");
    assert_eq!(
        import(&mut importing, other.clone()),
        Err(SchemaErrorKind::Conflict)
    );
    let forced = ImportVersion {
        reuses_deleted_id: true,
        ..other
    };
    assert_eq!(import(&mut importing, forced), Ok(()));
}

#[test]
fn an_id_whose_tombstone_was_dropped_cannot_be_imported() {
    let mut schemas = Schemas::default();
    for id in 1..=TOMBSTONES_MAX as u32 {
        let schema = imported("a", 1, id, &id.to_string()).schema;
        schemas.put_schema(schema.id, Some(schema.tombstone()));
    }
    schemas.skip_ids(TOMBSTONES_MAX as u32);
    register(&mut schemas, "a", "last");
    purge(&mut schemas, "a");
    assert_eq!(schemas.by_id.len(), TOMBSTONES_MAX);
    set_mode(&mut schemas, None, Mode::Import);
    assert_eq!(
        import(&mut schemas, imported("a", 1, 1, "other")),
        Err(SchemaErrorKind::Conflict)
    );
}

#[test]
fn a_referenced_version_outlives_its_referrers() {
    let mut schemas = Schemas::default();
    register(&mut schemas, "money", "money");
    let change = referrer(&schemas);
    apply(&mut schemas, change).unwrap();
    assert!(schemas.is_readable(SchemaId(1), |it| it == "orders"));
    assert!(!schemas.is_readable(SchemaId(2), |it| it == "money"));
    assert_eq!(
        delete(&mut schemas, "money", None, false),
        Err(SchemaErrorKind::Referenced)
    );
    delete(&mut schemas, "orders", None, false).unwrap();
    delete(&mut schemas, "money", None, false).unwrap();
    assert_eq!(
        delete(&mut schemas, "money", None, true),
        Err(SchemaErrorKind::Referenced)
    );
    delete(&mut schemas, "orders", None, true).unwrap();
    delete(&mut schemas, "money", None, true).unwrap();
}

#[test]
fn a_reference_to_a_version_that_was_replaced_meanwhile_is_rejected() {
    let mut schemas = Schemas::default();
    register(&mut schemas, "money", "money");
    let late = referrer(&schemas);
    purge(&mut schemas, "money");
    assert_eq!(register(&mut schemas, "money", "other"), (1, 2));
    assert_eq!(
        apply(&mut schemas, late),
        Err(SchemaErrorKind::InvalidSchema)
    );
}

#[test]
fn an_import_keeps_its_numbers_and_stops_at_a_conflict() {
    let mut schemas = Schemas::default();
    let version = imported("a", 3, 70, "first");
    assert_eq!(
        import(&mut schemas, version.clone()),
        Err(SchemaErrorKind::NotPermitted)
    );
    set_mode(&mut schemas, None, Mode::Import);
    import(&mut schemas, version.clone()).unwrap();
    let before = schemas.clone();
    import(&mut schemas, version).unwrap();
    assert_eq!(schemas, before);

    let mut same_guid = imported("b", 1, 71, "other");
    same_guid.schema.guid = content("first").fingerprint.guid();
    for conflict in [
        imported("b", 1, 70, "other"),
        imported("a", 3, 71, "other"),
        same_guid,
    ] {
        assert_eq!(
            import(&mut schemas, conflict),
            Err(SchemaErrorKind::Conflict)
        );
    }
    let new = SchemaChange::Register(registration(&schemas, "a", "second"));
    assert_eq!(apply(&mut schemas, new), Err(SchemaErrorKind::NotPermitted));
    set_mode(&mut schemas, None, Mode::ReadWrite);
    assert_eq!(register(&mut schemas, "a", "second"), (4, 71));
}

#[test]
fn only_the_owner_registers_in_a_read_only_subject() {
    let mut schemas = Schemas::default();
    set_mode(&mut schemas, Some("a"), Mode::ReadOnly);
    assert!(schemas.check_registrable("a", false).is_err());
    assert!(schemas.check_registrable("a", true).is_ok());
    for global in [Mode::ReadOnly, Mode::ReadOnlyOverride, Mode::Import] {
        set_mode(&mut schemas, None, global);
        assert!(schemas.check_registrable("a", true).is_err());
    }
}

#[test]
fn a_tenant_at_its_limit_leaves_space_for_another() {
    let mut schemas = Schemas::default();
    let mut fill = |tenant: &str| {
        let results = (0..20).map(|number| {
            let text = format!("{tenant}{number:02}{}", " ".repeat(1_000_000));
            let register = registration(&schemas, &format!("{tenant}.a"), &text);
            apply(&mut schemas, SchemaChange::Register(register))
        });
        results
            .take_while(|it| *it != Err(SchemaErrorKind::LimitExceeded))
            .count()
    };
    assert_eq!((fill("shop"), fill("bank")), (16, 4));
    purge(&mut schemas, "shop.a");
    assert!(schemas.used_bytes() < 5_000_000);
}

#[test]
fn reserved_ids_are_not_assigned_but_can_be_imported() {
    let mut schemas = Schemas::default();
    let reserve = |id| SchemaChange::ReserveIds {
        last_id: SchemaId(id),
    };
    apply(&mut schemas, reserve(50)).unwrap();
    let reserved = schemas.clone();
    for id in [50, 7] {
        apply(&mut schemas, reserve(id)).unwrap();
        assert_eq!(schemas, reserved);
    }
    set_mode(&mut schemas, Some("old"), Mode::Import);
    import(&mut schemas, imported("old", 1, 7, "old")).unwrap();
    assert_eq!(register(&mut schemas, "new", "new"), (1, 51));
}

#[test]
fn a_reserved_id_that_an_import_has_taken_is_not_assigned() {
    let mut schemas = Schemas::default();
    let mut pending = registration(&schemas, "new", "new");
    apply(&mut schemas, SchemaChange::ReserveNextId).unwrap();
    set_mode(&mut schemas, Some("old"), Mode::Import);
    import(&mut schemas, imported("old", 1, 1, "old")).unwrap();
    for reserved_id in [Some(SchemaId(1)), None] {
        pending.reserved_id = reserved_id;
        let result = apply(&mut schemas, SchemaChange::Register(pending.clone()));
        assert_eq!(result, Err(SchemaErrorKind::Outdated));
    }
}
