//! Writes and verifies `clock`, the fixture's broker with a wrong wall clock. The clock has raised
//! two findings. An administrator has cleared the first, but not the second.

use std::path::Path;

use headwater_core::metadata::{
    ClockAnomaly, ClockEvent, Command, ConfirmIncarnation, ReportClock,
};
use headwater_proto::v1;

use super::{UNTIERED_SETTINGS, copy, copy_of, now_ms, open_metadata};
use crate::Harness;

const BROKER_DIR: &str = "clock";
const HOUR_MS: i64 = 3_600_000;
const DOWNTIME_MS: i64 = 48 * HOUR_MS;

/// A test cannot set the clock of a broker in its own process. So this proposes the broker's
/// command while the broker is stopped. `error_ms` is negative for a clock that is behind.
fn report_event(data_dir: &Path, anomaly: ClockAnomaly, error_ms: i64) {
    let mut metadata = open_metadata(data_dir);
    let broker = metadata.image().brokers().next().unwrap().id;
    let time_ms = now_ms();
    let event = ClockEvent {
        anomaly,
        time_ms,
        expected_ms: time_ms - error_ms,
    };
    let command = Command::ReportClock(ReportClock { broker, event });
    metadata.propose(command).unwrap();
}

/// A running broker proposes this command only once a minute.
fn report_time(data_dir: &Path) {
    let mut metadata = open_metadata(data_dir);
    let broker = metadata.image().brokers().next().unwrap();
    let command = Command::ConfirmIncarnation(ConfirmIncarnation {
        broker: broker.id,
        epoch: broker.epoch,
        incarnation: broker.incarnation,
        time_ms: Some(now_ms()),
    });
    metadata.propose(command).unwrap();
}

pub(super) async fn write(root: &Path) {
    let harness = Harness::start_with(&UNTIERED_SETTINGS).await;
    harness.broker.stop().await.unwrap();
    report_event(harness.dir.path(), ClockAnomaly::LongDowntime, DOWNTIME_MS);

    let mut harness = Harness::start_on(harness.dir, &UNTIERED_SETTINGS).await;
    let clear = message!(ClearFindingsRequest {
        revision: harness.broker.image().revision().0 as i64,
        clock: true,
        caller_time_ms: now_ms()
    });
    let response = harness.cluster.clear_findings(clear).await.unwrap();
    assert!(!response.into_inner().clock_suspect);
    harness.broker.stop().await.unwrap();

    report_time(harness.dir.path());
    report_event(harness.dir.path(), ClockAnomaly::Mismatch, -HOUR_MS);
    report_event(harness.dir.path(), ClockAnomaly::Jump, 2 * HOUR_MS);
    copy(harness.dir.path(), &root.join(BROKER_DIR));
}

pub(super) async fn verify(root: &Path) {
    let dir = copy_of(&root.join(BROKER_DIR));
    // Check the state before the start, which adds an event if the fixture is older than a day.
    let clock = open_metadata(dir.path()).image().clock().clone();
    let corrections = Vec::from_iter(clock.corrections.iter().map(|it| it.error_ms));
    assert_eq!(corrections, [DOWNTIME_MS as u64]);
    let [finding] = clock.findings[..] else {
        panic!("{clock:?}");
    };
    assert_eq!(finding.event_count, 2);
    assert_eq!(finding.last.anomaly, ClockAnomaly::Jump);
    assert_eq!(clock.pending_error_ms, 2 * HOUR_MS as u64);
    assert_eq!(clock.earliest_behind_ms, Some(finding.first_time_ms));
    assert!((1..clock.event_revision.0).contains(&clock.confirmed_revision.0));
    assert_eq!(clock.time_ms, Some(clock.last_report.unwrap().time_ms));

    let mut harness = Harness::start_on(dir, &UNTIERED_SETTINGS).await;
    let list = message!(ClearFindingsRequest {
        clock: true,
        validate_only: true
    });
    let response = harness.cluster.clear_findings(list).await.unwrap();
    assert!(response.into_inner().clock_suspect);
    harness.broker.stop().await.unwrap();
}
