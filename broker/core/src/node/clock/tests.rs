use super::*;
use crate::limits::CLOCK_CORRECTIONS_MAX;
use crate::metadata::testing::{cluster, incarnation, level_2, peer};
use crate::metadata::{Applied, ConfirmClocks, ConfirmIncarnation};

const START_MS: i64 = 1_800_000_000_000;
const MINUTE_MS: i64 = 60_000;
const HOUR_MS: i64 = 60 * MINUTE_MS;
const DAY_MS: i64 = 24 * HOUR_MS;
const ERROR_MS: i64 = 400 * DAY_MS;

struct Broker {
    id: BrokerId,
    detector: AnomalyDetector,
    now: Now,
}

impl Broker {
    fn start(id: u32, wall_ms: i64, last_wall_ms: Option<i64>, image: &mut Image) -> Broker {
        let mut broker = Broker {
            id: BrokerId(id),
            detector: AnomalyDetector::start(wall_ms, last_wall_ms),
            now: Now {
                monotonic_ms: 0,
                wall_ms,
            },
        };
        broker.observe(image);
        broker
    }

    fn restart(&mut self, wall_ms: i64, image: &mut Image) {
        let stored_ms = self.detector.trusted_wall_ms(self.now);
        *self = Broker::start(self.id.0, wall_ms, Some(stored_ms), image);
    }

    fn observe(&mut self, image: &mut Image) {
        if let Some(command) = self.detector.observe(image, self.id, self.now) {
            assert_eq!(image.apply(&command), Ok(Applied::ClockReported));
            assert_eq!(self.detector.observe(image, self.id, self.now), None);
        }
    }

    /// Advances both clocks, and then does the broker's periodic work.
    fn run(&mut self, duration_ms: i64, image: &mut Image) {
        self.now.monotonic_ms += duration_ms as u64;
        self.now.wall_ms += duration_ms;
        self.observe(image);
        let confirm = ConfirmIncarnation {
            broker: self.id,
            epoch: peer(image, self.id.0).epoch,
            incarnation: incarnation(9),
            time_ms: self.detector.time_to_report(self.now),
        };
        image.apply(&Command::ConfirmIncarnation(confirm)).unwrap();
        self.observe(image);
    }

    fn jump(&mut self, step_ms: i64, image: &mut Image) {
        self.now.wall_ms += step_ms;
        self.observe(image);
    }

    fn is_suspect(&mut self) -> bool {
        self.detector.is_suspect(self.now)
    }
}

fn confirm(image: &mut Image, revision: Revision, time_ms: i64) -> Applied {
    let confirm = ConfirmClocks { revision, time_ms };
    image.apply(&Command::ConfirmClocks(confirm)).unwrap()
}

fn confirm_all(image: &mut Image, time_ms: i64) {
    let revision = image.revision();
    assert_eq!(confirm(image, revision, time_ms), Applied::FindingsCleared);
}

/// Returns the brokers that have a finding, each with its last anomaly.
fn findings(image: &Image) -> Vec<(u32, ClockAnomaly)> {
    let findings = image.clock().findings.iter();
    findings.map(|it| (it.broker.0, it.last.anomaly)).collect()
}

/// Returns a cluster of three brokers, of which the first has reported its time.
fn running_cluster() -> (Image, Broker) {
    let mut image = cluster(3);
    let mut first = Broker::start(1, START_MS - MINUTE_MS, None, &mut image);
    first.run(MINUTE_MS, &mut image);
    (image, first)
}

#[test]
fn small_steps_and_a_short_downtime_are_trusted() {
    let (mut image, mut broker) = running_cluster();
    broker.run(100 * DAY_MS, &mut image);
    broker.jump(-9 * MINUTE_MS, &mut image);
    broker.restart(broker.now.wall_ms + 15 * MINUTE_MS, &mut image);
    assert!(!broker.is_suspect());
    assert_eq!(findings(&image), []);
}

#[test]
fn a_suspicion_outlasts_time_restarts_and_a_correction_until_it_is_confirmed() {
    for error_ms in [ERROR_MS, -ERROR_MS, -HOUR_MS] {
        let (mut image, mut broker) = running_cluster();
        for offset_ms in [error_ms, error_ms, 0] {
            broker.restart(START_MS + offset_ms, &mut image);
            assert!(broker.is_suspect(), "{error_ms} {offset_ms}");
        }
        broker.run(30 * DAY_MS, &mut image);
        assert!(broker.is_suspect());
        confirm_all(&mut image, broker.now.wall_ms);
        broker.observe(&mut image);
        assert!(!broker.is_suspect());
    }
}

#[test]
fn a_restart_right_after_the_confirmation_raises_no_new_finding() {
    let (mut image, mut broker) = running_cluster();
    let later_ms = START_MS + ERROR_MS;
    broker.restart(later_ms, &mut image);
    assert_eq!(findings(&image), [(1, ClockAnomaly::LongDowntime)]);
    confirm_all(&mut image, later_ms);
    broker.restart(later_ms, &mut image);
    assert!(!broker.is_suspect());
}

