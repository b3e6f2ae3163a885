//! `cargo xtask codegen`: generates the checked-in files. These are `proto/src/gen` from the
//! `.proto` files (without `protoc`), the Kafka protocol messages, the CRD YAML, and the derived
//! chart files.
//!
//! protox parses the `.proto` files, and tonic's generator writes messages, clients and servers.
//! Tests check that the checked-in files are up to date.

#![allow(
    clippy::print_stdout,
    reason = "a command-line tool prints to the terminal"
)]

mod chart;
mod kafka;
mod storage;

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use prost::Message;

/// Output directory for the protobuf code, relative to the repository root.
const OUTPUT: &str = "proto/src/gen";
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
        .expect("the crate is two folders deep")
}

/// Writes the generated files and removes obsolete ones.
fn write(repository: &Path) -> Result<()> {
    write_folder(repository, OUTPUT, make(repository)?)?;
    write_folder(repository, KAFKA_OUTPUT, kafka::make(repository)?)?;
    for (output, packages) in storage::OUTPUTS {
        write_folder(repository, output, storage::generate(repository, packages)?)?;
    }
    for (name, content) in headwater_crds::definitions() {
        fs::write(repository.join("crds").join(name), &content)?;
        println!("crds/{name}: {} bytes", content.len());
    }
    for (path, content) in crate::chart::make(repository)? {
        fs::write(repository.join(&path), &content)?;
        println!("{path}: {} bytes", content.len());
    }
    Ok(())
}

/// Replaces the contents of a directory with the given files.
fn write_folder(repository: &Path, folder: &str, made: BTreeMap<PathBuf, Vec<u8>>) -> Result<()> {
    let output = repository.join(folder);
    fs::create_dir_all(&output)?;
    for file in fs::read_dir(&output)? {
        let file = file?;
        if !made.contains_key(Path::new(&file.file_name())) {
            fs::remove_file(file.path())?;
        }
    }
    for (name, content) in &made {
        fs::write(output.join(name), content)?;
        println!("{folder}/{}: {} bytes", name.display(), content.len());
    }
    Ok(())
}

/// Generates the files for [`OUTPUT`], by name.
fn make(repository: &Path) -> Result<BTreeMap<PathBuf, Vec<u8>>> {
    let root = repository.join("proto");
    let mut sources = protos(&root.join("headwater"))?;
    sources.retain(|path| !path.starts_with(root.join(storage::SOURCE)));
    let descriptors = protox::compile(sources, [&root]).context("parsing .proto files")?;

    let scratch = tempfile::tempdir()?;
    tonic_prost_build::configure()
        .bytes(".")
        // The released SDK has these traits. prost omits them from a message that has a list of messages.
        .message_attribute(".headwater.v1.GetQuorumResponse", "#[derive(Eq, Hash)]")
        .emit_rerun_if_changed(false)
        .out_dir(scratch.path())
        .compile_fds(descriptors.clone())
        .context("generating Rust code")?;

    let mut made = read_files(scratch.path())?;
    // Reflection does not need comments and line numbers, which make up most of the size.
    let mut descriptors = descriptors;
    // Hide the internal services from clients.
    descriptors
        .file
        .retain(|file| !file.name().starts_with("headwater/internal/"));
    for file in &mut descriptors.file {
        file.source_code_info = None;
    }
    made.insert("descriptor.bin".into(), descriptors.encode_to_vec());
    Ok(made)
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
fn protos(directory: &Path) -> Result<Vec<PathBuf>> {
    let mut found = Vec::new();
    let mut folders = vec![directory.to_owned()];
    while let Some(folder) = folders.pop() {
        for entry in fs::read_dir(folder)? {
            let path = entry?.path();
            if path.is_dir() {
                folders.push(path);
            } else if path.extension().is_some_and(|ending| ending == "proto") {
                found.push(path);
            }
        }
    }
    found.sort();
    Ok(found)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_committed_code_is_what_the_proto_files_make() {
        check_folder(OUTPUT, make(crate::repository()).unwrap());
    }

    #[test]
    fn the_committed_messages_are_what_kafkas_definitions_make() {
        check_folder(KAFKA_OUTPUT, kafka::make(crate::repository()).unwrap());
    }

    #[test]
    fn the_committed_storage_messages_match_their_proto_files() {
        for (output, packages) in storage::OUTPUTS {
            check_folder(
                output,
                storage::generate(crate::repository(), packages).unwrap(),
            );
        }
    }

    fn check_folder(folder: &str, made: BTreeMap<PathBuf, Vec<u8>>) {
        let committed = read_files(&crate::repository().join(folder)).unwrap();
        let differing: Vec<_> = made
            .keys()
            .chain(committed.keys())
            .filter(|name| made.get(*name) != committed.get(*name))
            .collect();
        assert!(
            differing.is_empty(),
            "{differing:?} in {folder} differ: run `cargo xtask codegen` and commit the result"
        );
    }

    #[test]
    fn the_committed_definitions_are_what_the_types_make() {
        for (name, made) in headwater_crds::definitions() {
            let committed = fs::read_to_string(crate::repository().join("crds").join(name));
            assert_eq!(
                committed.unwrap(),
                made,
                "crds/{name} differs: run `cargo xtask codegen` and commit the result"
            );
        }
    }
}
