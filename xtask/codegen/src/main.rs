//! `cargo xtask codegen`: generates the checked-in files. These are `proto/src/gen` from the
//! `.proto` files (without `protoc`), the OpenAPI description, the Kafka protocol messages, the CRD
//! YAML, and the derived chart files.
//!
//! protox parses the `.proto` files, and tonic's generator writes messages, clients and servers.
//! Tests check that the checked-in files are up to date.

#![allow(
    clippy::print_stdout,
    reason = "a command-line tool prints to the terminal"
)]

mod chart;
mod kafka;
mod openapi;
mod servers;
mod storage;
mod unary;

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use prost::Message;

/// Output directory for the protobuf code, relative to the repository root.
const PROTO_OUTPUT: &str = "proto/src/gen";
/// Output directory for the Kafka messages.
const KAFKA_OUTPUT: &str = "proto/kafka/src/messages";

fn main() -> Result<()> {
    write(repository())
}

/// Returns the repository root.
fn repository() -> &'static Path {
    let package = Path::new(env!("CARGO_MANIFEST_DIR"));
    package
        .ancestors()
        .nth(2)
        .expect("the crate is two directories deep")
}

/// Writes the generated files and removes obsolete ones.
fn write(repository: &Path) -> Result<()> {
    write_directory(repository, PROTO_OUTPUT, generate(repository)?)?;
    let description = openapi::generate(repository)?;
    fs::write(repository.join(openapi::OUTPUT), description)?;
    write_directory(repository, KAFKA_OUTPUT, kafka::generate(repository)?)?;
    for (output, packages) in storage::OUTPUTS {
        write_directory(repository, output, storage::generate(repository, packages)?)?;
    }
    for (name, content) in headwater_crds::definitions() {
        fs::write(repository.join("crds").join(name), &content)?;
        println!("crds/{name}: {} bytes", content.len());
    }
    for (path, content) in crate::chart::generate(repository)? {
        fs::write(repository.join(&path), &content)?;
        println!("{path}: {} bytes", content.len());
    }
    Ok(())
}

/// Replaces the contents of a directory with the given files.
fn write_directory(
    repository: &Path,
    directory: &str,
    files: BTreeMap<PathBuf, Vec<u8>>,
) -> Result<()> {
    let output = repository.join(directory);
    fs::create_dir_all(&output)?;
    for file in fs::read_dir(&output)? {
        let file = file?;
        if !files.contains_key(Path::new(&file.file_name())) {
            fs::remove_file(file.path())?;
        }
    }
    for (name, content) in &files {
        // Write only a changed file, because a new modification time would make Cargo rebuild the
        // crate.
        if !fs::read(output.join(name)).is_ok_and(|it| it == *content) {
            fs::write(output.join(name), content)?;
        }
        println!("{directory}/{}: {} bytes", name.display(), content.len());
    }
    Ok(())
}

/// Generates the files for [`PROTO_OUTPUT`], by name.
fn generate(repository: &Path) -> Result<BTreeMap<PathBuf, Vec<u8>>> {
    let root = repository.join("proto");
    let mut sources = find_proto_files(&root.join("headwater"))?;
    sources.retain(|path| !path.starts_with(root.join(storage::SOURCE_DIR)));
    let descriptors = protox::compile(sources, [&root]).context("parsing .proto files")?;

    let scratch = tempfile::tempdir()?;
    tonic_prost_build::configure()
        .bytes(".")
        // Derive `Eq` and `Hash` explicitly to stay compatible with the released SDK, in which this
        // message has them. prost omits them from a message that has a repeated message field.
        .message_attribute(".headwater.v1.GetQuorumResponse", "#[derive(Eq, Hash)]")
        .emit_rerun_if_changed(false)
        .out_dir(scratch.path())
        .compile_fds(descriptors.clone())
        .context("generating Rust code")?;

    let public = scratch.path().join("headwater.v1.rs");
    let code = servers::add_default_methods(&fs::read_to_string(&public)?)?;
    fs::write(public, code)?;
    for name in ["headwater.v1.rs", "headwater.internal.v1.rs"] {
        let path = scratch.path().join(name);
        fs::write(&path, unary::share_calls(fs::read_to_string(&path)?)?)?;
    }

    let mut files = read_files(scratch.path())?;
    // Reflection does not need comments and line numbers, which make up most of the size.
    let mut descriptors = descriptors;
    // Hide the internal services from clients.
    descriptors
        .file
        .retain(|file| !file.name().starts_with("headwater/internal/"));
    for file in &mut descriptors.file {
        file.source_code_info = None;
    }
    files.insert("descriptor.bin".into(), descriptors.encode_to_vec());
    Ok(files)
}

/// The contents of a directory's files, by name.
fn read_files(directory: &Path) -> Result<BTreeMap<PathBuf, Vec<u8>>> {
    let mut files = BTreeMap::new();
    for file in fs::read_dir(directory)? {
        let file = file?;
        files.insert(PathBuf::from(file.file_name()), fs::read(file.path())?);
    }
    Ok(files)
}

/// All `.proto` files below a directory, sorted.
fn find_proto_files(directory: &Path) -> Result<Vec<PathBuf>> {
    let mut files = Vec::new();
    let mut directories = vec![directory.to_owned()];
    while let Some(directory) = directories.pop() {
        for entry in fs::read_dir(directory)? {
            let path = entry?.path();
            if path.is_dir() {
                directories.push(path);
            } else if path
                .extension()
                .is_some_and(|extension| extension == "proto")
            {
                files.push(path);
            }
        }
    }
    files.sort();
    Ok(files)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_generated_protobuf_code_is_up_to_date() {
        check_directory(PROTO_OUTPUT, generate(crate::repository()).unwrap());
    }

    #[test]
    fn the_openapi_description_is_up_to_date() {
        let committed = fs::read_to_string(crate::repository().join(openapi::OUTPUT)).unwrap();
        assert!(
            committed == openapi::generate(crate::repository()).unwrap(),
            "{} differs: run `cargo xtask codegen` and commit the result",
            openapi::OUTPUT
        );
    }

    #[test]
    fn the_generated_kafka_messages_are_up_to_date() {
        check_directory(KAFKA_OUTPUT, kafka::generate(crate::repository()).unwrap());
    }

    #[test]
    fn the_committed_storage_messages_match_their_proto_files() {
        for (output, packages) in storage::OUTPUTS {
            check_directory(
                output,
                storage::generate(crate::repository(), packages).unwrap(),
            );
        }
    }

    fn check_directory(directory: &str, files: BTreeMap<PathBuf, Vec<u8>>) {
        let committed = read_files(&crate::repository().join(directory)).unwrap();
        let differing: Vec<_> = files
            .keys()
            .chain(committed.keys())
            .filter(|name| files.get(*name) != committed.get(*name))
            .collect();
        assert!(
            differing.is_empty(),
            "{differing:?} in {directory} differ: run `cargo xtask codegen` and commit the result"
        );
    }

    #[test]
    fn the_generated_crds_are_up_to_date() {
        for (name, files) in headwater_crds::definitions() {
            let committed = fs::read_to_string(crate::repository().join("crds").join(name));
            assert_eq!(
                committed.unwrap(),
                files,
                "crds/{name} differs: run `cargo xtask codegen` and commit the result"
            );
        }
    }
}
