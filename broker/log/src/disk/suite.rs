//! Conformance suite for [`Disk`], run against every implementation.
#![expect(clippy::indexing_slicing, reason = "a contract violation should panic")]

use super::{Disk, DiskFile, WriteBack};
use std::io;
use std::path::Path;
use std::sync::Arc;

/// Checks one implementation and panics at the first contract violation. `make` returns a fresh,
/// empty data directory.
pub fn run<D: Disk>(make: impl Fn() -> D) {
    let checks: [fn(&dyn Disk); 19] = [
        an_absent_file_is_not_found,
        all_slices_are_written_consecutively,
        a_read_is_short_only_at_the_end,
        a_gap_reads_as_zeros,
        truncated_bytes_never_reappear,
        allocated_space_reads_as_zeros_and_preserves_existing_data,
        a_listing_is_sorted_and_flags_directories,
        a_rename_replaces_a_file,
        a_rename_moves_a_directory_with_its_contents,
        a_link_is_a_second_name_of_the_same_file,
        a_link_never_replaces_an_existing_name,
        a_file_is_deleted_with_its_last_link,
        a_removed_file_stays_usable_through_open_handles,
        handles_of_one_file_see_each_others_writes,
        only_an_empty_directory_is_removed,
        directories_and_files_are_not_mistaken_for_each_other,
        a_path_never_leaves_the_data_directory,
        the_device_holds_synced_data,
        a_write_back_keeps_the_contents,
    ];
    for check in checks {
        check(&make());
    }
    let space = make().space().expect("space is known");
    assert!(
        space.free_bytes <= space.total_bytes && space.total_bytes > 0,
        "{space:?}"
    );
}

fn error_kind<T>(result: io::Result<T>) -> Option<io::ErrorKind> {
    result.err().map(|error| error.kind())
}

fn create(disk: &dyn Disk, path: &str) -> Arc<dyn DiskFile> {
    disk.open(Path::new(path), true)
        .expect("a file can be made")
}

fn read(file: &dyn DiskFile) -> Vec<u8> {
    let mut bytes = vec![0xaa; file.len().expect("a length") as usize + 10];
    let count = file.read_at(&mut bytes, 0).expect("a read");
    bytes.truncate(count);
    bytes
}

fn an_absent_file_is_not_found(disk: &dyn Disk) {
    let path = Path::new("absent");
    assert_eq!(
        error_kind(disk.open(path, false)),
        Some(io::ErrorKind::NotFound)
    );
    assert_eq!(
        error_kind(disk.open(Path::new("no/parent"), true)),
        Some(io::ErrorKind::NotFound)
    );
    assert_eq!(
        error_kind(disk.remove_file(path)),
        Some(io::ErrorKind::NotFound)
    );
    assert_eq!(
        error_kind(disk.remove_dir(path)),
        Some(io::ErrorKind::NotFound)
    );
    assert_eq!(
        error_kind(disk.rename(path, Path::new("b"))),
        Some(io::ErrorKind::NotFound)
    );
    assert_eq!(error_kind(disk.list(path)), Some(io::ErrorKind::NotFound));
    assert_eq!(
        error_kind(disk.sync_dir(path)),
        Some(io::ErrorKind::NotFound)
    );
    assert!(!disk.exists(path).expect("an existence check"));
    assert!(
        !disk
            .exists(Path::new("no/parent"))
            .expect("an existence check")
    );
    create(disk, "absent");
    assert!(disk.exists(path).expect("an existence check"));
}

fn all_slices_are_written_consecutively(disk: &dyn Disk) {
    let file = create(disk, "f");
    file.write_at(&[], 0).expect("nothing to write");
    file.write_at(&[&[], &[]], 7).expect("nothing to write");
    assert_eq!(file.len().expect("a length"), 0);
    file.write_at(&[b"", b"head", b"", b"water", b""], 0)
        .expect("a write");
    assert_eq!(read(&*file), b"headwater");
    file.write_at(&[b"WAT"], 4).expect("a write");
    assert_eq!(read(&*file), b"headWATer");
    // More slices than one system call takes, over several pages.
    let pieces: Vec<[u8; 7]> = (0..3000u32).map(|n| [n as u8; 7]).collect();
    let slices: Vec<&[u8]> = pieces.iter().map(|piece| piece.as_slice()).collect();
    file.write_at(&slices, 5).expect("a write");
    assert_eq!(read(&*file)[5..], pieces.concat());
}

