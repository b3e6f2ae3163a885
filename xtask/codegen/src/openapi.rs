//! Describes the unary calls of the public API, as the broker serves them in JSON (ADR 50).

use std::collections::BTreeMap;
use std::path::Path;

use anyhow::{Context as _, Result};
use protox::prost_reflect::{
    DescriptorPool, EnumDescriptor, FieldDescriptor, FileDescriptor, Kind, MessageDescriptor,
    MethodDescriptor,
};
use serde_json::{Map, Value, json};

/// The path of the generated file, relative to the repository root.
pub(crate) const OUTPUT: &str = "proto/openapi.json";

const RECORD: &str = "headwater.v1.Record";
const HEADER: &str = "headwater.v1.Header";
const FIELD_MASK: &str = "google.protobuf.FieldMask";

pub(crate) fn generate(repository: &Path) -> Result<String> {
    let root = repository.join("proto");
    let sources = crate::find_proto_files(&root.join("headwater/v1"))?;
    let files = protox::compile(sources, [&root]).context("parsing .proto files")?;
    let pool = DescriptorPool::from_file_descriptor_set(files)?;

    let mut schemas = Schemas::default();
    let mut paths = Map::new();
    let mut tags = Vec::new();
    for service in pool.services() {
        let description = comment(&service.parent_file(), service.path());
        tags.push(json!({"name": service.name(), "description": description}));
        let is_unary =
            |it: &MethodDescriptor| !it.is_client_streaming() && !it.is_server_streaming();
        for method in service.methods().filter(is_unary) {
            let path = format!("/{}/{}", service.full_name(), method.name());
            paths.insert(path, json!({"post": operation(&method, &mut schemas)}));
        }
    }
    schemas.0.insert("CallError".to_owned(), call_error());
    let document = json!({
        "openapi": "3.0.3",
        "info": {
            "title": "Headwater",
            "version": "v1",
            "description": "The unary calls of Headwater's gRPC API, as JSON in the Connect protocol. \
                            Generated from the .proto files by `cargo xtask codegen`.",
        },
        "servers": [{"url": "http://localhost:7650"}],
        // The empty entry allows calls without an `Authorization` header: with a client
        // certificate, or to a cluster without authentication.
        "security": [{}, {"password": []}, {"token": []}],
        "tags": tags,
        "paths": paths,
        "components": {
            "schemas": schemas.0,
            "securitySchemes": {
                "password": {"type": "http", "scheme": "basic"},
                "token": {"type": "http", "scheme": "bearer"},
            },
        },
    });
    Ok(serde_json::to_string_pretty(&document)? + "\n")
}

fn operation(method: &MethodDescriptor, schemas: &mut Schemas) -> Value {
    let content = |schema: Value| json!({"application/json": {"schema": schema}});
    let mut operation = json!({
        "operationId": method.name(),
        "tags": [method.parent_service().name()],
        "description": comment(&method.parent_file(), method.path()),
        "requestBody": {"required": true, "content": content(schemas.message(&method.input()))},
        "responses": {
            "200": {
                "description": "The call has succeeded.",
                "content": content(schemas.message(&method.output())),
            },
            "default": {
                "description": "The call has failed.",
                "content": content(reference("CallError")),
            },
        },
    });
    if has_records(&method.input()) || has_records(&method.output()) {
        operation["parameters"] = json!([{
            "name": "format",
            "in": "query",
            "description": "The form of the records' keys, values and headers. The default is base64. \
                            With `json`, a value is any JSON, and the others are text.",
            "schema": {"type": "string", "enum": ["text", "json"]},
        }]);
    }
    operation
}

/// Whether the message is a record or contains one. The recursion ends because no message of the
/// API contains itself.
fn has_records(message: &MessageDescriptor) -> bool {
    let contains_them = |field: FieldDescriptor| field.kind().as_message().is_some_and(has_records);
    message.full_name() == RECORD || message.fields().any(contains_them)
}

/// The messages and enums that the calls use, by name.
#[derive(Default)]
struct Schemas(BTreeMap<String, Value>);

impl Schemas {
    /// Adds schemas for the message and for all types that it contains. Returns a `$ref` to the
    /// message's schema.
    fn message(&mut self, message: &MessageDescriptor) -> Value {
        let name = schema_name(message.full_name());
        if !self.0.contains_key(&name) {
            let property = |it: FieldDescriptor| (it.json_name().to_owned(), self.field(&it));
            let mut properties: Map<String, Value> = message.fields().map(property).collect();
            add_record_forms(message, &mut properties);
            let schema = json!({
                "type": "object",
                "description": comment(&message.parent_file(), message.path()),
                "properties": properties,
            });
            self.0.insert(name.clone(), schema);
        }
        reference(&name)
    }

