//! Tests how cleanup (retention, compaction and so on) is paused after a restore, and then resumed.

use prost::Message as _;

use super::*;
use crate::limits::CLEANUP_PAUSE_MS;
use crate::metadata::{Decision, RECOVERY_LEVEL, RegisterBroker};
use crate::pb::metadata as pb;

const START_MS: i64 = 1_800_000_000_000;
const END_MS: i64 = START_MS + CLEANUP_PAUSE_MS as i64;

fn recovered(feature_level: u32) -> Image {
    let image = Image {
        feature_level,
        ..cluster(3)
    };
    image.into_recovered(BrokerId(1)).unwrap()
}

/// Applies the command that is due, and returns the image as a restart would read it.
fn advance(image: &Image, wall_ms: i64) -> Image {
    let command = image.due_cleanup_command(wall_ms, false).unwrap();
    let decision = Decision::new(image, &command);
    assert_eq!(decision.result, Ok(Applied::CleanupPauseChanged));
    Image::decode(&decision.image.encode()).unwrap()
}

#[test]
fn the_pause_ends_a_day_after_the_first_start_and_keeps_the_feature_level() {
    for level in [6, 10, 12, FEATURE_LEVEL] {
        let mut image = advance(&recovered(level), START_MS);
        let later = Command::ScheduleCleanup {
            time_ms: END_MS + 1,
        };
        assert_eq!(image.apply(&later), Ok(Applied::NoChange));
        assert_eq!(image.cleanup_pause().unwrap().end_time_ms, Some(END_MS));
        assert_eq!(image.due_cleanup_command(END_MS - 1, false), None);
        assert_eq!(image.due_cleanup_command(END_MS, true), None);
        assert!(image.is_cleanup_paused());

        let mut image = advance(&image, END_MS);
        for command in [later, Command::ResumeCleanup] {
            assert_eq!(image.apply(&command), Ok(Applied::NoChange));
        }
        assert!(!image.is_cleanup_paused());
        assert_eq!(image.feature_level(), level);
    }
}

#[test]
fn a_second_disaster_restarts_the_pause() {
    let image = advance(&recovered(FEATURE_LEVEL), START_MS);
    let restored = Image::restored(image.clone(), image.cluster().unwrap(), ProducerId(0));
    for image in [restored, image.into_recovered(BrokerId(1)).unwrap()] {
        assert_eq!(image.cleanup_pause().unwrap().end_time_ms, None);
    }
}

#[test]
fn an_older_broker_can_neither_read_nor_join_a_paused_cluster() {
    let mut image = recovered(10);
    let stored = pb::Image::decode(&*image.encode()).unwrap();
    assert_eq!(stored.feature_level, RECOVERY_LEVEL);
    let needed = RECOVERY_LEVEL;
    let level = RECOVERY_LEVEL - 1;
    let join = Command::from(RegisterBroker {
        feature_level_max: level,
        ..registration(4, &[1])
    });
    assert_eq!(
        image.apply(&join),
        Err(Rejected::BrokerTooOld { needed, level })
    );
    image.apply(&Command::ResumeCleanup).unwrap();
    image.apply(&join).unwrap();
}
