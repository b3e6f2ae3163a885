//! Golden tests for the encoding of the state of the wall clocks.

use super::*;
use crate::metadata::wire::Outcome;
use crate::metadata::{ClockAnomaly, ClockEvent, ConfirmClocks, GAPS_LEVEL, ReportClock};

#[test]
fn the_state_of_the_clocks_keeps_its_bytes() {
    let mut image = decode_image(&encode_image(&image())).unwrap();
    image.feature_level = GAPS_LEVEL;
    let broker = image.brokers().next().unwrap().peer();
    let report = |anomaly| {
        let event = ClockEvent {
            anomaly,
            time_ms: TIME_MS,
            expected_ms: TIME_MS - 100_000_000,
        };
        let broker = broker.broker;
        Command::ReportClock(ReportClock { broker, event })
    };
    let commands = [
        Command::ConfirmIncarnation(ConfirmIncarnation {
            broker: broker.broker,
            epoch: broker.epoch,
            incarnation: incarnation(1),
            time_ms: Some(TIME_MS),
        }),
        report(ClockAnomaly::LongDowntime),
        report(ClockAnomaly::Jump),
        report(ClockAnomaly::Mismatch),
        Command::ConfirmClocks(ConfirmClocks {
            revision: Revision(image.revision().0 + 4),
            time_ms: TIME_MS + 1,
        }),
    ];
    check(
        "metadata.Command-clock",
        &commands,
        encode_command,
        |bytes| decode_command(bytes).unwrap(),
    );

    let outcomes = commands.map(|command| {
        let before = image.clone();
        let result = image.apply(&command);
        let bytes = Outcome::encode(&before, &image, &result);
        let applied = Outcome::decode(&bytes).unwrap().apply(&before).unwrap();
        assert_eq!(applied.as_ref(), Some(&image));
        bytes
    });
    check(
        "metadata.Outcome-clock",
        &outcomes,
        Vec::clone,
        <[u8]>::to_vec,
    );
}

#[test]
fn a_clock_that_is_behind_keeps_its_bytes() {
    let mut image = decode_image(&encode_image(&image())).unwrap();
    image.feature_level = GAPS_LEVEL;
    let broker = image.brokers().next().unwrap().peer().broker;
    let event = ClockEvent {
        anomaly: ClockAnomaly::Jump,
        time_ms: TIME_MS - 100_000_000,
        expected_ms: TIME_MS,
    };
    let before = image.clone();
    let result = image.apply(&Command::ReportClock(ReportClock { broker, event }));
    check(
        "metadata.Outcome-clock-behind",
        &[Outcome::encode(&before, &image, &result)],
        Vec::clone,
        <[u8]>::to_vec,
    );
}
