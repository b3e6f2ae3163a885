//! Generates the module for one message, or for an API's request and response.

use std::fmt::Write as _;

use anyhow::{Result, bail};

use super::definition::{Definition, Field, Versions};
use super::{doc_comment, snake_case};

/// Returns the module's source code.
pub(super) fn module(versions: Versions, definitions: &[&Definition]) -> Result<String> {
    let mut structs = String::new();
    let mut names = Vec::new();
    for definition in definitions {
        let Versions { first, last } = versions;
        let (name, fields) = (&definition.name, &definition.fields);
        let about = format!("`{name}`, versions {first} to {last}.");
        write_struct(&mut structs, name, &about, fields, versions)?;
        for common in &definition.common_structs {
            let about = format!("A struct that several fields of `{name}` hold.");
            write_struct(&mut structs, &common.name, &about, &common.fields, versions)?;
        }
        names.push(format!("`{name}`"));
    }
    let mut code = format!(
        "//! {}. Made by `cargo xtask codegen` from Kafka's definitions.\n\n",
        names.join(" and ")
    );
    for (name, path) in [
        ("Bytes", "bytes::Bytes"),
        ("Str", "bytes_utils::Str"),
        ("Uuid", "uuid::Uuid"),
    ] {
        if structs.contains(&format!("{name}>")) || structs.contains(&format!("{name},")) {
            writeln!(code, "use {path};")?;
        }
    }
    let tagged = if structs.contains("Tagged") {
        ", Tagged"
    } else {
        ""
    };
    writeln!(code, "\nuse crate::error::CodecError;")?;
    writeln!(code, "use crate::wire::{{Field{tagged}, Wire}};\n")?;
    Ok(code + &structs)
}

/// Writes a struct, followed by the structs of its fields. `struct_versions` are the versions in
/// which the struct exists.
fn write_struct(
    code: &mut String,
    name: &str,
    about: &str,
    fields: &[Field],
    struct_versions: Versions,
) -> Result<()> {
    let has_defaults = fields.iter().any(|field| field.default().is_some());
    let default = if has_defaults { "" } else { ", Default" };
    writeln!(
        code,
        "{}#[derive(Debug, Clone, PartialEq{default})]",
        doc_comment(about)
    )?;
    writeln!(code, "pub struct {name} {{")?;
    for field in fields {
        let about = format!(
            "{} {}",
            field.about,
            describe_versions(field.versions, struct_versions)
        );
        let (name, rust_type) = (snake_case(&field.name), rust_type(field)?);
        writeln!(code, "{}pub {name}: {rust_type},", doc_comment(&about))?;
    }
    writeln!(code, "}}\n")?;
    if has_defaults {
        write_default_impl(code, name, fields)?;
    }
    write_field_impl(code, name, fields, struct_versions)?;
    for field in fields.iter().filter(|field| !field.fields.is_empty()) {
        write_struct(
            code,
            element_type(field),
            &field.about,
            &field.fields,
            field.versions,
        )?;
        if field.kind == element_type(field) && !field.nullable_versions.is_empty() {
            writeln!(
                code,
                "impl Field for Option<{}> {{\n\
                 fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {{\n\
                 crate::wire::visit_nullable(self, wire)\n}}\n}}\n",
                field.kind
            )?;
        }
    }
    Ok(())
}

fn write_default_impl(code: &mut String, name: &str, fields: &[Field]) -> Result<()> {
    writeln!(
        code,
        "impl Default for {name} {{\nfn default() -> Self {{\nSelf {{"
    )?;
    for field in fields {
        let default = field.default();
        let default = default.as_deref().unwrap_or("Default::default()");
        writeln!(code, "{}: {default},", snake_case(&field.name))?;
    }
    writeln!(code, "}}\n}}\n}}\n")?;
    Ok(())
}

