//! Copies between two registries, without a host. The fingerprint of a test schema is its text.

use std::collections::BTreeMap;

use headwater_core::ids::Revision;
use headwater_core::names::NameFilter;
use headwater_core::schemas::{
    ChangeSchemas, Compatibility, Fingerprint, Owner, ReadSchemas, RegisterSchema, SchemaChange,
    SchemaContent, SchemaFormat, SchemaId, SchemaPage, SchemaReference, SchemaSource, Schemas,
    StoredSchema,
};

use super::catalog::Catalog;
use super::store::{Texts, try_all};
use super::{inventory, plan};

fn change(schemas: &mut Schemas, change: SchemaChange) {
    let changes = vec![change];
    let revision = Revision(schemas.revision().0 + 1);
    *schemas = schemas
        .with_changes(&ChangeSchemas { changes }, revision)
        .unwrap();
}

/// Registers a schema, which references the first version of the subject `referenced`.
fn register(schemas: &mut Schemas, subject: &str, text: &str, referenced: Option<&str>) {
    let mut fingerprint = [0; 32];
    fingerprint[..text.len()].copy_from_slice(text.as_bytes());
    let reference = referenced.map(|name| SchemaReference {
        name: name.to_owned(),
        subject: name.to_owned(),
        version: 1,
        id: schemas.subject(name).unwrap().versions[0].id,
    });
    let plan = schemas.plan_checks(subject);
    let registration = RegisterSchema {
        subject: subject.to_owned(),
        tenant: "default".to_owned(),
        content: SchemaContent {
            format: SchemaFormat::Avro,
            text: text.to_owned(),
            references: reference.into_iter().collect(),
            metadata: String::new(),
            fingerprint: Fingerprint(fingerprint),
        },
        checked_revision: plan.subject_revision,
        checked_level: plan.level,
        overrides_read_only: false,
        reserved_id: Some(SchemaId(schemas.last_id().0 + 1)),
    };
    change(schemas, SchemaChange::Register(registration));
}

fn purge(schemas: &mut Schemas, subject: &str) {
    for is_permanent in [false, true] {
        let subject = subject.to_owned();
        change(
            schemas,
            SchemaChange::Delete {
                subject,
                version: None,
                is_permanent,
            },
        );
    }
}

fn standby_of_primary() -> SchemaSource {
    SchemaSource {
        cluster: "primary".to_owned(),
        selection: NameFilter {
            include: vec!["*".to_owned()],
            exclude: Vec::new(),
        },
        topic_owners: BTreeMap::new(),
        is_released: false,
        other_clusters: Vec::new(),
    }
}

/// Returns the catalog, and its number of pages.
fn list(primary: &Schemas, may_read: &dyn Fn(&str) -> bool) -> (Catalog, usize) {
    let mut catalog = Catalog::default();
    let mut read = ReadSchemas::default();
    let mut entry_count = 0;
    let mut page_count = 0;
    loop {
        let page = primary.page(&read, Revision(0), may_read);
        let page = SchemaPage::decode(&page.encode()).unwrap();
        page_count += 1;
        match catalog.add(page, &read.after, &mut entry_count).unwrap() {
            Some(last) => read.after = last,
            None => return (catalog, page_count),
        }
    }
}

/// Runs the steps of the controller's job, and returns its problems.
fn copy_as(
    source: &SchemaSource,
    may_read: &dyn Fn(&str) -> bool,
    primary: &Schemas,
    standby: &mut Schemas,
) -> Vec<String> {
    let before = standby.clone();
    let (catalog, _) = list(primary, may_read);
    let schemas = (1..=primary.last_id().0).filter_map(|id| primary.schema(SchemaId(id)));
    let texts: Texts = schemas.map(|it| (it.id, StoredSchema::clone(it))).collect();
    let mut problems = Vec::new();
    let mut apply = |standby: &mut Schemas, changes| {
        let (accepted, failures) = try_all(standby, source, &catalog, changes, &texts);
        for change in accepted {
            *standby = standby.with_copied(source, &change, Revision(1)).unwrap();
        }
        problems.extend(failures.iter().map(ToString::to_string));
    };
    let additions = plan::additions(standby, source, &catalog);
    apply(standby, additions);
    let updates = plan::updates(&before, standby, source, &catalog);
    apply(standby, updates);
    if problems.is_empty() {
        assert_eq!(plan::additions(standby, source, &catalog), []);
        assert_eq!(plan::updates(standby, standby, source, &catalog), []);
    }
    problems
}

