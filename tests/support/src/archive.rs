//! Packs and unpacks the data directories in `broker/tests/fixtures`.

use std::fs::{self, File};
use std::io;
use std::path::Path;

use flate2::Compression;
use flate2::read::GzDecoder;
use flate2::write::GzEncoder;
use tar::{Archive, Builder, HeaderMode};

/// Unpacks a fixture, such as `data-0.1`, or one directory of it, such as `data-0.1-level-9/1`.
pub fn unpack(fixtures: &Path, name: &str, to: &Path) {
    let (archive, directory) = name.split_once('/').unwrap_or((name, ""));
    let file = File::open(fixtures.join(format!("{archive}.tar.gz"))).expect(name);
    let mut is_found = false;
    for entry in Archive::new(GzDecoder::new(file)).entries().unwrap() {
        let mut entry = entry.unwrap();
        let path = entry.path().unwrap().into_owned();
        let Ok(target) = path.strip_prefix(directory).map(|rest| to.join(rest)) else {
            continue;
        };
        is_found = true;
        // Write the entries by hand, because `Entry::unpack` would also apply the archive's fixed
        // modification time.
        if entry.header().entry_type().is_dir() {
            fs::create_dir_all(target).unwrap();
        } else {
            io::copy(&mut entry, &mut File::create(target).unwrap()).unwrap();
        }
    }
    assert!(is_found, "there is no fixture {name}");
}

/// Writes a new archive. Equal directories result in equal bytes.
pub fn pack(from: &Path, archive: &Path) {
    let file = File::create_new(archive).unwrap();
    let mut builder = Builder::new(GzEncoder::new(file, Compression::best()));
    builder.mode(HeaderMode::Deterministic);
    builder.sparse(false);
    append_children(&mut builder, from, from);
    builder.into_inner().unwrap().finish().unwrap();
}

fn append_children(builder: &mut Builder<impl io::Write>, root: &Path, directory: &Path) {
    let entries = fs::read_dir(directory).unwrap();
    let mut paths: Vec<_> = entries.map(|entry| entry.unwrap().path()).collect();
    paths.sort();
    for path in paths {
        let name = path.strip_prefix(root).unwrap();
        builder.append_path_with_name(&path, name).unwrap();
        if path.is_dir() {
            append_children(builder, root, &path);
        }
    }
}