/// Writes the `Field` impl, which visits each field in the versions that have it.
fn write_field_impl(
    code: &mut String,
    name: &str,
    fields: &[Field],
    struct_versions: Versions,
) -> Result<()> {
    let mut body = String::new();
    let mut open_condition = None;
    for field in fields.iter().filter(|field| field.tag.is_none()) {
        let condition = condition(field.versions, struct_versions);
        if open_condition != condition {
            body += if open_condition.is_some() { "}\n" } else { "" };
            if let Some(condition) = &condition {
                writeln!(body, "if {condition} {{")?;
            }
            open_condition = condition;
        }
        let name = snake_case(&field.name);
        let nullable = field.nullable_versions;
        if !nullable.is_empty() && nullable != field.versions {
            writeln!(body, "if version < {} {{", nullable.first)?;
            writeln!(body, "// Not null in these versions.")?;
            writeln!(body, "self.{name}.get_or_insert_default();\n}}")?;
        }
        writeln!(body, "wire.field({name:?}, &mut self.{name})?;")?;
    }
    body += if open_condition.is_some() { "}\n" } else { "" };

    writeln!(code, "impl Field for {name} {{")?;
    writeln!(
        code,
        "fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {{"
    )?;
    if body.contains("if ") {
        writeln!(code, "let version = wire.version();")?;
    }
    *code += &body;
    write_tagged_fields(code, fields)?;
    writeln!(code, "}}\n}}\n")?;
    Ok(())
}

fn write_tagged_fields(code: &mut String, fields: &[Field]) -> Result<()> {
    let mut entries = String::new();
    for field in fields {
        let Some(tag) = field.tag else { continue };
        let (name, since) = (snake_case(&field.name), field.versions.first);
        write!(
            entries,
            "Tagged {{ tag: {tag}, since: {since}, name: {name:?}, \
             is_default: self.{name} == default.{name}, value: &mut self.{name} }},"
        )?;
    }
    if !entries.is_empty() {
        writeln!(code, "let default = Self::default();")?;
    }
    writeln!(code, "wire.tags(&mut [{entries}])")?;
    Ok(())
}

/// Returns the version check for a field, or `None` if it exists in all versions of its struct.
fn condition(versions: Versions, struct_versions: Versions) -> Option<String> {
    let Versions { first, last } = versions;
    match (first == struct_versions.first, last == struct_versions.last) {
        (true, true) => None,
        (false, true) => Some(format!("version >= {first}")),
        (true, false) => Some(format!("version <= {last}")),
        (false, false) => Some(format!("({first}..={last}).contains(&version)")),
    }
}

fn describe_versions(versions: Versions, struct_versions: Versions) -> String {
    let Versions { first, last } = versions;
    match (first == struct_versions.first, last == struct_versions.last) {
        (true, true) => String::new(),
        (false, true) => format!("From version {first} on."),
        (true, false) => format!("Up to version {last}."),
        (false, false) => format!("From version {first} to {last}."),
    }
}

fn rust_type(field: &Field) -> Result<String> {
    let element = match element_type(field) {
        "bool" => "bool",
        "int8" => "i8",
        "int16" => "i16",
        "uint16" => "u16",
        "int32" => "i32",
        "int64" => "i64",
        "float64" => "f64",
        "uuid" => "Uuid",
        "string" => "Str",
        "bytes" | "records" => "Bytes",
        name if name.starts_with(char::is_uppercase) => name,
        unknown => bail!("field {} has the unknown type {unknown}", field.name),
    };
    let mut rust_type = element.to_owned();
    if field.kind.starts_with("[]") {
        rust_type = format!("Vec<{rust_type}>");
    }
    if !field.nullable_versions.is_empty() {
        rust_type = format!("Option<{rust_type}>");
    }
    Ok(rust_type)
}

/// Returns the type of a field, or its element type if it is an array.
fn element_type(field: &Field) -> &str {
    field.kind.strip_prefix("[]").unwrap_or(&field.kind)
}
