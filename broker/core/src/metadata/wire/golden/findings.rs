//! Golden tests for the encoding of recorded findings.

use super::*;
use crate::metadata::wire::Outcome;
use crate::metadata::{Applied, ClearFindings, EventKind, FindingKey, GAPS_LEVEL, RecordedFinding};

#[test]
fn recorded_findings_keep_their_bytes() {
    let commands = [Some(topic_id(1)), None].map(|topic| {
        let revision = Revision(401);
        Command::ClearFindings(ClearFindings { revision, topic })
    });
    check(
        "metadata.Command-findings",
        &commands,
        encode_command,
        |bytes| decode_command(bytes).unwrap(),
    );

    let mut empty = decode_image(&encode_image(&image())).unwrap();
    empty.feature_level = GAPS_LEVEL;
    let mut recorded = empty.clone();
    recorded.revision = Revision(401);
    let finding = RecordedFinding {
        key: FindingKey {
            partition: partition_key(),
            kind: EventKind::Loss,
        },
        start: Offset::new(100),
        end: Some(Offset::new(200)),
        event_count: 2,
        first_time_ms: TIME_MS,
        last_time_ms: TIME_MS + 1,
        revision: recorded.revision,
    };
    recorded.findings.insert(finding.key, finding);
    recorded.update_derived(&empty);
    let mut cleared = recorded.clone();
    let result = cleared.apply(&commands[0]);
    let changes = [
        (&empty, &recorded, Ok(Applied::OffsetsReserved)),
        (&recorded, &cleared, result),
    ];
    let outcomes = changes.map(|(before, after, result)| {
        let bytes = Outcome::encode(before, after, &result);
        let applied = Outcome::decode(&bytes).unwrap().apply(before).unwrap();
        assert_eq!(applied.as_ref(), Some(after));
        bytes
    });
    check(
        "metadata.Outcome-findings",
        &outcomes,
        Vec::clone,
        <[u8]>::to_vec,
    );
}