    fn enumeration(&mut self, enumeration: &EnumDescriptor) -> Value {
        let file = enumeration.parent_file();
        let mut description = comment(&file, enumeration.path()) + "\n";
        let mut names = Vec::new();
        for value in enumeration.values() {
            description += &format!("\n- `{}`: {}", value.name(), comment(&file, value.path()));
            names.push(value.name().to_owned());
        }
        let name = schema_name(enumeration.full_name());
        let schema = json!({"type": "string", "description": description, "enum": names});
        self.0.insert(name.clone(), schema);
        reference(&name)
    }

    fn field(&mut self, field: &FieldDescriptor) -> Value {
        let mut schema = match field.kind() {
            Kind::Message(entry) if field.is_map() => {
                let values = self.kind(&entry.map_entry_value_field().kind());
                json!({"type": "object", "additionalProperties": values})
            }
            kind if field.is_list() => json!({"type": "array", "items": self.kind(&kind)}),
            kind => self.kind(&kind),
        };
        // OpenAPI 3.0 ignores a `description` next to a `$ref`. So wrap the reference in `allOf`.
        if schema.get("$ref").is_some() {
            schema = json!({"allOf": [schema]});
        }
        schema["description"] = comment(&field.parent_file(), field.path()).into();
        schema
    }

    /// Returns the schema of a field's type. It follows protobuf's JSON mapping, in which 64-bit
    /// numbers are strings.
    fn kind(&mut self, kind: &Kind) -> Value {
        match kind {
            Kind::Message(it) if it.full_name() == FIELD_MASK => json!({"type": "string"}),
            Kind::Message(it) => self.message(it),
            Kind::Enum(it) => self.enumeration(it),
            Kind::Bool => json!({"type": "boolean"}),
            Kind::String => json!({"type": "string"}),
            Kind::Bytes => json!({"type": "string", "format": "byte"}),
            Kind::Float | Kind::Double => json!({"type": "number"}),
            Kind::Int32 | Kind::Sint32 | Kind::Sfixed32 => {
                json!({"type": "integer", "format": "int32"})
            }
            Kind::Uint32 | Kind::Fixed32 => json!({"type": "integer", "format": "int64"}),
            Kind::Int64 | Kind::Sint64 | Kind::Sfixed64 | Kind::Uint64 | Kind::Fixed64 => {
                json!({"type": "string", "pattern": "^-?[0-9]+$"})
            }
        }
    }
}

/// Adds the JSON properties for the keys and values of records and headers. These do not follow
/// protobuf's mapping: the request parameter `format` selects how they are encoded.
fn add_record_forms(message: &MessageDescriptor, properties: &mut Map<String, Value>) {
    let forms: &[&str] = match message.full_name() {
        RECORD => &["key", "keyBase64", "value", "valueText", "valueBase64"],
        HEADER => &["value", "valueBase64"],
        _ => return,
    };
    for &name in forms {
        let schema = if let Some(field) = name.strip_suffix("Base64") {
            let description = format!("In place of `{field}`, in base64 with any `format`.");
            json!({"type": "string", "format": "byte", "description": description})
        } else if let Some(field) = name.strip_suffix("Text") {
            let description = format!("In place of `{field}`, as text with any `format`.");
            json!({"type": "string", "description": description})
        } else {
            let own = properties[name]["description"].as_str().unwrap_or_default();
            let description = format!("{own} The parameter `format` selects its form.");
            if message.full_name() == RECORD && name == "value" {
                json!({"description": description})
            } else {
                json!({"type": "string", "description": description})
            }
        };
        properties.insert(name.to_owned(), schema);
    }
}

fn call_error() -> Value {
    let text = |description: &str| json!({"type": "string", "description": description});
    let detail = json!({
        "type": "object",
        "properties": {
            "type": text("The name of a protobuf message, such as `google.rpc.ErrorInfo`."),
            "value": text("The encoded message, in base64 without padding."),
            "debug": {"description": "The message in JSON. That of `google.rpc.ErrorInfo` has the stable `reason`."},
        },
    });
    json!({
        "type": "object",
        "description": "The failure of a whole call.",
        "properties": {
            "code": text("The gRPC status code, such as `not_found`."),
            "message": text("The cause, with the limit and the remedy where they apply."),
            "details": {"type": "array", "items": detail},
        },
    })
}

fn schema_name(full_name: &str) -> String {
    full_name.trim_start_matches("headwater.v1.").to_owned()
}

fn reference(name: &str) -> Value {
    json!({"$ref": format!("#/components/schemas/{name}")})
}

/// Returns the comment above the element at `path`, as Markdown.
fn comment(file: &FileDescriptor, path: &[i32]) -> String {
    let info = file.file_descriptor_proto().source_code_info.iter();
    let location = info.flat_map(|it| &it.location).find(|it| it.path == path);
    let text = location.map_or("", |it| it.leading_comments());
    let lines = text.lines().map(|it| it.strip_prefix(' ').unwrap_or(it));
    lines.collect::<Vec<_>>().join("\n")
}