fn a_read_is_short_only_at_the_end(disk: &dyn Disk) {
    let file = create(disk, "f");
    let bytes: Vec<u8> = (0..20_000u32).map(|n| (n % 251) as u8).collect();
    file.write_at(&[&bytes], 0).expect("a write");
    for (position, count) in [(0, 20_000), (1, 4096), (4095, 2), (8192, 4096), (19_999, 1)] {
        for read in [DiskFile::read_at, DiskFile::read_at_uncached] {
            let mut buf = vec![0; count];
            let got = read(&*file, &mut buf, position as u64);
            assert_eq!(got.expect("a read"), count);
            assert_eq!(buf, bytes[position..position + count]);
        }
        let mut buf = vec![0; count];
        match file.read_at_nowait(&mut buf, position as u64) {
            // Not every file system supports non-blocking reads.
            Err(error) => assert_eq!(error.kind(), io::ErrorKind::WouldBlock),
            Ok(got) => assert_eq!((got, &*buf), (count, &bytes[position..position + count])),
        }
    }
    let mut buf = [0; 100];
    assert_eq!(file.read_at(&mut buf, 19_950).expect("a read"), 50);
    assert_eq!(file.read_at(&mut buf, 20_000).expect("a read"), 0);
    assert_eq!(file.read_at(&mut buf, 1 << 40).expect("a read"), 0);
    for (len, position, wanted) in [
        (0, 0, 0),
        (7_000, 9_000, 7_000),
        (100, 19_950, 50),
        (100, 20_000, 0),
    ] {
        let read = file.read_vec(len, position as u64).expect("a read");
        assert_eq!(read, bytes[position..position + wanted]);
        let read = disk.read_direct(Path::new("f"), len, position as u64);
        assert_eq!(read.expect("a read"), bytes[position..position + wanted]);
    }
    let past_the_end = disk.read_direct(Path::new("f"), 10, 20_001);
    assert!(past_the_end.expect("a read").is_empty());
    assert_eq!(file.read_at_uncached(&mut buf, 20_000).expect("a read"), 0);
    assert_eq!(file.read_at_uncached(&mut [], 0).expect("a read"), 0);
}

fn a_gap_reads_as_zeros(disk: &dyn Disk) {
    let file = create(disk, "f");
    file.write_at(&[b"end"], 9_000).expect("a write");
    let mut expected = vec![0; 9_000];
    expected.extend_from_slice(b"end");
    assert_eq!(read(&*file), expected);
}

fn truncated_bytes_never_reappear(disk: &dyn Disk) {
    let file = create(disk, "f");
    file.write_at(&[&[7; 10_000]], 0).expect("a write");
    file.truncate(5_000).expect("a truncation");
    assert_eq!(read(&*file), [7; 5_000]);
    file.truncate(12_000).expect("an extension");
    assert_eq!(read(&*file), [[7; 5_000].as_slice(), &[0; 7_000]].concat());
    file.truncate(0).expect("a truncation");
    file.write_at(&[b"x"], 4_999).expect("a write");
    assert_eq!(read(&*file), [[0; 4_999].as_slice(), b"x"].concat());
}

fn allocated_space_reads_as_zeros_and_preserves_existing_data(disk: &dyn Disk) {
    let file = create(disk, "f");
    file.allocate(0).expect("nothing to allocate");
    file.write_at(&[b"kept"], 0).expect("a write");
    file.allocate(2).expect("nothing to allocate");
    assert_eq!(read(&*file), b"kept");
    file.allocate(9_000).expect("space");
    let bytes = read(&*file);
    assert!(
        bytes.len() == 9_000 || bytes.len() == 4,
        "best effort, got {}",
        bytes.len()
    );
    assert!(bytes.starts_with(b"kept") && bytes[4..].iter().all(|byte| *byte == 0));
}

fn a_listing_is_sorted_and_flags_directories(disk: &dyn Disk) {
    let dir = Path::new("d");
    disk.create_dir_all(Path::new("d/b/c"))
        .expect("directories");
    disk.create_dir_all(Path::new("d/b"))
        .expect("an existing directory is not an error");
    create(disk, "d/z");
    create(disk, "d/a");
    let expected =
        [("a", false), ("b", true), ("z", false)].map(|(name, is_dir)| (name.to_owned(), is_dir));
    assert_eq!(disk.list(dir).expect("a list"), expected);
    let ending_in_b = disk.list_with_suffix(dir, "b").expect("a list");
    assert_eq!(ending_in_b, [("b".to_owned(), true)]);
    assert!(
        disk.list(Path::new(""))
            .expect("the root")
            .contains(&("d".to_owned(), true))
    );
    assert_eq!(disk.list(Path::new("d/b/c")).expect("a list"), []);
}

