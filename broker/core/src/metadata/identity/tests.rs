//! Startup state, crash images, and corruption at every byte.

use std::sync::Arc;

use headwater_log::sim::{Fault, SimDisk, SimOp, Survival};
use headwater_log::{crc32c, crc32c_append};
use uuid::Uuid;

use super::*;

const CLUSTER: ClusterId = ClusterId(Uuid::from_u128(0xC1));
const STORAGE: StorageId = StorageId(Uuid::from_u128(0x51));
const BOOT: &str = "1b4c0b1e-0000-4000-8000-000000000001";

fn id(number: u128) -> IncarnationId {
    IncarnationId(Uuid::from_u128(number))
}

fn open_at(disk: &SimDisk, boot_id: &str) -> Result<Identity, MetadataError> {
    Identity::open(
        Arc::new(disk.clone()),
        StorageId(Uuid::from_u128(0xBAD)),
        boot_id,
    )
}

fn open(disk: &SimDisk) -> Identity {
    open_at(disk, BOOT).unwrap()
}

fn new_identity(disk: &SimDisk) -> Identity {
    Identity::open(Arc::new(disk.clone()), STORAGE, BOOT).unwrap()
}

/// Creates the identity of a data directory in which broker 1 is running under incarnation 1.
fn running_identity(disk: &SimDisk) -> Identity {
    let mut identity = new_identity(disk);
    identity.bind_cluster(CLUSTER).unwrap();
    identity.begin_incarnation(id(1), 1_000).unwrap();
    identity.confirm_registration(id(1), BrokerId(1)).unwrap();
    identity
}

/// The startup state without the wall time.
fn startup_flags(identity: &Identity) -> (bool, bool, bool, Option<&str>) {
    let StartupState {
        newly_created: created,
        clean_shutdown: clean,
        host_rebooted: rebooted,
        poison_reason: poisoned,
        ..
    } = identity.startup_state();
    (*created, *clean, *rebooted, poisoned.as_deref())
}

#[test]
fn an_empty_directory_gets_a_durable_identity() {
    let disk = SimDisk::new(1);
    let identity = new_identity(&disk);
    assert_eq!(startup_flags(&identity), (true, false, false, None));
    assert_eq!(
        (identity.storage(), identity.cluster(), identity.broker()),
        (STORAGE, None, None)
    );
    let identity = open(&disk.crash(Survival::Nothing));
    assert_eq!(startup_flags(&identity), (false, false, false, None));
    assert_eq!(identity.storage(), STORAGE);
}

#[test]
fn a_registered_broker_knows_all_its_ids() {
    let disk = SimDisk::new(1);
    drop(running_identity(&disk));
    let identity = open(&disk.crash(Survival::Nothing));
    let ids = (identity.storage(), identity.cluster(), identity.broker());
    assert_eq!(ids, (STORAGE, Some(CLUSTER), Some(BrokerId(1))));
    assert_eq!(identity.startup_state().last_wall_ms, Some(1_000));
}

#[test]
fn a_directory_is_formed_once() {
    let disk = SimDisk::new(1);
    let mut identity = running_identity(&disk);
    identity.bind_cluster(CLUSTER).unwrap();
    let error = identity
        .bind_cluster(ClusterId(STORAGE.0))
        .unwrap_err()
        .to_string();
    assert_eq!(
        error,
        format!("this is cluster {CLUSTER} already; it cannot be formed again")
    );
}

#[test]
fn confirming_a_different_broker_id_fails() {
    let disk = SimDisk::new(1);
    let mut identity = running_identity(&disk);
    identity.begin_incarnation(id(2), 0).unwrap();
    let error = identity
        .confirm_registration(id(2), BrokerId(2))
        .unwrap_err()
        .to_string();
    let expected = format!(
        "identity is damaged at byte 0: the file names broker 1, but the metadata names broker 2; {REMEDY}"
    );
    assert_eq!(error, expected);
    assert_eq!(open(&disk).incarnations(), [id(1), id(2)]);
}

#[test]
fn a_stop_is_clean_until_the_next_incarnation() {
    let disk = SimDisk::new(1);
    running_identity(&disk).mark_clean(2_000).unwrap();
    let disk = disk.crash(Survival::Nothing);
    let mut identity = open(&disk);
    assert_eq!(startup_flags(&identity), (false, true, false, None));
    assert_eq!(identity.startup_state().last_wall_ms, Some(2_000));
    identity.begin_incarnation(id(2), 3_000).unwrap();
    assert_eq!(
        startup_flags(&open(&disk.crash(Survival::Nothing))),
        (false, false, false, None)
    );
}

#[test]
fn incarnations_are_kept_until_one_is_confirmed() {
    let disk = SimDisk::new(1);
    let mut identity = running_identity(&disk);
    assert_eq!(identity.incarnations(), [id(1)]);
    identity.begin_incarnation(id(2), 0).unwrap();
    let disk = disk.crash(Survival::Nothing);
    let mut identity = open(&disk);
    identity.begin_incarnation(id(3), 0).unwrap();
    identity.begin_incarnation(id(4), 0).unwrap();
    assert_eq!(identity.incarnations(), [id(1), id(2), id(3), id(4)]);
    identity.confirm_registration(id(3), BrokerId(1)).unwrap();
    assert_eq!(
        open(&disk.crash(Survival::Nothing)).incarnations(),
        [id(3), id(4)]
    );
}

