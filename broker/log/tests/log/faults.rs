//! Failing and full disks.

use crate::common::{Fixture, KEY, NOW, batch, batch_of_values, config, offsets};
use headwater_log::sim::{Fault, SimDisk, SimOp, Survival};
use headwater_log::{Log, LogError};
use headwater_record::{LeaderEpoch, Offset};

const EPOCH: LeaderEpoch = LeaderEpoch(5);

#[test]
fn after_a_failed_write_nothing_more_is_appended() {
    let fixture = Fixture::new();
    let mut log = fixture.open(config());
    fixture.append(&mut log, &batch(3, 0));
    let fault = fixture
        .disk
        .inject(Fault::once(SimOp::Write).on_path(".log"));
    let error = log.append(&batch(2, 1), EPOCH, NOW).unwrap_err();
    assert!(
        matches!(error, LogError::Io { .. }) && !error.is_full(),
        "{error}"
    );
    assert_eq!(fixture.disk.trigger_count(fault), 1);
    let error = log.append(&batch(2, 1), EPOCH, NOW).unwrap_err();
    assert!(matches!(error, LogError::Failed), "{error}");
    assert_eq!(log.end(), Offset::new(3));
    assert_eq!(offsets(&log.view()), [0, 1, 2], "reads still work");
}

#[test]
fn an_append_to_a_full_disk_leaves_nothing_behind_and_can_be_retried() {
    let fixture = Fixture::new();
    let mut log = fixture.open(config());
    let mut rejected_count = 0;
    let mut capacity_bytes = 0;
    while rejected_count < 200 {
        fixture.disk.set_capacity(capacity_bytes);
        let end = log.end();
        match log.append(&batch(3, 0), EPOCH, NOW) {
            Ok(appended) => assert_eq!(appended.base_offset, end),
            Err(error) => {
                assert!(error.is_full(), "{error}");
                assert_eq!(log.end(), end);
                assert_eq!(
                    segment_bytes(&fixture),
                    log.size_bytes(),
                    "nothing is left behind"
                );
                rejected_count += 1;
                capacity_bytes += 977;
            }
        }
    }
    assert!(
        log.segment_count() > 3,
        "segment rolls also hit the full disk"
    );
    fixture.disk.set_capacity(u64::MAX);
    fixture.append(&mut log, &batch(1, 1));
    fixture.sync(&mut log);
    let end = log.end();
    let (log, report) = fixture.reopen(config(), false);
    assert_eq!(report.truncation, None);
    assert_eq!(offsets(&log.view()), (0..end.get()).collect::<Vec<_>>());
}

#[test]
fn a_partial_write_on_a_full_disk_is_truncated() {
    let fixture = Fixture::new();
    let mut log = fixture.open(config());
    fixture.append(&mut log, &batch(3, 0));
    let fault = Fault::once(SimOp::Write).on_path(".log").disk_full();
    let fault = fixture.disk.inject(fault);
    let error = log.append(&batch(30, 1), EPOCH, NOW).unwrap_err();
    assert!(error.is_full(), "{error}");
    assert_eq!(fixture.disk.trigger_count(fault), 1);
    assert_eq!(segment_bytes(&fixture), log.size_bytes());
    fixture.append(&mut log, &batch(1, 2));
    assert_eq!(offsets(&log.view()), [0, 1, 2, 3]);
}

fn segment_bytes(fixture: &Fixture) -> u64 {
    fixture
        .disk
        .files()
        .into_iter()
        .filter(|(path, _)| path.extension().is_some_and(|kind| kind == "log"))
        .map(|(_, bytes)| bytes.len() as u64)
        .sum()
}

#[test]
fn a_failed_sync_is_an_error_of_its_job() {
    let fixture = Fixture::new();
    let mut log = fixture.open(config());
    for op in [SimOp::Sync, SimOp::SyncDir] {
        fixture.append(&mut log, &batch(3, 0));
        fixture.disk.inject(Fault::once(op));
        let job = log.sync_job().unwrap();
        assert!(matches!(
            job.run(),
            Err(LogError::Io { action: "sync", .. })
        ));
        assert_eq!(log.synced_end(), Offset::ZERO);
    }
}