fn a_rename_replaces_a_file(disk: &dyn Disk) {
    let (old, new) = (create(disk, "old"), create(disk, "new"));
    old.write_at(&[b"old"], 0).expect("a write");
    new.write_at(&[b"new"], 0).expect("a write");
    disk.rename(Path::new("new"), Path::new("old"))
        .expect("a rename");
    assert!(!disk.exists(Path::new("new")).expect("an existence check"));
    assert_eq!(read(&*create(disk, "old")), b"new");
    assert_eq!(
        read(&*old),
        b"old",
        "the replaced file stays usable through its open handle"
    );
    new.write_at(&[b"NEW"], 0)
        .expect("the renamed file stays usable through its open handle");
    assert_eq!(read(&*create(disk, "old")), b"NEW");
    let missing_parent = disk.rename(Path::new("old"), Path::new("no/parent"));
    assert_eq!(error_kind(missing_parent), Some(io::ErrorKind::NotFound));
    assert!(disk.exists(Path::new("old")).expect("an existence check"));
}

fn a_rename_moves_a_directory_with_its_contents(disk: &dyn Disk) {
    disk.create_dir_all(Path::new("a/b")).expect("directories");
    disk.create_dir_all(Path::new("c")).expect("a directory");
    create(disk, "a/b/f")
        .write_at(&[b"deep"], 0)
        .expect("a write");
    disk.rename(Path::new("a/b"), Path::new("c/d"))
        .expect("a rename");
    assert_eq!(
        read(&*disk.open(Path::new("c/d/f"), false).expect("a file")),
        b"deep"
    );
    assert_eq!(disk.list(Path::new("a")).expect("a list"), []);
    disk.create_dir_all(Path::new("e")).expect("a directory");
    let full = disk.rename(Path::new("e"), Path::new("c"));
    assert_eq!(error_kind(full), Some(io::ErrorKind::DirectoryNotEmpty));
}

fn a_link_is_a_second_name_of_the_same_file(disk: &dyn Disk) {
    disk.create_dir_all(Path::new("d")).expect("a directory");
    let file = create(disk, "f");
    file.write_at(&[b"one"], 0).expect("a write");
    disk.link(Path::new("f"), Path::new("d/g")).expect("a link");
    file.write_at(&[b"ONE"], 0).expect("a write");
    assert_eq!(read(&*create(disk, "d/g")), b"ONE");
    disk.rename(Path::new("d/g"), Path::new("f"))
        .expect("nothing to do");
    assert!(disk.exists(Path::new("f")).expect("an existence check"));
    assert!(
        disk.exists(Path::new("d/g")).expect("an existence check"),
        "a rename of a file to its other name does nothing"
    );
}

fn a_link_never_replaces_an_existing_name(disk: &dyn Disk) {
    for (path, text) in [("f", b"f"), ("g", b"g")] {
        create(disk, path).write_at(&[text], 0).expect("a write");
    }
    disk.create_dir_all(Path::new("d")).expect("a directory");
    let link = |from, to| error_kind(disk.link(Path::new(from), Path::new(to)));
    for taken in ["f", "g", "d"] {
        assert_eq!(link("f", taken), Some(io::ErrorKind::AlreadyExists));
    }
    assert_eq!(read(&*create(disk, "g")), b"g");
    assert_eq!(link("absent", "h"), Some(io::ErrorKind::NotFound));
    assert_eq!(link("f", "no/parent"), Some(io::ErrorKind::NotFound));
    assert_eq!(link("d", "h"), Some(io::ErrorKind::PermissionDenied));
    assert_eq!(link("f", "../h"), Some(io::ErrorKind::InvalidInput));
    assert_eq!(link("../f", "h"), Some(io::ErrorKind::InvalidInput));
    assert!(!disk.exists(Path::new("h")).expect("an existence check"));
}

fn a_file_is_deleted_with_its_last_link(disk: &dyn Disk) {
    create(disk, "f").write_at(&[b"kept"], 0).expect("a write");
    disk.link(Path::new("f"), Path::new("g")).expect("a link");
    disk.remove_file(Path::new("f")).expect("a removal");
    assert_eq!(read(&*create(disk, "g")), b"kept");
    create(disk, "f");
    disk.rename(Path::new("f"), Path::new("g"))
        .expect("a rename");
    assert_eq!(read(&*create(disk, "g")), b"");
}

fn a_removed_file_stays_usable_through_open_handles(disk: &dyn Disk) {
    let file = create(disk, "f");
    file.write_at(&[b"still"], 0).expect("a write");
    disk.remove_file(Path::new("f")).expect("a removal");
    assert!(!disk.exists(Path::new("f")).expect("an existence check"));
    file.write_at(&[b" here"], 5).expect("a write");
    file.sync().expect("a sync");
    assert_eq!(read(&*file), b"still here");
    assert_eq!(
        read(&*create(disk, "f")),
        b"",
        "a new file with the same name is a different file"
    );
}

