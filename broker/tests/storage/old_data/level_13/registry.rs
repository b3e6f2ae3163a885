//! Writes and verifies `registry`, the fixture's broker with schemas from feature level 14 on. It has
//! all three formats, a reference, a soft-deleted version, a tombstone, an imported id, reserved
//! ids, every setting of the registry, and a validated topic.

use std::path::Path;

use headwater_api_tests::registry::{LISTEN, avro};
use headwater_broker::runtime::auth::Principal;
use headwater_core::schemas::SchemaId;
use headwater_proto::v1;
use prost_types::FieldMask;
use serde_json::{Value, json};

use super::{copy, copy_of};
use crate::{Harness, record};

const SETTINGS: [(&str, &str); 3] = [
    ("node_name", "broker-1"),
    ("topics.retention_time", "forever"),
    LISTEN,
];
const BROKER_DIR: &str = "registry";
const IMPORTED_ID: u32 = 500;
const LAST_RESERVED_ID: u32 = 900;

/// The subjects and their schemas, in the order of their ids.
fn schemas() -> [(&'static str, Value); 5] {
    let money = r#"syntax = "proto3"; message Money { int64 cents = 1; }"#;
    let order = r#"syntax = "proto3"; import "money.proto"; message Order { Money price = 1; }"#;
    let references = json!([{"name": "money.proto", "subject": "money.proto", "version": 1}]);
    let metadata = json!({"properties": {"owner": "shop"}});
    [
        ("t-value", avro(&["a"])),
        (
            "money.proto",
            json!({"schemaType": "PROTOBUF", "schema": money}),
        ),
        (
            "orders-value",
            json!({"schemaType": "PROTOBUF", "schema": order, "references": references}),
        ),
        (
            "hidden",
            json!({"schemaType": "JSON", "schema": r#"{"type": "string"}"#, "metadata": metadata}),
        ),
        ("gone", avro(&["gone"])),
    ]
}

pub(super) async fn write(root: &Path) {
    let mut harness = Harness::start_with(&SETTINGS).await;
    let mut registry = harness.registry().await;
    for (subject, schema) in schemas() {
        registry.register(subject, &schema).await;
    }
    for path in [
        "/subjects/hidden",
        "/subjects/gone",
        "/subjects/gone?permanent=true",
    ] {
        assert_eq!(registry.delete(path).await.json(), json!([1]));
    }
    let level = json!({"compatibility": "FULL", "normalize": false});
    assert_eq!(registry.put("/config/t-value", &level).await.json(), level);

    let global = json!({"compatibility": "FORWARD", "normalize": true});
    registry.put("/config", &global).await.json();
    registry
        .put("/mode/imported", &json!({"mode": "IMPORT"}))
        .await
        .json();
    let mut imported = avro(&["imported"]);
    imported["id"] = json!(IMPORTED_ID);
    assert_eq!(registry.register("imported", &imported).await, IMPORTED_ID);
    let broker = harness.broker.facade();
    broker
        .reserve_schema_ids(&Principal::local(), SchemaId(LAST_RESERVED_ID))
        .await
        .unwrap();
    let read_only = json!({"mode": "READONLY"});
    assert_eq!(registry.put("/mode", &read_only).await.json(), read_only);

    harness.create("t", 1).await;
    let settings = ["key_validation", "value_validation", "validation_action"];
    let validate = message!(UpdateTopicRequest {
        topic: message!(Topic { name: "t" }),
        update_mask: FieldMask {
            paths: settings.map(|it| format!("config.{it}")).into()
        },
        extended_config: message!(ExtendedTopicConfig {
            key_validation: v1::SchemaValidation::Id as i32,
            value_validation: v1::SchemaValidation::Id as i32,
            validation_action: v1::ValidationAction::Reject as i32
        })
    });
    harness.topics.update_topic(validate).await.unwrap();
    drop(registry);
    harness.broker.stop().await.unwrap();
    copy(harness.dir.path(), &root.join(BROKER_DIR));
}

pub(super) async fn verify(root: &Path) {
    let mut harness = Harness::start_on(copy_of(&root.join(BROKER_DIR)), &SETTINGS).await;
    let mut registry = harness.registry().await;
    let subjects = registry.get("/subjects?deleted=true").await.json();
    assert_eq!(
        subjects,
        json!([
            "hidden",
            "imported",
            "money.proto",
            "orders-value",
            "t-value"
        ])
    );
    assert_eq!(registry.get("/schemas/ids/5").await.error(), (404, 40403));
    let config = registry.get("/config/t-value").await.json();
    assert_eq!(config["compatibilityLevel"], "FULL");
    assert_eq!(config["normalize"], false);
    let global = json!({"compatibilityLevel": "FORWARD", "normalize": true});
    assert_eq!(registry.get("/config").await.json(), global);
    assert_eq!(
        registry.get("/mode/imported").await.json()["mode"],
        "IMPORT"
    );
    let imported = registry.get("/subjects/imported/versions/1").await.json();
    assert_eq!(imported["id"], IMPORTED_ID);
    assert_eq!(registry.get("/mode").await.json()["mode"], "READONLY");
    let writable = json!({"mode": "READWRITE"});
    assert_eq!(registry.put("/mode", &writable).await.json(), writable);
    // A schema keeps its id only if this version computes the stored fingerprint.
    for (id, (subject, schema)) in (1..).zip(schemas()) {
        assert_eq!(registry.register(subject, &schema).await, id, "{subject}");
    }
    let new_id = registry.register("new", &avro(&["new"])).await;
    assert_eq!(new_id, LAST_RESERVED_ID + 1);

    harness.produce("t", 0, &["\0\0\0\0\x01a"]).await;
    let unframed = message!(ProduceRequest {
        topic: "t",
        partition: 0,
        records: [record("a")]
    });
    let status = harness.producer.produce(unframed).await.unwrap_err();
    assert!(status.message().contains("t-value"), "{status}");
}