#[test]
fn a_running_cluster_vouches_for_a_long_downtime_and_exposes_a_new_brokers_clock() {
    let (mut image, mut first) = running_cluster();
    first.run(ERROR_MS, &mut image);
    let mut returned = Broker::start(2, first.now.wall_ms, Some(START_MS), &mut image);
    assert!(!returned.is_suspect());

    let mut new = Broker::start(3, first.now.wall_ms + ERROR_MS, None, &mut image);
    first.observe(&mut image);
    assert!(new.is_suspect() && first.is_suspect());
    assert_eq!(findings(&image), [(3, ClockAnomaly::LongDowntime)]);
}

#[test]
fn a_broker_that_starts_hours_ahead_in_a_running_cluster_expires_nothing_and_is_named() {
    let (mut image, mut first) = running_cluster();
    let mut ahead = Broker::start(2, START_MS + 9 * HOUR_MS, Some(START_MS), &mut image);
    ahead.restart(ahead.now.wall_ms, &mut image);
    assert!(ahead.is_suspect());
    ahead.run(MINUTE_MS, &mut image);
    first.run(MINUTE_MS, &mut image);
    assert!(ahead.is_suspect());
    ahead.observe(&mut image);
    assert_eq!(findings(&image), [(2, ClockAnomaly::Mismatch)]);

    confirm_all(&mut image, first.now.wall_ms);
    first.observe(&mut image);
    ahead.observe(&mut image);
    assert_eq!(findings(&image), [(2, ClockAnomaly::Mismatch)]);
}

#[test]
fn before_the_first_report_the_data_directory_exposes_a_clock_that_is_hours_ahead() {
    let mut image = cluster(3);
    let mut ahead = Broker::start(2, START_MS + 9 * HOUR_MS, Some(START_MS), &mut image);
    ahead.restart(ahead.now.wall_ms, &mut image);
    assert!(ahead.is_suspect());
}

#[test]
fn time_without_a_quorum_does_not_end_a_probation() {
    let (mut image, _) = running_cluster();
    let mut ahead = Broker::start(2, START_MS + 9 * HOUR_MS, None, &mut image);
    ahead.now.monotonic_ms += DAY_MS as u64;
    ahead.now.wall_ms += DAY_MS;
    ahead.observe(&mut image);
    assert!(ahead.is_suspect());
}

#[test]
fn after_hours_of_downtime_the_brokers_compare_their_clocks_before_anything_expires() {
    for offsets_ms in [[0, 0], [9 * HOUR_MS, 0], [0, 9 * HOUR_MS]] {
        let (mut image, _) = running_cluster();
        let mut brokers = [1, 2].map(|id| {
            let wall_ms = START_MS + 5 * HOUR_MS + offsets_ms[id as usize - 1];
            Broker::start(id, wall_ms, Some(START_MS), &mut image)
        });
        let do_agree = offsets_ms == [0, 0];
        for index in [0, 1, 0, 1, 0, 1] {
            brokers[index].run(MINUTE_MS, &mut image);
            assert!(do_agree || brokers[index].is_suspect(), "{offsets_ms:?}");
        }
        assert_eq!(findings(&image).is_empty(), do_agree);
        assert!(brokers.iter_mut().all(|it| it.is_suspect() != do_agree));
    }
}

#[test]
fn a_broker_without_a_witness_trusts_its_clock_after_hours_of_downtime() {
    let mut single = Broker::start(1, START_MS + DAY_MS, Some(START_MS), &mut cluster(1));
    assert!(!single.is_suspect());

    let (mut image, mut broker) = running_cluster();
    broker.restart(START_MS + DAY_MS, &mut image);
    for _ in 0..3 {
        assert!(broker.is_suspect());
        broker.run(MINUTE_MS, &mut image);
    }
    assert!(!broker.is_suspect());
}

#[test]
fn a_correction_delays_expiry_equally_whether_the_broker_runs_or_is_stopped() {
    for correct in [
        Broker::jump,
        |it: &mut Broker, step_ms, image: &mut Image| {
            it.restart(it.now.wall_ms + step_ms, image);
        },
    ] {
        let (mut image, mut broker) = running_cluster();
        correct(&mut broker, 30 * DAY_MS, &mut image);
        let now_ms = broker.now.wall_ms;
        confirm_all(&mut image, now_ms);
        let delay_ms = image.clock().repair().delay_ms(DAY_MS as u64, now_ms);
        assert_eq!(delay_ms, 30 * DAY_MS as u64);
    }
}

