//! A simple model of the dead-letter topic. It has no replicas, and never loses a dead letter that
//! a call has reported as written.

use headwater_core::group::queue::limits::DEAD_LETTER_TIMEOUT_MS;
use headwater_core::group::queue::{DeadLetterCall, DeadLetterResult};
use headwater_core::groups_topic::{DriverInput, Input};
use headwater_record::Offset;

use super::{QueueEvent, QueueFault};
use crate::cluster::machine::MachineId;
use crate::cluster::process::ProcessId;
use crate::cluster::simulation::{Phase, Simulation};

impl Simulation {
    pub(in crate::cluster) fn write_dead_letters(
        &mut self,
        broker: MachineId,
        call: DeadLetterCall,
    ) {
        let index = self
            .queues
            .index_of(&call.group)
            .expect("only queues have dead letters");
        let process = self.process(broker).expect("the broker is running").id;
        self.note(format_args!("{broker} starts {call:?}"));
        let stamp = self.stamp(broker, index);
        // Skip the check while the cluster is rebuilt after a disaster. A surviving broker keeps
        // working with its old queue state, until the new cluster's first start resets the queues.
        if self.phase != Phase::Rebuilding {
            self.queues.queues[index]
                .check
                .on_dead_letter_call(&call, stamp);
        }
        if self.has_queue_fault(QueueFault::DeadLetterTopicMissing, 15) {
            self.queues.queues[index].blocked_until_ms =
                self.now_ms + self.rng.within(2_000, 20_000);
        }
        let start = call.ranges[0].offsets.start;
        let end = call.ranges[call.ranges.len() - 1].offsets.end;
        let middle = Offset::new(self.rng.within(start.get(), end.get() - 1));
        let (written_end, error) = if self.now_ms < self.queues.queues[index].blocked_until_ms {
            (Offset::ZERO, Some("the topic does not exist"))
        } else if self.has_queue_fault(QueueFault::DeadLettersFailed, 150) {
            (middle, Some("the append has failed"))
        } else if self.has_queue_fault(QueueFault::DeadLettersPartial, 200) {
            (middle, None)
        } else {
            (end, None)
        };
        let delay_ms = if self.has_queue_fault(QueueFault::DeadLettersLate, 30) {
            *self.rng.choose(&[0, 0, DEAD_LETTER_TIMEOUT_MS]) + self.rng.below(4_000)
        } else {
            self.rng.within(2, 300)
        };
        let result = DeadLetterResult {
            call,
            written_end,
            error: error.map(str::to_owned),
        };
        self.after_queue_event(delay_ms, QueueEvent::DeadLetters(process, Box::new(result)));
        self.inject_coordinator_crash(broker, QueueFault::CrashAtDeadLetters, 20);
    }

    pub(super) fn finish_dead_letters(
        &mut self,
        process: ProcessId,
        result: Box<DeadLetterResult>,
    ) {
        if self
            .process(process.machine)
            .is_none_or(|it| it.id != process)
        {
            return;
        }
        self.note(format_args!("{process} has {result:?}"));
        let index = self
            .queues
            .index_of(&result.call.group)
            .expect("only queues have dead letters");
        let queue = &mut self.queues.queues[index];
        queue.check.on_dead_letters_written(&result);
        let partition = queue.coordinator_partition();
        let input = Input::DeadLettersWritten(result);
        self.push_to_coordinator(process.machine, partition, DriverInput::Coordinator(input));
    }
}
