//! The contents of the image's file system.

use crate::tree::{File, Tree};

/// The UID that everything runs as, outside the range that systems assign. The image configuration
/// uses the number, because Kubernetes can verify `runAsNonRoot` only for numeric users.
pub(super) const NONROOT: u32 = 65532;

/// `/etc/passwd`, for programs that look up their user name. No account can log in.
const PASSWD: &str = "\
root:x:0:0:root:/:/sbin/nologin
nonroot:x:65532:65532:nonroot:/var/lib/headwater:/sbin/nologin
nobody:x:65534:65534:nobody:/nonexistent:/sbin/nologin
";

/// The groups of [`PASSWD`].
const GROUP: &str = "\
root:x:0:
nonroot:x:65532:
nobody:x:65534:
";

/// Returns all files of the image, including `binary`.
pub(super) fn files(binary: Vec<u8>) -> Tree {
    let mut files = Tree::from([
        ("etc".to_owned(), File::directory(0o755, 0)),
        ("etc/group".to_owned(), File::regular(0o644, GROUP)),
        ("etc/passwd".to_owned(), File::regular(0o644, PASSWD)),
        ("tmp".to_owned(), File::directory(0o1777, 0)),
        ("usr".to_owned(), File::directory(0o755, 0)),
        ("usr/bin".to_owned(), File::directory(0o755, 0)),
        ("var".to_owned(), File::directory(0o755, 0)),
        ("var/lib".to_owned(), File::directory(0o755, 0)),
        // The volume's mount point. Writable by the broker even without a volume.
        (
            "var/lib/headwater".to_owned(),
            File::directory(0o750, NONROOT),
        ),
    ]);
    files.extend(crate::programs::files(binary));
    files
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_directory_precedes_its_contents() {
        let files = files(Vec::new());
        let mut seen = vec![""];
        for (path, file) in &files {
            let directory = path.rsplit_once('/').map_or("", |(directory, _)| directory);
            assert!(
                seen.contains(&directory),
                "{path} comes before its directory"
            );
            if file.content.is_none() {
                seen.push(path);
            }
        }
    }

    #[test]
    fn all_three_names_resolve_to_the_binary() {
        let layer = crate::tree::pack(&files(b"binary".to_vec()), "", 0).unwrap();
        let root = tempfile::tempdir().unwrap();
        tar::Archive::new(&*layer).unpack(&root).unwrap();
        for name in ["headwater", "headwater-broker", "headwater-operator"] {
            let path = root.path().join("usr/bin").join(name);
            assert_eq!(path.is_symlink(), name != "headwater");
            assert_eq!(std::fs::read(path).unwrap(), b"binary");
        }
    }

    #[test]
    fn passwd_and_group_contain_the_image_user() {
        assert!(PASSWD.contains(&format!("nonroot:x:{NONROOT}:{NONROOT}:")));
        assert!(GROUP.contains(&format!("nonroot:x:{NONROOT}:")));
    }
}