#[test]
fn the_delay_covers_the_downtime_before_a_start_with_a_clock_that_is_behind() {
    let downtime_ms = 5 * HOUR_MS;
    // Each list has the clock's offsets at successive starts.
    for offsets_ms in [
        vec![-ERROR_MS, 0],
        vec![-6 * HOUR_MS, 0],
        vec![DAY_MS, -ERROR_MS, -DAY_MS, DAY_MS, 0],
    ] {
        let (mut image, mut broker) = running_cluster();
        let mut true_ms = START_MS;
        for offset_ms in &offsets_ms {
            true_ms += downtime_ms;
            broker.restart(true_ms + offset_ms, &mut image);
        }
        confirm_all(&mut image, true_ms);
        let error_ms = offsets_ms.iter().min().unwrap().unsigned_abs();
        let delay_ms = image.clock().repair().delay_ms(DAY_MS as u64, true_ms);
        assert!(delay_ms >= error_ms, "{delay_ms} for {offsets_ms:?}");

        // A later correction does not inherit that error.
        broker.observe(&mut image);
        broker.run(DAY_MS, &mut image);
        broker.jump(HOUR_MS, &mut image);
        confirm_all(&mut image, broker.now.wall_ms);
        let latest = image.clock().corrections.last().unwrap();
        assert_eq!(latest.error_ms, HOUR_MS as u64);
    }
}

#[test]
fn an_old_error_delays_only_the_data_that_is_old_enough_to_carry_it() {
    let (mut image, mut broker) = running_cluster();
    let mut jump_and_wait = |step_ms, wait_ms, image: &mut Image| {
        broker.jump(step_ms, image);
        confirm_all(image, broker.now.wall_ms);
        broker.observe(image);
        broker.run(wait_ms, image);
        broker.now.wall_ms
    };
    jump_and_wait(ERROR_MS, 30 * DAY_MS, &mut image);
    for count in 1..=3 * CLOCK_CORRECTIONS_MAX as i64 {
        let now_ms = jump_and_wait(11 * MINUTE_MS, MINUTE_MS, &mut image);
        let repair = image.clock().repair();
        let delay_ms = |retention_ms: i64| repair.delay_ms(retention_ms as u64, now_ms) as i64;
        assert_eq!(delay_ms(DAY_MS), count * 11 * MINUTE_MS);
        assert_eq!(delay_ms(60 * DAY_MS), ERROR_MS + count * 11 * MINUTE_MS);
        assert!(image.clock().corrections.len() <= CLOCK_CORRECTIONS_MAX);
    }
}

#[test]
fn a_confirmation_does_not_clear_an_unseen_event() {
    let (mut image, mut broker) = running_cluster();
    broker.jump(HOUR_MS, &mut image);
    let seen = image.revision();
    broker.jump(HOUR_MS, &mut image);
    let applied = confirm(&mut image, seen, broker.now.wall_ms);
    assert_eq!(applied, Applied::NoChange);
    assert_eq!(image.clock().findings[0].event_count, 2);
}

#[test]
fn after_a_jump_data_expires_later_by_its_size_for_one_retention_period() {
    let (mut image, mut broker) = running_cluster();
    broker.jump(-HOUR_MS, &mut image);
    broker.jump(HOUR_MS, &mut image);
    assert_eq!(image.clock().findings[0].event_count, 1);
    confirm_all(&mut image, START_MS);
    broker.observe(&mut image);
    let delay_ms = |wall_ms| broker.detector.repair().delay_ms(DAY_MS as u64, wall_ms);
    assert_eq!(delay_ms(START_MS + DAY_MS - 1), HOUR_MS as u64);
    assert_eq!(delay_ms(START_MS + DAY_MS), 0);
}

#[test]
fn a_confirmation_shortens_the_deadlines_that_a_wrong_clock_has_set() {
    let (mut image, mut broker) = running_cluster();
    let time_ms = START_MS + ERROR_MS;
    image.pause_cleanup();
    image.apply(&Command::ScheduleCleanup { time_ms }).unwrap();
    let take = |id, time_ms| Command::TakeDisruptionToken {
        broker: BrokerId(id),
        time_ms,
    };
    image.apply(&take(1, time_ms)).unwrap();
    broker.jump(HOUR_MS, &mut image);
    confirm_all(&mut image, START_MS);
    let due = image.due_cleanup_command(START_MS + DAY_MS, false);
    assert_eq!(due, Some(Command::ResumeCleanup));
    image.apply(&take(2, START_MS + DAY_MS)).unwrap();
}

#[test]
fn below_the_feature_level_each_start_with_a_wrong_clock_waits_for_an_hour() {
    let mut image = level_2();
    let wrong_ms = START_MS + ERROR_MS;
    let mut broker = Broker::start(1, wrong_ms, Some(START_MS), &mut image);
    broker.run(59 * MINUTE_MS, &mut image);
    broker.restart(broker.now.wall_ms, &mut image);
    broker.run(59 * MINUTE_MS, &mut image);
    assert!(broker.is_suspect());
    broker.run(MINUTE_MS, &mut image);
    assert!(!broker.is_suspect());
    assert_eq!(image.clock(), level_2().clock());
}
