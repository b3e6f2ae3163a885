//! Golden tests for the encoding of the schema registry.

use super::*;
use crate::metadata::wire::Outcome;
use crate::metadata::{Applied, GAPS_LEVEL};
use crate::schemas::tests::{content, registration};
use crate::schemas::{
    ChangeSchemas, Compatibility, ImportVersion, Mode, RegisterSchema, SchemaChange, SchemaContent,
    SchemaFormat, SchemaId, SchemaReference, Schemas, StoredSchema,
};

fn changes() -> Vec<SchemaChange> {
    let tenant = || "shop".to_owned();
    let subject = || Some("shop.orders-value".to_owned());
    let order = SchemaContent {
        format: SchemaFormat::Protobuf,
        references: vec![SchemaReference {
            name: "money.proto".to_owned(),
            subject: "shop.money".to_owned(),
            version: 1,
            // The image is that of a restored cluster, which has skipped ids.
            id: SchemaId(100_001),
        }],
        metadata: r#"{"properties":{"owner":"shop"}}"#.to_owned(),
        ..content("order")
    };
    vec![
        SchemaChange::ReserveNextId,
        SchemaChange::Register(RegisterSchema {
            reserved_id: Some(SchemaId(100_001)),
            ..registration(&Schemas::default(), "shop.money", "money")
        }),
        SchemaChange::ReserveIds {
            last_id: SchemaId(200_007),
        },
        SchemaChange::SetCompatibility {
            subject: subject(),
            tenant: tenant(),
            level: Some(Compatibility::Full),
        },
        SchemaChange::SetMode {
            subject: subject(),
            tenant: tenant(),
            mode: Some(Mode::Import),
        },
        SchemaChange::SetNormalize {
            subject: subject(),
            tenant: tenant(),
            normalize: Some(true),
        },
        SchemaChange::SetNormalize {
            subject: None,
            tenant: String::new(),
            normalize: Some(true),
        },
        SchemaChange::Import(ImportVersion {
            subject: "shop.orders-value".to_owned(),
            tenant: tenant(),
            number: 2,
            is_deleted: true,
            schema: StoredSchema {
                id: SchemaId(7),
                guid: Uuid::from_u128(7),
                content: order,
            },
            reuses_deleted_id: true,
        }),
        SchemaChange::SetCompatibility {
            subject: None,
            tenant: String::new(),
            level: Some(Compatibility::None),
        },
        SchemaChange::SetMode {
            subject: None,
            tenant: String::new(),
            mode: Some(Mode::ReadOnly),
        },
        SchemaChange::Delete {
            subject: "shop.orders-value".to_owned(),
            version: Some(2),
            is_permanent: true,
        },
        // Rejected, because the mode is READONLY.
        SchemaChange::Register(RegisterSchema {
            checked_revision: Revision(5),
            overrides_read_only: true,
            ..registration(&Schemas::default(), "shop.money", "other")
        }),
    ]
}

#[test]
fn the_schema_registry_keeps_its_bytes() {
    let command = |change| {
        Command::ChangeSchemas(ChangeSchemas {
            changes: vec![change],
        })
    };
    let commands: Vec<Command> = changes().into_iter().map(command).collect();
    check(
        "metadata.Command-schemas",
        &commands,
        encode_command,
        |bytes| decode_command(bytes).unwrap(),
    );

    let mut image = decode_image(&encode_image(&image())).unwrap();
    image.feature_level = GAPS_LEVEL;
    let outcome = |before: &Image, after: &Image, result| {
        let bytes = Outcome::encode(before, after, &result);
        let mut decoded = Outcome::decode(&bytes).unwrap();
        assert_eq!(decoded.result, result);
        assert_eq!(
            decoded.apply(before).unwrap().as_ref().unwrap_or(before),
            after
        );
        assert_eq!(&decode_image(&encode_image(after)).unwrap(), after);
        bytes
    };
    let mut outcomes = Vec::new();
    for (index, command) in commands.iter().enumerate() {
        let before = image.clone();
        let result = image.apply(command);
        assert_eq!(
            result.is_ok(),
            index + 1 < commands.len(),
            "{command:?}: {result:?}"
        );
        outcomes.push(outcome(&before, &image, result));
    }
    let mut without_tombstone = image.clone();
    without_tombstone.schemas.put_schema(SchemaId(7), None);
    without_tombstone.schemas.state.forgotten_id = SchemaId(7);
    without_tombstone.update_derived(&image);
    outcomes.push(outcome(
        &image,
        &without_tombstone,
        Ok(Applied::SchemasChanged),
    ));
    check(
        "metadata.Outcome-schemas",
        &outcomes,
        Vec::clone,
        <[u8]>::to_vec,
    );
}
