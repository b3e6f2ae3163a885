//! Generates the persisted messages into the crates that read and write them, which must not depend on tonic.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};

/// Directory of the storage packages' `.proto` files, relative to `proto`.
pub(crate) const SOURCE_DIR: &str = "headwater/storage";

/// Each output directory with the packages that it holds.
pub(crate) const OUTPUTS: [(&str, &[&str]); 2] = [
    ("broker/core/src/gen", &["group", "metadata", "quorum"]),
    ("broker/tier/src/gen", &["tier"]),
];

/// Fields of type `Bytes`, which are shared instead of copied. All other `bytes` fields are `Vec<u8>`.
const SHARED_FIELDS: [&str; 5] = [
    ".headwater.storage.group.v1.ClassicMember.assignment",
    ".headwater.storage.group.v1.ClassicMember.metadata",
    ".headwater.storage.quorum",
    ".headwater.storage.tier.v1.Snapshot.image",
    ".headwater.storage.tier.v1.Topic.image",
];

/// The Rust files of `packages`, by name.
pub(crate) fn generate(repository: &Path, packages: &[&str]) -> Result<BTreeMap<PathBuf, Vec<u8>>> {
    let root = repository.join("proto");
    let mut sources = Vec::new();
    for package in packages {
        sources.extend(crate::find_proto_files(
            &root.join(SOURCE_DIR).join(package),
        )?);
    }
    let descriptors = protox::compile(sources, [&root]).context("parsing .proto files")?;
    let scratch = tempfile::tempdir()?;
    tonic_prost_build::Config::new()
        // Use sorted maps, so that equal messages always encode to the same bytes.
        .btree_map(["."])
        .bytes(SHARED_FIELDS)
        .boxed(".headwater.storage.group.v1.Record.body.member")
        .out_dir(scratch.path())
        .compile_fds(descriptors)
        .context("generating Rust code")?;
    crate::read_files(scratch.path())
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;
    use std::fs;

    use protox::prost_reflect::{DynamicMessage, ReflectMessage, Value};

    use super::*;

    /// Adds the full names of the fields that are set in `value`, at any depth.
    fn collect_fields(value: &Value, names: &mut BTreeSet<String>) {
        match value {
            Value::Message(message) => {
                let descriptor = message.descriptor();
                let unknown = message.unknown_fields().count();
                assert_eq!(unknown, 0, "unknown fields in {}", descriptor.full_name());
                for (field, value) in message.fields() {
                    names.insert(field.full_name().to_owned());
                    collect_fields(value, names);
                }
            }
            Value::List(values) => values.iter().for_each(|value| collect_fields(value, names)),
            Value::Map(map) => map.values().for_each(|value| collect_fields(value, names)),
            _ => {}
        }
    }

    fn decode_hex(line: &str) -> Vec<u8> {
        (0..line.len())
            .step_by(2)
            .map(|start| u8::from_str_radix(&line[start..start + 2], 16).unwrap())
            .collect()
    }

    #[test]
    fn every_persisted_field_has_golden_bytes() {
        let root = crate::repository().join("proto");
        let mut compiler = protox::Compiler::new([&root]).unwrap();
        let sources = crate::find_proto_files(&root.join(SOURCE_DIR)).unwrap();
        let pool = compiler.open_files(sources).unwrap().descriptor_pool();

        let mut covered = BTreeSet::new();
        let goldens = crate::repository().join("broker/tests/fixtures/messages");
        for file in fs::read_dir(goldens).unwrap() {
            let path = file.unwrap().path();
            let stem = path.file_stem().unwrap().to_str().unwrap();
            // Several files may hold the same message, as `NAME-SUFFIX.hex`.
            let stem = stem.split('-').next().unwrap();
            let name = format!("headwater.storage.{}", stem.replace('.', ".v1."));
            let descriptor = pool.get_message_by_name(&name).expect(&name);
            for line in fs::read_to_string(&path).unwrap().lines() {
                let bytes = decode_hex(line);
                let message = DynamicMessage::decode(descriptor.clone(), bytes.as_slice()).unwrap();
                collect_fields(&Value::Message(message), &mut covered);
            }
        }

        let missing: Vec<_> = pool
            .all_messages()
            .filter(|message| !message.is_map_entry())
            .flat_map(|message| message.fields().collect::<Vec<_>>())
            .map(|field| field.full_name().to_owned())
            .filter(|name| !covered.contains(name))
            .collect();
        assert!(
            missing.is_empty(),
            "no golden fixture sets the fields {missing:?}"
        );
    }
}
