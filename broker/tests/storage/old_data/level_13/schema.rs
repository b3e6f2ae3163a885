//! The schema that the fixture's restore and its mirror carry to another cluster.

use headwater_core::metadata::Image;
use headwater_core::schemas::SchemaId;
use headwater_proto::v1;
use headwater_proto::v1::schema_service_client::SchemaServiceClient;

use crate::Harness;

pub(super) const SUBJECT: &str = "t-value";
const TEXT: &str = r#"{"type":"record","name":"Sale","fields":[]}"#;

pub(super) async fn register(harness: &Harness) {
    let request = message!(RegisterSchemaRequest {
        subject: SUBJECT,
        definition: message!(SchemaDefinition {
            format: v1::SchemaFormat::Avro,
            text: TEXT
        })
    });
    let mut client = SchemaServiceClient::new(harness.channel.clone());
    client.register_schema(request).await.unwrap();
}

#[track_caller]
pub(super) fn assert_registered(image: &Image) {
    let schemas = image.schemas();
    let schema = schemas.schema(SchemaId(1));
    assert_eq!(schema.map(|it| &*it.content.text), Some(TEXT));
    assert!(schemas.subjects_with(SchemaId(1), false).eq([SUBJECT]));
}