fn copy(primary: &Schemas, standby: &mut Schemas) -> Vec<String> {
    copy_as(&standby_of_primary(), &|_| true, primary, standby)
}

/// Returns the number, the id and the deletion mark of each version.
fn versions(schemas: &Schemas, subject: &str) -> Vec<(u32, u32, bool)> {
    let versions = schemas
        .subject(subject)
        .into_iter()
        .flat_map(|it| it.versions(true));
    versions
        .map(|it| (it.number, it.id.0, it.is_deleted))
        .collect()
}

const NONE: [&str; 0] = [];

#[test]
fn a_permanent_deletion_at_the_source_keeps_the_schemas_and_their_references() {
    let mut primary = Schemas::default();
    let mut standby = Schemas::default();
    register(&mut primary, "money", "cents", None);
    register(&mut primary, "orders", "order", Some("money"));
    assert_eq!(copy(&primary, &mut standby), NONE);

    purge(&mut primary, "orders");
    purge(&mut primary, "money");
    register(&mut primary, "money", "decimal", None);
    assert_eq!(copy(&primary, &mut standby), NONE);
    assert_eq!(versions(&standby, "money"), [(1, 3, false)]);
    assert_eq!(versions(&standby, "money~archive"), [(1, 1, true)]);
    assert_eq!(versions(&standby, "orders"), [(1, 2, true)]);
    let reference = &standby.schema(SchemaId(2)).unwrap().content.references[0];
    assert_eq!(
        (&*reference.subject, reference.version),
        ("money~archive", 1)
    );

    let mut third = Schemas::default();
    assert_eq!(copy(&standby, &mut third), NONE);
    assert_eq!(third.schema(SchemaId(2)), standby.schema(SchemaId(2)));
}

#[test]
fn a_conflict_holds_back_only_its_referrers_until_the_local_schema_is_deleted() {
    let mut primary = Schemas::default();
    let mut standby = Schemas::default();
    register(&mut standby, "test", "mine", None);
    register(&mut primary, "money", "cents", None);
    register(&mut primary, "orders", "order", Some("money"));
    register(&mut primary, "users", "user", None);
    let problems = copy(&primary, &mut standby);
    assert_eq!(problems.len(), 2, "{problems:?}");
    assert!(problems[0].starts_with("subject money: id 1 names another schema here"));
    assert!(problems[1].starts_with("subject orders: schema 2 references subject money"));
    assert_eq!(versions(&standby, "users"), [(1, 3, false)]);

    purge(&mut standby, "test");
    assert_eq!(copy(&primary, &mut standby), NONE);
    assert_eq!(standby.schema(SchemaId(1)), primary.schema(SchemaId(1)));
}

#[test]
fn a_subject_that_has_changed_after_a_partial_promotion_keeps_its_versions() {
    let mut primary = Schemas::default();
    register(&mut primary, "orders", "first", None);
    let mut standby = Schemas::default();
    assert_eq!(copy(&primary, &mut standby), NONE);
    let subject = Some("orders".to_owned());
    let level = Some(Compatibility::Full);
    change(
        &mut standby,
        SchemaChange::SetCompatibility {
            subject,
            tenant: String::new(),
            level,
        },
    );

    register(&mut primary, "orders", "second", None);
    let released = SchemaSource {
        is_released: true,
        ..standby_of_primary()
    };
    assert_eq!(copy_as(&released, &|_| true, &primary, &mut standby), NONE);
    assert_eq!(versions(&standby, "orders"), [(1, 1, false)]);
    assert_eq!(versions(&standby, "orders~archive"), [(1, 2, true)]);
    assert_eq!(standby.compatibility(Some("orders")), Compatibility::Full);
}

#[test]
fn after_a_promotion_the_source_deletes_only_the_subjects_of_mirrored_topics() {
    let subjects = ["promoted-value", "money", "mirrored-value"];
    let mut primary = Schemas::default();
    for subject in subjects {
        register(&mut primary, subject, subject, None);
    }
    let mut standby = Schemas::default();
    assert_eq!(copy(&primary, &mut standby), NONE);

    for subject in subjects {
        purge(&mut primary, subject);
    }
    register(&mut primary, "money", "reused number", None);
    register(&mut primary, "money", "free number", None);
    let released = SchemaSource {
        topic_owners: BTreeMap::from([
            ("promoted".to_owned(), Owner::Local),
            ("mirrored".to_owned(), Owner::Source),
        ]),
        is_released: true,
        ..standby_of_primary()
    };
    assert_eq!(copy_as(&released, &|_| true, &primary, &mut standby), NONE);
    assert_eq!(versions(&standby, "promoted-value"), [(1, 1, false)]);
    assert_eq!(versions(&standby, "money"), [(1, 2, false), (2, 5, false)]);
    assert_eq!(versions(&standby, "money~archive"), [(1, 4, true)]);
    assert_eq!(versions(&standby, "mirrored-value"), [(1, 3, true)]);
}

