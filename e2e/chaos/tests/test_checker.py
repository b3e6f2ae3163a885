"""Each test breaks one rule in a correct history, and expects exactly the matching violations."""

import unittest

from chaos import topics
from chaos.checker import GROUP, Check, check_history, check_recreated, check_replica
from chaos.history import Ack, GroupOffset, History, Record
from chaos.report import Report
from chaos.topics import Partition

PARTITION = Partition("fsync-local", 0)
IDS = ["java:1", "sdk:1", "java:2", "java:10"]


def log_of(ids: list[str]) -> list[Record]:
    return [Record(offset, record_id) for offset, record_id in enumerate(ids)]


class CheckerTest(unittest.TestCase):
    def setUp(self) -> None:
        self.history = History()
        self.acknowledge(IDS)

    def acknowledge(self, ids: list[str]) -> None:
        for offset, record_id in enumerate(ids):
            self.history.sent[record_id] = PARTITION
            self.history.acks[record_id] = Ack(time=1, offset=offset)

    def read(self, consumer: str | None, offsets: list[int]) -> None:
        for offset in offsets:
            self.history.record_read(PARTITION, Record(offset, IDS[offset]), consumer)

    def assert_violates(self, ids: list[str], *checks: Check) -> None:
        violations = check_history(self.history, {PARTITION: log_of(ids)})
        self.assertEqual({violation.check for violation in violations}, set(checks), violations)

    def test_a_correct_history_passes(self) -> None:
        self.read("java", [0, 1, 2, 3])
        self.read(GROUP, [0, 1, 2, 1, 2, 3])
        self.read(None, [2, 0])
        self.assert_violates(IDS)

    def test_a_lost_record_is_found(self) -> None:
        self.assert_violates(IDS[:-1], Check.LOST)

    def test_a_lost_record_is_found_when_its_offset_was_reused(self) -> None:
        self.history.sent["sdk:2"] = PARTITION
        self.assert_violates([*IDS[:-1], "sdk:2"], Check.LOST)

    def test_a_lost_partition_is_found(self) -> None:
        checks = [violation.check for violation in check_history(self.history, {})]
        self.assertEqual(checks, [Check.LOST] * len(IDS))

    def test_a_duplicate_is_found(self) -> None:
        self.assert_violates([*IDS, IDS[-1]], Check.DUPLICATED)

    def test_a_duplicate_of_an_unacknowledged_record_is_found(self) -> None:
        self.history.sent["sdk:2"] = PARTITION
        self.assert_violates([*IDS, "sdk:2", "sdk:2"], Check.DUPLICATED)

    def test_reordered_records_are_found_although_their_offsets_are_as_acknowledged(self) -> None:
        reordered = ["java:1", "sdk:1", "java:10", "java:2"]
        self.acknowledge(reordered)
        self.assert_violates(reordered, Check.REORDERED)

    def test_records_of_different_producers_may_be_in_any_order(self) -> None:
        interleaved = ["java:1", "java:2", "java:10", "sdk:1"]
        self.acknowledge(interleaved)
        self.assert_violates(interleaved)

    def test_an_unacknowledged_record_may_be_missing_or_late(self) -> None:
        self.history.sent["java:3"] = PARTITION
        self.assert_violates(IDS)
        self.assert_violates([*IDS, "java:3"])

    def test_a_wrong_acknowledged_offset_is_found_and_an_unknown_one_passes(self) -> None:
        self.history.acks["sdk:1"] = Ack(time=1, offset=0)
        self.assert_violates(IDS, Check.MISPLACED)
        self.history.acks["sdk:1"] = Ack(time=1, offset=None)
        self.assert_violates(IDS)

    def test_a_record_in_the_wrong_partition_is_found(self) -> None:
        self.history.sent["sdk:2"] = Partition(PARTITION.topic, 1)
        self.assert_violates([*IDS, "sdk:2"], Check.UNSENT)

    def test_a_corrupt_value_is_found(self) -> None:
        value = topics.encode(PARTITION.topic, IDS[-1])
        self.assert_violates([*IDS[:-1], topics.decode(PARTITION.topic, value)])
        for corrupt in (value[:-1], value[:-1] + b"?", value.replace(b"java:10", b"java:11")):
            record_id = topics.decode(PARTITION.topic, corrupt)
            self.assert_violates([*IDS[:-1], record_id], Check.LOST, Check.UNSENT)

    def test_a_gap_in_the_offsets_is_found(self) -> None:
        self.history.sent["sdk:2"] = PARTITION
        logs = {PARTITION: [*log_of(IDS), Record(5, "sdk:2")]}
        checks = [violation.check for violation in check_history(self.history, logs)]
        self.assertEqual(checks, [Check.OFFSET_GAP])

    def test_an_allowed_gap_passes_once_and_hides_no_skipped_record(self) -> None:
        later = [Record(100, "sdk:2"), Record(101, "sdk:3")]
        self.history.sent |= {record.id: PARTITION for record in later}
        self.history.gaps_allowed[PARTITION] += 1

        def failed_checks(log: list[Record]) -> set[Check]:
            return {it.check for it in check_history(self.history, {PARTITION: log})}

        self.assertEqual(failed_checks([*log_of(IDS), *later]), set())
        two_gaps = [*log_of(IDS), later[0], Record(200, "sdk:3")]
        self.assertEqual(failed_checks(two_gaps), {Check.OFFSET_GAP})
        for consumer in ("java", GROUP):
            for record in [*log_of(IDS), later[1]]:
                self.history.record_read(PARTITION, record, consumer)
        self.assertEqual(failed_checks([*log_of(IDS), later[1]]), set())
        skipped = {Check.CONSUMER, Check.GROUP_SKIPPED}
        self.assertEqual(failed_checks([*log_of(IDS), *later]), skipped)

    def test_a_read_record_that_vanishes_or_changes_is_found(self) -> None:
        self.history.sent |= {"sdk:2": PARTITION, "sdk:3": PARTITION}
        self.history.record_read(PARTITION, Record(4, "sdk:2"), None)
        self.assert_violates(IDS, Check.READ_CHANGED)
        self.assert_violates([*IDS, "sdk:3"], Check.READ_CHANGED)

    def test_a_consumer_that_skips_rewinds_or_stalls_is_found(self) -> None:
        for offsets in ([0, 1, 3], [1, 2, 3], [0, 1, 1, 2, 3], [0, 1, 2], []):
            with self.subTest(offsets):
                self.setUp()
                self.assertEqual(self.history.position("java", PARTITION), 0)
                self.read("java", offsets)
                self.assert_violates(IDS, Check.CONSUMER)

    def test_a_group_that_skips_is_found(self) -> None:
        self.read(GROUP, [0, 1, 0, 3])
        self.assert_violates(IDS, Check.GROUP_SKIPPED)

    def test_a_committed_offset_that_goes_back_is_found(self) -> None:
        self.history.commits[PARTITION] += [GroupOffset(1, 2), GroupOffset(3, 4)]
        self.history.fetched_offsets[PARTITION] += [GroupOffset(0, 0), GroupOffset(2, 2)]
        self.assert_violates(IDS)
        self.history.fetched_offsets[PARTITION].append(GroupOffset(4, 2))
        self.assert_violates(IDS, Check.GROUP_REWOUND)

    def test_a_replica_that_differs_is_found(self) -> None:
        self.assertEqual(check_replica("replica", log_of(IDS), log_of(IDS)), [])
        for stored in (IDS[:2], [*IDS[:2], "sdk:2", IDS[3]]):
            (violation,) = check_replica("replica", log_of(stored), log_of(IDS))
            self.assertIn("differs from offset 2", violation.detail)

    def test_a_record_of_a_deleted_topic_is_found(self) -> None:
        logs = {PARTITION: log_of(IDS)}
        self.assertEqual(check_recreated({"sdk:2"}, logs), [])
        (violation,) = check_recreated({"sdk:1"}, logs)
        self.assertEqual(violation.check, Check.DELETED_REAPPEARED)

    def test_the_report_counts_the_violations(self) -> None:
        logs = {PARTITION: log_of(["java:2", "java:1", "java:10", "java:10"])}
        report = Report(7, 3, self.history, violations=check_history(self.history, logs))
        self.assertIn("FAILED: seed 7", report.render())
        self.assertIn("4 records acknowledged, 1 lost, 1 duplicated, 1 reordered", report.render())