#[test]
fn a_log_opens_after_a_failed_sync_has_lost_records_before_its_last_segment() {
    let mut truncated_count = 0;
    for seed in 0..20 {
        let fixture = Fixture::on(SimDisk::new(seed));
        let mut log = fixture.open(config());
        while log.segment_count() < 3 {
            fixture.append(&mut log, &batch(3, 0));
        }
        let fault = Fault::once(SimOp::Sync).on_path("00000000000000000000.log");
        fixture.disk.inject(fault);
        log.sync_job().unwrap().run().unwrap_err();
        drop(log);
        let (log, _) = Fixture::on(fixture.disk.snapshot()).reopen(config(), false);
        assert_eq!(offsets(&log.view()), Vec::from_iter(0..log.end().get()));
        truncated_count += usize::from(log.segment_count() == 1);
    }
    assert!(truncated_count > 0);
}

#[test]
fn synced_records_survive_a_failure_of_any_disk_call() {
    let ops = [
        SimOp::Open,
        SimOp::Read,
        SimOp::Write,
        SimOp::Sync,
        SimOp::Truncate,
        SimOp::Stat,
        SimOp::Rename,
        SimOp::Remove,
        SimOp::SyncDir,
    ];
    for op in ops {
        for calls in 0.. {
            let fixture = Fixture::new();
            let mut log = fixture.open(config());
            let fault = fixture.disk.inject(Fault::once(op).after(calls));
            let (mut synced, mut end_max) = (0, 0);
            let result = run_workload(&fixture, &mut log, &mut synced, &mut end_max);
            let fault_hits = fixture.disk.trigger_count(fault);
            drop(log);
            for survival in [
                Survival::Nothing,
                Survival::Everything,
                Survival::Seeded(calls),
            ] {
                let crashed = Fixture::on(fixture.disk.crash(survival));
                let (log, report) = crashed.reopen(config(), false);
                let context = format!("{op:?} {calls} {survival:?} {result:?} {report:?}");
                assert_eq!(report.damaged, [], "{context}");
                let end = log.end().get();
                assert!(
                    synced <= end && end <= end_max,
                    "{synced} {end} {end_max} {context}"
                );
                let expected: Vec<u64> = (log.local_start().get()..end).collect();
                assert!(offsets(&log.view()).ends_with(&expected), "{context}");
            }
            if fault_hits == 0 {
                break;
            }
        }
    }
}

/// Runs a mix of all operations, and stops at the first error, as the broker does.
fn run_workload(
    fixture: &Fixture,
    log: &mut Log,
    synced: &mut u64,
    end_max: &mut u64,
) -> Result<(), LogError> {
    let mut epoch = EPOCH;
    for n in 0..80 {
        *end_max = (*end_max).max(log.end().get() + 3);
        log.append(&batch_of_values(&[n, n, n]), epoch, NOW)?;
        if n % 10 == 9
            && let Some(job) = log.sync_job()
        {
            job.run()?;
            log.synced(job.end);
            fixture
                .env
                .marks
                .write(fixture.env.marks.shard_of(KEY), &[(KEY, job.end)])?;
            *synced = job.end.get();
        }
        if n == 35 || n == 65 {
            let to = log.end().get() - 9;
            *synced = (*synced).min(to);
            log.truncate(Offset::new(to))?;
            epoch = LeaderEpoch(epoch.0 + 1);
            log.begin_epoch(epoch).run()?;
            log.epoch_begun(epoch);
        }
        if n == 45 {
            log.drop_local(Offset::new(*synced))?.run()?;
            log.reclaim(1)?;
        }
        if n == 50 {
            log.advance_start(Offset::new(*synced))?.run()?;
            while log.reclaim(1)? {}
        }
    }
    Ok(())
}
