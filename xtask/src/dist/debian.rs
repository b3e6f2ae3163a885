//! A Debian package: an `ar` archive of the format version, the control tarball and the data
//! tarball. See deb(5).

use anyhow::Result;

use super::gzip;
use crate::tree::{File, Tree, pack};

/// The conffile. Upgrades preserve the administrator's changes to it.
pub(super) const CONFIGURATION: &str = "etc/headwater/broker.yaml";

/// Maintainer scripts that dpkg runs after installation and before removal.
const POSTINST: &str = include_str!("postinst");
const PRERM: &str = include_str!("prerm");

/// Returns the package's file name and contents.
pub(super) fn package(
    tree: &Tree,
    version: &str,
    architecture: &str,
    created: u32,
) -> Result<(String, Vec<u8>)> {
    let contents = tree.values().filter_map(|file| file.content.as_ref());
    let installed_kib = contents
        .map(|content| content.len().div_ceil(1024))
        .sum::<usize>();
    let control = format!(
        "Package: headwater\n\
         Version: {version}\n\
         Architecture: {architecture}\n\
         Maintainer: The Headwater developers\n\
         Installed-Size: {installed_kib}\n\
         Section: net\n\
         Priority: optional\n\
         Description: event streaming: broker and command line\n \
         Producers append records to partitioned topics, consumers read them in order, from any\n \
         offset or time. One small program keeps them on disk and moves old ones to object storage.\n"
    );
    let control = Tree::from([
        ("control".to_owned(), File::regular(0o644, control)),
        (
            "conffiles".to_owned(),
            File::regular(0o644, format!("/{CONFIGURATION}\n")),
        ),
        ("postinst".to_owned(), File::regular(0o755, POSTINST)),
        ("prerm".to_owned(), File::regular(0o755, PRERM)),
    ]);
    let members = [
        ("debian-binary", b"2.0\n".to_vec()),
        ("control.tar.gz", gzip(&pack(&control, "./", created)?)?),
        ("data.tar.gz", gzip(&pack(tree, "./", created)?)?),
    ];
    let mut archive = ar::Builder::new(Vec::new());
    for (name, bytes) in members {
        let mut header = ar::Header::new(name.into(), bytes.len() as u64);
        header.set_mode(0o100_644);
        header.set_mtime(created.into());
        archive.append(&header, &*bytes)?;
    }
    let name = format!("headwater_{version}_{architecture}.deb");
    Ok((name, archive.into_inner()?))
}