#[test]
fn a_broker_starts_however_long_the_quorum_was_lost() {
    let disk = SimDisk::new(1);
    let mut identity = running_identity(&disk);
    for number in 2..INCARNATIONS_MAX as u128 + 10 {
        identity.begin_incarnation(id(number), 0).unwrap();
    }
    let mut identity = open(&disk);
    identity.begin_incarnation(id(9_999), 0).unwrap();
    assert_eq!(identity.incarnations()[..2], [id(1), id(2)]);
    assert_eq!(identity.incarnations().last(), Some(&id(9_999)));
    assert_eq!(open(&disk).incarnations().len(), INCARNATIONS_MAX);
    let len = disk.read(Path::new(FILE)).unwrap().len();
    assert!(len < IDENTITY_BYTES_MAX, "{len}");
}

#[test]
fn starts_that_fail_after_registration_do_not_exhaust_incarnations() {
    let disk = SimDisk::new(1);
    drop(running_identity(&disk));
    let other = "1b4c0b1e-0000-4000-8000-000000000002";
    let starts = 2 * INCARNATIONS_MAX as u128;
    for number in 2..starts {
        let mut identity = open_at(&disk, other).unwrap();
        identity.begin_incarnation(id(number), 0).unwrap();
        identity.prune_incarnations(id(number)).unwrap();
    }
    let identity = open_at(&disk.crash(Survival::Nothing), other).unwrap();
    assert!(identity.incarnations().contains(&id(starts - 1)));
    assert!(identity.incarnations().len() <= 3);
    assert!(
        identity.startup_state().host_rebooted,
        "the startup state is kept"
    );
}

#[test]
fn a_reboot_is_reported_until_a_registration_is_confirmed() {
    let disk = SimDisk::new(1);
    drop(running_identity(&disk));
    let other = "1b4c0b1e-0000-4000-8000-000000000002";
    for number in 2..4 {
        let mut identity = open_at(&disk, other).unwrap();
        assert_eq!(startup_flags(&identity), (false, false, true, None));
        identity.begin_incarnation(id(number), 0).unwrap();
    }
    let mut identity = open_at(&disk, other).unwrap();
    identity.confirm_registration(id(3), BrokerId(1)).unwrap();
    assert!(!open_at(&disk, other).unwrap().startup_state().host_rebooted);
    assert!(
        open_at(&disk, "").unwrap().startup_state().host_rebooted,
        "a host without a boot id may have rebooted"
    );
}

#[test]
fn poison_is_reported_until_a_registration_is_confirmed() {
    let disk = SimDisk::new(1);
    let mut identity = running_identity(&disk);
    Identity::poison(&disk, "sync topics/x: EIO").unwrap();
    Identity::poison(&disk, "a later one").unwrap();
    let crashed = disk.crash(Survival::Nothing);
    for _ in 0..2 {
        let expected = (false, false, false, Some("sync topics/x: EIO"));
        assert_eq!(startup_flags(&open(&crashed)), expected);
    }
    identity.begin_incarnation(id(2), 0).unwrap();
    identity.confirm_registration(id(2), BrokerId(1)).unwrap();
    assert_eq!(
        open(&disk.crash(Survival::Nothing))
            .startup_state()
            .poison_reason,
        None
    );
}

#[test]
fn a_long_reason_is_truncated() {
    let disk = SimDisk::new(1);
    drop(running_identity(&disk));
    Identity::poison(&disk, &"x".repeat(5_000)).unwrap();
    let poisoned = open(&disk).startup_state().poison_reason.clone().unwrap();
    assert_eq!(poisoned.len(), POISON_REASON_BYTES_MAX);
}

/// Asserts that opening fails with an error that names the file.
fn assert_open_fails(disk: &SimDisk, case: &str) -> String {
    let before = disk.files();
    let error = open_at(disk, BOOT)
        .err()
        .unwrap_or_else(|| panic!("{case}: it was opened"));
    let MetadataError::Damaged { path, .. } = &error else {
        panic!("{case}: {error}");
    };
    assert_eq!(path, Path::new(FILE));
    assert_eq!(disk.files(), before, "a failed open changes no file");
    error.to_string()
}

#[test]
fn any_flipped_bit_or_missing_byte_prevents_startup() {
    let disk = SimDisk::new(1);
    drop(running_identity(&disk));
    for byte in 0..disk.read(Path::new(FILE)).unwrap().len() as u64 {
        for bit in 0..8 {
            let damaged = disk.snapshot();
            damaged.corrupt(Path::new(FILE), byte, bit);
            assert_open_fails(&damaged, &format!("bit {bit} of byte {byte}"));
        }
        let damaged = disk.snapshot();
        damaged.truncate(Path::new(FILE), byte);
        let message = assert_open_fails(&damaged, &format!("truncated at {byte}"));
        assert!(message.contains("restore the file"), "{message}");
    }
    let longer = disk.snapshot();
    let len = disk.read(Path::new(FILE)).unwrap().len() as u64;
    longer.truncate(Path::new(FILE), len + 1);
    assert_open_fails(&longer, "extended");
}