#[test]
fn only_a_mirror_of_all_topics_copies_the_global_level() {
    let mut primary = Schemas::default();
    let level = SchemaChange::SetCompatibility {
        subject: None,
        tenant: String::new(),
        level: Some(Compatibility::Full),
    };
    change(&mut primary, level);
    let mut of_orders = standby_of_primary();
    of_orders.selection.include = vec!["orders".to_owned()];
    let mut standby = Schemas::default();
    assert_eq!(copy_as(&of_orders, &|_| true, &primary, &mut standby), NONE);
    assert_eq!(standby.global_compatibility(), None);
    assert_eq!(copy(&primary, &mut standby), NONE);
    assert_eq!(standby.global_compatibility(), Some(Compatibility::Full));
}

#[test]
fn a_login_gets_its_subjects_with_their_references_and_hidden_ones_are_not_deleted() {
    let mut primary = Schemas::default();
    register(&mut primary, "money", "cents", None);
    register(&mut primary, "money", "decimal", None);
    register(&mut primary, "orders", "order", Some("money"));
    for subject in ["money", "unreferenced"] {
        let set_level = SchemaChange::SetCompatibility {
            subject: Some(subject.to_owned()),
            tenant: "default".to_owned(),
            level: Some(Compatibility::Full),
        };
        change(&mut primary, set_level);
    }
    let only_orders = |name: &str| name == "orders";
    let mut standby = Schemas::default();
    assert_eq!(
        copy_as(&standby_of_primary(), &only_orders, &primary, &mut standby),
        NONE
    );
    assert_eq!(standby.compatibility(Some("money")), Compatibility::Full);
    assert_eq!(standby.subject("unreferenced"), None);
    assert_eq!(versions(&standby, "money"), [(1, 1, false)]);
    assert_eq!(
        Vec::from_iter(list(&primary, &only_orders).0.hidden_ids),
        [SchemaId(2)]
    );
    let read = ReadSchemas {
        ids: vec![SchemaId(2)],
        ..ReadSchemas::default()
    };
    assert_eq!(primary.page(&read, Revision(0), &only_orders).schemas, []);

    assert_eq!(copy(&primary, &mut standby), NONE);
    assert_eq!(
        copy_as(&standby_of_primary(), &|_| false, &primary, &mut standby),
        NONE
    );
    assert_eq!(versions(&standby, "money"), [(1, 1, false), (2, 2, false)]);
}

#[test]
fn a_version_that_is_newer_than_the_listing_is_not_deleted() {
    let mut primary = Schemas::default();
    let mut standby = Schemas::default();
    register(&mut primary, "orders", "first", None);
    assert_eq!(copy(&primary, &mut standby), NONE);
    let before = standby.clone();
    let (catalog, _) = list(&primary, &|_| true);
    register(&mut primary, "orders", "second", None);
    assert_eq!(copy(&primary, &mut standby), NONE);
    assert_eq!(
        plan::updates(&before, &standby, &standby_of_primary(), &catalog),
        []
    );
}

#[test]
fn a_large_registry_is_listed_in_pages_and_an_unchanged_one_not_at_all() {
    let mut primary = Schemas::default();
    for number in 0..1_100 {
        register(&mut primary, &format!("{number:0500}"), "same", None);
    }
    let (catalog, page_count) = list(&primary, &|_| true);
    assert_eq!((catalog.subjects.len(), page_count), (1_100, 2));
    let read = ReadSchemas {
        known_stamp: primary.stamp(Revision(0)),
        ..ReadSchemas::default()
    };
    assert_eq!(primary.page(&read, Revision(0), &|_| true).subjects, []);

    let endless = SchemaPage {
        has_more: true,
        ..SchemaPage::default()
    };
    assert!(Catalog::default().add(endless, "", &mut 0).is_err());
}

#[test]
fn hidden_schemas_make_a_copy_of_all_topics_unknown() {
    let mut primary = Schemas::default();
    register(&mut primary, "secret-value", "secret", None);
    let (catalog, _) = list(&primary, &|_| false);
    let mut source = standby_of_primary();
    assert!(!inventory::list(&source, &catalog).is_copied());
    source.selection.include = vec!["orders".to_owned()];
    assert!(inventory::list(&source, &catalog).is_copied());
}
