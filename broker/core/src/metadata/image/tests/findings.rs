//! Findings about past events: recording, merging, reporting and clearing them.

use headwater_log::Epochs;
use headwater_record::Offset;

use super::*;
use crate::health::{Finding, HealthReport, loss_finding};
use crate::limits::RECOVERY_GAP;
use crate::metadata::command::{CreateGroupsTopic, LostWrites};
use crate::metadata::wire::Outcome;
use crate::metadata::{ClearFindings, Reservation, ReserveOffsets};

const ORDERS: TopicId = topic_id(1);
const PAYMENTS: TopicId = topic_id(2);
const GROUPS: TopicId = topic_id(3);

/// Applies a command, and checks that a follower and a restarted broker get the same image.
fn apply(image: &mut Image, command: Command) -> Applied {
    let before = image.clone();
    let result = image.apply(&command);
    let mut outcome = Outcome::decode(&Outcome::encode(&before, image, &result)).unwrap();
    assert_eq!(outcome.apply(&before).unwrap().unwrap_or(before), *image);
    assert_eq!(Image::decode(&image.encode()).as_ref(), Ok(&*image));
    result.unwrap()
}

/// Each partition's leader reports that its log ends at `end`, and reserves 1,000 more offsets.
fn reserve(image: &mut Image, topic: TopicId, end: u64, time_ms: i64) {
    let partitions = image.topic_by_id(topic).unwrap().keyed_partitions();
    let end = Offset::new(end);
    let reservations = partitions.map(|(key, partition)| Reservation {
        partition: key,
        leader_epoch: partition.leader_epoch,
        epochs: Epochs::from_entries(&[(partition.leader_epoch, end)]).unwrap(),
        end,
        count: 1_000,
        deleted_end: Offset::ZERO,
        lacks_committed: false,
        time_ms,
    });
    let command = ReserveOffsets {
        broker: BrokerId(1),
        reservations: reservations.collect(),
    };
    apply(image, Command::ReserveOffsets(command));
}

fn restart(image: &mut Image, lost_writes: LostWrites) {
    let mut register = registration(1, &[100 + u128::from(image.revision().0)]);
    let recorded = image.broker(BrokerId(1)).unwrap().incarnation;
    register.incarnations.insert(0, recorded);
    register.lost_writes = lost_writes;
    apply(image, register.into());
}

fn lose_writes(image: &mut Image) {
    restart(image, LostWrites::Any);
}

/// Returns a single broker with two topics, whose partitions have lost the records from offset 100
/// on.
fn after_a_loss(partitions: u32) -> Image {
    let mut image = cluster(1);
    create_topic(&mut image, "orders", 1, partitions);
    create_topic(&mut image, "payments", 2, 1);
    let groups = CreateGroupsTopic {
        id: GROUPS,
        create_time_ms: 0,
    };
    apply(&mut image, Command::CreateGroupsTopic(groups));
    for topic in [ORDERS, PAYMENTS] {
        reserve(&mut image, topic, 0, 1);
    }
    assert_eq!(finding(&image), None);
    lose_writes(&mut image);
    for topic in [ORDERS, PAYMENTS] {
        reserve(&mut image, topic, 100, 5);
    }
    image
}

fn finding(image: &Image) -> Option<Finding> {
    loss_finding(image, |ms| format!("t{ms}"))
}

fn losses(image: &Image) -> String {
    let message = finding(image).map(|it| it.message).unwrap_or_default();
    message.replace("acknowledged records may be missing in ", "")
}

fn clear(image: &mut Image, revision: Revision, topic: Option<TopicId>) -> Applied {
    let command = ClearFindings { revision, topic };
    apply(image, Command::ClearFindings(command))
}

#[test]
fn a_loss_names_its_gap_and_stays_until_it_is_cleared() {
    let mut image = after_a_loss(1);
    let (seen, revision) = (finding(&image).unwrap(), image.revision());
    assert_eq!(
        losses(&image),
        "default/payments/0 within offsets 100 to 999 (t5); \
         default/orders/0 within offsets 100 to 999 (t5)"
    );
    let command = format!(
        "`headwater cluster clear-findings --revision {}`",
        revision.0
    );
    assert!(seen.remedy.ends_with(&command), "{}", seen.remedy);

    restart(&mut image, LostWrites::None);
    reserve(&mut image, ORDERS, 1_500, 6);
    assert_eq!(finding(&image), Some(seen));
    clear(&mut image, revision, Some(ORDERS));
    assert_eq!(finding(&image).unwrap().subject, "default/payments");
    assert_eq!(clear(&mut image, revision, None), Applied::FindingsCleared);
    assert_eq!(finding(&image), None);
    assert_eq!(clear(&mut image, revision, None), Applied::NoChange);
}