fn handles_of_one_file_see_each_others_writes(disk: &dyn Disk) {
    let (one, other) = (create(disk, "f"), create(disk, "f"));
    one.write_at(&[b"shared"], 0).expect("a write");
    assert_eq!(read(&*other), b"shared");
    other.truncate(2).expect("a truncation");
    assert_eq!(one.len().expect("a length"), 2);
}

fn only_an_empty_directory_is_removed(disk: &dyn Disk) {
    disk.create_dir_all(Path::new("d")).expect("a directory");
    create(disk, "d/f");
    let rejected = disk.remove_dir(Path::new("d"));
    assert_eq!(error_kind(rejected), Some(io::ErrorKind::DirectoryNotEmpty));
    disk.remove_file(Path::new("d/f")).expect("a removal");
    disk.remove_dir(Path::new("d")).expect("a removal");
    assert!(!disk.exists(Path::new("d")).expect("an existence check"));
}

fn directories_and_files_are_not_mistaken_for_each_other(disk: &dyn Disk) {
    let (dir, file) = (Path::new("d"), Path::new("f"));
    disk.create_dir_all(dir).expect("a directory");
    create(disk, "f");
    assert_eq!(
        error_kind(disk.open(dir, false)),
        Some(io::ErrorKind::IsADirectory)
    );
    assert_eq!(
        error_kind(disk.open(dir, true)),
        Some(io::ErrorKind::IsADirectory)
    );
    match error_kind(disk.remove_file(dir)) {
        // For unlinking a directory, POSIX specifies `EPERM`. Linux returns `EISDIR` instead.
        Some(io::ErrorKind::PermissionDenied) if cfg!(not(target_os = "linux")) => {}
        kind => assert_eq!(kind, Some(io::ErrorKind::IsADirectory)),
    }
    assert_eq!(
        error_kind(disk.remove_dir(file)),
        Some(io::ErrorKind::NotADirectory)
    );
    assert_eq!(
        error_kind(disk.list(file)),
        Some(io::ErrorKind::NotADirectory)
    );
    assert_eq!(
        error_kind(disk.sync_dir(file)),
        Some(io::ErrorKind::NotADirectory)
    );
    assert_eq!(
        error_kind(disk.rename(file, dir)),
        Some(io::ErrorKind::IsADirectory)
    );
    assert_eq!(
        error_kind(disk.rename(dir, file)),
        Some(io::ErrorKind::NotADirectory)
    );
    assert_eq!(
        error_kind(disk.create_dir_all(file)),
        Some(io::ErrorKind::AlreadyExists)
    );
    assert_eq!(
        error_kind(disk.open(Path::new("f/g"), true)),
        Some(io::ErrorKind::NotADirectory)
    );
}

fn a_path_never_leaves_the_data_directory(disk: &dyn Disk) {
    for path in ["/tmp/x", "../x", "a/../../x", "./x"] {
        let path = Path::new(path);
        assert_eq!(
            error_kind(disk.open(path, true)),
            Some(io::ErrorKind::InvalidInput)
        );
        assert_eq!(
            error_kind(disk.create_dir_all(path)),
            Some(io::ErrorKind::InvalidInput)
        );
        assert_eq!(
            error_kind(disk.list(path)),
            Some(io::ErrorKind::InvalidInput)
        );
        assert_eq!(
            error_kind(disk.rename(path, Path::new("y"))),
            Some(io::ErrorKind::InvalidInput)
        );
        assert_eq!(
            error_kind(disk.rename(Path::new("y"), path)),
            Some(io::ErrorKind::InvalidInput)
        );
    }
}

fn the_device_holds_synced_data(disk: &dyn Disk) {
    disk.create_dir_all(Path::new("d")).expect("a directory");
    let file = create(disk, "d/f");
    file.write_at(&[&[3; 9_000]], 100).expect("a write");
    file.sync().expect("a sync");
    disk.sync_dir(Path::new("d")).expect("a sync");
    disk.sync_dir(Path::new("")).expect("a sync");
    let mut buf = [0; 9_100];
    assert_eq!(file.read_at_uncached(&mut buf, 0).expect("a read"), 9_100);
    assert_eq!(buf[..100], [0; 100]);
    assert_eq!(buf[100..], [3; 9_000]);
}

fn a_write_back_keeps_the_contents(disk: &dyn Disk) {
    let file = create(disk, "f");
    file.write_at(&[b"head"], 0).expect("a write");
    file.write_back(WriteBack::Start).expect("a start");
    file.write_at(&[b"water"], 4).expect("a write");
    file.write_back(WriteBack::Wait).expect("a wait");
    file.sync().expect("a sync");
    assert_eq!(read(&*file), b"headwater");
}