#[test]
fn a_missing_identity_next_to_data_prevents_startup() {
    for dir in DATA_DIRS {
        let disk = SimDisk::new(1);
        disk.create_dir_all(Path::new(dir)).unwrap();
        let message = assert_open_fails(&disk, dir);
        let expected = format!(
            "identity is damaged at byte 0: the file is missing, but {dir} exists; {REMEDY}"
        );
        assert_eq!(message, expected);
    }
}

#[test]
fn a_newer_version_stops_with_an_error() {
    let disk = SimDisk::new(1);
    drop(running_identity(&disk));
    let mut bytes = disk.read(Path::new(FILE)).unwrap();
    bytes[8] = 2;
    let crc = crc32c_append(crc32c(&bytes[..16]), &bytes[20..]);
    bytes[16..20].copy_from_slice(&crc.to_le_bytes());
    disk.put(Path::new(FILE), &bytes);
    let expected = "identity was written by a newer version: format 2, this one knows up to 1; \
                    start that version or a newer one";
    assert_eq!(open_at(&disk, BOOT).err().unwrap().to_string(), expected);
}

#[test]
fn power_loss_at_any_call_leaves_the_old_or_new_identity() {
    type Step = fn(&mut Identity);
    let steps: [Step; 5] = [
        |identity| identity.bind_cluster(CLUSTER).unwrap(),
        |identity| identity.begin_incarnation(id(1), 1).unwrap(),
        |identity| identity.confirm_registration(id(1), BrokerId(1)).unwrap(),
        |identity| identity.mark_clean(2).unwrap(),
        |identity| identity.begin_incarnation(id(2), 3).unwrap(),
    ];
    let disk = SimDisk::new(5);
    let mut identity = new_identity(&disk);
    disk.record_snapshots();
    for (number, step) in steps.into_iter().enumerate() {
        let before = identity.state.clone();
        step(&mut identity);
        let after = identity.state.clone();
        let images = disk.take_snapshots();
        assert!(images.len() >= 6);
        for image in images {
            for seed in 0..8 {
                let state = open(&image.crash(Survival::Seeded(seed))).state;
                assert!(
                    state == before || state == after,
                    "step {number}, seed {seed}: {state:?}"
                );
            }
        }
        assert_eq!(
            open(&disk.crash(Survival::Nothing)).state,
            after,
            "step {number}"
        );
    }
}

#[test]
fn power_loss_during_creation_leaves_an_empty_directory_or_the_identity() {
    let disk = SimDisk::new(5);
    disk.record_snapshots();
    drop(new_identity(&disk));
    for image in disk.take_snapshots() {
        for seed in 0..8 {
            let opened = open(&image.crash(Survival::Seeded(seed)));
            assert_eq!(
                opened.startup_state().newly_created,
                opened.storage() != STORAGE,
                "seed {seed}"
            );
        }
    }
}

#[test]
fn a_failed_write_does_not_change_the_state() {
    for op in [SimOp::Write, SimOp::Sync, SimOp::Rename, SimOp::SyncDir] {
        let disk = SimDisk::new(1);
        let mut identity = running_identity(&disk);
        let fault = disk.inject(Fault::once(op));
        assert!(identity.begin_incarnation(id(2), 0).is_err());
        assert_eq!(disk.trigger_count(fault), 1, "{op:?}");
        assert_eq!(identity.incarnations(), [id(1)]);
        drop(open(&disk.crash(Survival::Seeded(1))));
    }
}

#[test]
fn nothing_is_retried_after_a_failed_sync() {
    let failing = [
        (SimOp::Write, false, true),
        (SimOp::Sync, false, true),
        (SimOp::Rename, false, true),
        (SimOp::SyncDir, false, true),
        // A full disk is not fatal, except in a sync, where earlier writes may be lost.
        (SimOp::Write, true, false),
        (SimOp::Rename, true, false),
        (SimOp::Sync, true, true),
        (SimOp::SyncDir, true, true),
        // Running out of file descriptors is not fatal either.
        (SimOp::Open, false, false),
    ];
    for (op, full, is_fatal) in failing {
        let disk = SimDisk::new(1);
        let mut identity = running_identity(&disk);
        let fault = Fault::once(op);
        disk.inject(if full { fault.disk_full() } else { fault });
        let error = identity.begin_incarnation(id(2), 0).unwrap_err();
        assert_eq!(error.is_fatal(), is_fatal, "{op:?} {full:?}: {error}");
        let again = identity.begin_incarnation(id(3), 0);
        if is_fatal {
            assert!(matches!(again, Err(MetadataError::Failed)), "{op:?}");
        } else {
            again.unwrap();
        }
        let clean = identity.mark_clean(0);
        assert_eq!(
            clean.is_err(),
            is_fatal,
            "{op:?}: a clean shutdown must not be recorded after a fatal error"
        );
    }
}
