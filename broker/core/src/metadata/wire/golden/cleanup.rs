//! Golden tests for the encoding of the cleanup pause that follows a restore or a recovery.

use super::*;
use crate::metadata::wire::Outcome;

#[test]
fn a_pause_of_cleanup_keeps_its_bytes() {
    let commands = [
        Command::ScheduleCleanup { time_ms: TIME_MS },
        Command::ResumeCleanup,
    ];
    check(
        "metadata.Command-cleanup",
        &commands,
        encode_command,
        |bytes| decode_command(bytes).unwrap(),
    );
    let mut image = Image::empty_at(10);
    image.apply(&form_cluster()).unwrap();
    image.pause_cleanup();
    let outcomes = commands.map(|command| {
        let before = image.clone();
        let result = image.apply(&command);
        let bytes = Outcome::encode(&before, &image, &result);
        let applied = Outcome::decode(&bytes).unwrap().apply(&before).unwrap();
        assert_eq!(applied.as_ref(), Some(&image));
        bytes
    });
    check(
        "metadata.Outcome-cleanup",
        &outcomes,
        Vec::clone,
        <[u8]>::to_vec,
    );
}