#[test]
fn a_later_loss_merges_and_is_not_cleared_unseen() {
    let mut image = after_a_loss(1);
    let seen = image.revision();
    lose_writes(&mut image);
    reserve(&mut image, ORDERS, 1_200, 9);
    clear(&mut image, seen, None);
    assert_eq!(
        losses(&image),
        "default/orders/0 within offsets 100 to 1999 (2 losses from t5 to t9)"
    );
}

#[test]
fn a_log_with_every_granted_offset_has_lost_nothing() {
    let mut image = after_a_loss(1);
    let seen = image.revision();
    clear(&mut image, seen, None);
    lose_writes(&mut image);
    reserve(&mut image, ORDERS, 2_000, 9);
    assert_eq!(finding(&image), None);
}

#[test]
fn a_topic_without_gaps_names_the_first_offset() {
    let mut image = after_a_loss(1);
    reserve(&mut image, GROUPS, 0, 6);
    lose_writes(&mut image);
    reserve(&mut image, GROUPS, 7, 9);
    let expected = "headwater/__headwater_groups/0 from offset 7 on (t9)";
    assert!(losses(&image).contains(expected), "{}", losses(&image));
}

#[test]
fn findings_leave_with_their_topic() {
    let mut image = after_a_loss(3);
    let delete = DeleteTopic {
        id: ORDERS,
        tiered: false,
    };
    apply(&mut image, Command::DeleteTopic(delete));
    assert_eq!(image.recorded_findings(None).len(), 1);

    let payments = image.topic_by_id(PAYMENTS).unwrap().clone();
    image.import_topic(&payments);
    assert_eq!(image.recorded_findings(None).len(), 1);
    assert!(image.is_intact());
    image.remove_topic(PAYMENTS);
    assert_eq!(image.recorded_findings(None), []);
    assert!(image.is_intact());
}

#[test]
fn a_restore_keeps_the_findings_of_its_topics() {
    let mut image = after_a_loss(1);
    let expected = finding(&image);
    reserve(&mut image, GROUPS, 0, 6);
    lose_writes(&mut image);
    reserve(&mut image, GROUPS, 7, 9);
    assert_ne!(finding(&image), expected);
    let cluster = image.cluster().unwrap();
    let restored = Image::restored(image, cluster, ProducerId(1));
    assert_eq!(finding(&restored), expected);
    assert_eq!(Image::decode(&restored.encode()), Ok(restored));
}

#[test]
fn a_recovery_is_reported_like_any_other_loss() {
    let mut image = after_a_loss(1);
    let seen = image.revision();
    clear(&mut image, seen, None);
    let mut image = image.into_recovered(BrokerId(1)).unwrap();
    reserve(&mut image, ORDERS, 1_200, 9);
    let last = RECOVERY_GAP + 1_999;
    let expected = format!("default/orders/0 within offsets 1200 to {last} (t9)");
    assert_eq!(losses(&image), expected);
}

#[test]
fn a_report_on_many_losses_says_that_it_is_cut_short() {
    let image = after_a_loss(100);
    let (finding, losses) = (finding(&image).unwrap(), losses(&image));
    let start = "101 partitions, of which only the latest 8 are shown: default/payments/0 ";
    assert!(losses.starts_with(start), "{losses}");
    assert_eq!(losses.matches("within offsets").count(), 8);
    assert!(finding.remedy.contains("clear-findings --dry-run`"));
}

#[test]
fn a_merged_report_has_the_recorded_losses_of_one_broker() {
    let recorded = finding(&after_a_loss(1)).unwrap();
    let local = Finding::unrecorded_loss("default/orders/0", "");
    let reports = vec![
        (BrokerId(1), HealthReport::from_iter([recorded.clone()])),
        (BrokerId(2), HealthReport::from_iter([recorded, local])),
    ];
    let merged = HealthReport::merge(BrokerId(1), reports, &[], |id| id.to_string());
    let sources = Vec::from_iter(merged.findings.into_iter().map(|it| it.brokers));
    assert_eq!(sources, [vec![], vec![BrokerId(2)]]);
}
