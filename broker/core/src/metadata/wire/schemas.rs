//! The persisted form of the schema registry and its command.

use headwater_conversions::{message, oneof, values};
use uuid::Uuid;

use super::{Proto, WireError, malformed};
use crate::pb::metadata as pb;
use crate::pb::metadata::schema_change::Change;
use crate::schemas::{
    ChangeSchemas, Compatibility, Fingerprint, ImportVersion, Mode, RegisterSchema, RegistryState,
    SchemaChange, SchemaContent, SchemaFormat, SchemaId, SchemaReference, Schemas, StoredSchema,
    Subject, SubjectVersion,
};

values! {
    SchemaId => u32: |id| id.0,
        |number| Some(SchemaId(number)).filter(|it| *it <= SchemaId::MAX).ok_or_else(|| malformed("schema id", number));
    Uuid => Vec<u8>: |guid| (*guid).into(), |bytes| Uuid::from_slice(&bytes).map_err(|_| malformed("GUID", bytes));
    Fingerprint => Vec<u8>: |fingerprint| fingerprint.0.into(),
        |bytes| bytes.try_into().map(Fingerprint).map_err(|bytes: Vec<u8>| malformed("fingerprint", bytes));
    SchemaFormat => i32: |format| *format as i32,
        |number| SchemaFormat::from_number(number).ok_or_else(|| malformed("schema format", number));
    Compatibility => i32: |level| *level as i32,
        |number| Compatibility::from_number(number).ok_or_else(|| malformed("compatibility level", number));
    Mode => i32: |mode| *mode as i32, |number| Mode::from_number(number).ok_or_else(|| malformed("mode", number));
    SchemaChange => pb::SchemaChange: |change| pb::SchemaChange { change: Some(change.to_proto()) },
        |message| Proto::from_proto(message.change.ok_or_else(|| malformed("schema change", "unknown"))?);
}

message!(RegistryState => RegistryState {
    revision => revision,
    last_id => last_id,
    forgotten_id => forgotten_id,
    compatibility => compatibility,
    mode => mode,
    normalize => normalize,
}, absent: Ok(Default::default()));

message!(SchemaReference => SchemaReference { name => name, subject => subject, version => version, id => id });

message!(SchemaContent => SchemaContent {
    format => format,
    text => text,
    references => references,
    metadata => metadata,
    fingerprint => fingerprint,
});

message!(StoredSchema => Schema { id => id, guid => guid, content => content });

message!(SubjectVersion => SubjectVersion { number => number, id => id, is_deleted => deleted });

message!(Subject => Subject {
    name => name,
    tenant => tenant,
    versions => versions,
    compatibility => compatibility,
    mode => mode,
    normalize => normalize,
    revision => revision,
    version_bytes => version_bytes,
    copied_from => copied_from,
});

message!(ChangeSchemas => ChangeSchemas { changes => changes });

oneof!(SchemaChange => Change {
    Register(register) => Register(register),
    Import(import) => Import(import),
    Delete { subject, version, is_permanent: permanent } => Delete(pb::DeleteVersions { subject, version, permanent }),
    SetCompatibility { subject, tenant, level } => SetCompatibility(pb::SetCompatibility { subject, tenant, level }),
    SetMode { subject, tenant, mode } => SetMode(pb::SetRegistryMode { subject, tenant, mode }),
    SetNormalize { subject, tenant, normalize } => SetNormalize(pb::SetNormalize { subject, tenant, normalize }),
    ReserveIds { last_id } => ReserveIds(pb::ReserveSchemaIds { last_id }),
    ReserveNextId => ReserveNextId(pb::ReserveNextSchemaId {}),
});

message!(RegisterSchema => RegisterSchema {
    subject => subject,
    tenant => tenant,
    content => content,
    checked_revision => checked_revision,
    checked_level => checked_level,
    overrides_read_only => overrides_read_only,
    reserved_id => reserved_id,
});

message!(ImportVersion => ImportVersion {
    subject => subject,
    tenant => tenant,
    number => number,
    is_deleted => deleted,
    schema => schema,
    reuses_deleted_id => reuses_deleted_id,
});

/// Adds or replaces schemas and subjects. A subject without versions and settings is removed.
pub(super) fn merge_schemas(
    registry: &mut Schemas,
    schemas: Vec<pb::Schema>,
    subjects: Vec<pb::Subject>,
) -> Result<(), WireError> {
    for message in schemas {
        let schema = StoredSchema::from_proto(message)?;
        if schema.id > registry.last_id() {
            return Err(malformed("schema id above the last one", schema.id));
        }
        registry.put_schema(schema.id, Some(schema));
    }
    for message in subjects {
        let subject = Subject::from_proto(message)?;
        let is_ordered = subject.versions.is_sorted_by(|a, b| a.number < b.number);
        if !is_ordered || registry.size_of_versions(&subject) != Some(subject.version_bytes) {
            return Err(malformed("subject with invalid versions", subject.name));
        }
        registry.put_subject(subject);
    }
    Ok(())
}
