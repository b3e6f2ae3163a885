//! One broker process: its quorum member and its reconciler.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use headwater_core::ids::{BrokerId, IncarnationId, StorageId};
use headwater_core::limits::RESERVED_OFFSETS_MIN;
use headwater_core::metadata::{
    Command, EffectiveConfig, EncodedCommand, FEATURE_LEVEL, LostWrites, RegisterBroker,
};
use headwater_core::node::{Reconciler, ReconcilerConfig};
use headwater_core::quorum::{Context, Input, Message, Output, Quorum};
use headwater_core::step::Ticket;
use headwater_log::sim::SimDisk;
use headwater_log::{
    FileCache, Journal, JournalLimits, LogEnv, MarkStore, TopicDisposition, Trash,
};
use uuid::Uuid;

use super::RACK_COUNT;
use super::replicas::Replicas;

pub(super) struct Node {
    id: BrokerId,
    incarnation: IncarnationId,
    pub(super) quorum: Quorum,
    reconciler: Reconciler,
    pub(super) replicas: Replicas,
    /// Encoded messages, with their senders.
    pub(super) inbox: Vec<(BrokerId, Bytes)>,
    has_requested_unfencing: bool,
}

/// Returns the registration of a broker that has started `start_count` times.
pub(super) fn registration(id: BrokerId, start_count: u64) -> RegisterBroker {
    let incarnation = |number| IncarnationId(Uuid::from_u64_pair(id.0.into(), number));
    RegisterBroker {
        storage: StorageId(Uuid::from_u128(id.0.into())),
        incarnations: (1..=start_count).map(incarnation).collect(),
        node_name: format!("broker-{id}"),
        version: String::new(),
        feature_level_max: FEATURE_LEVEL,
        addresses: BTreeMap::new(),
        rack: format!("rack-{}", id.0 % RACK_COUNT),
        lost_writes: LostWrites::None,
    }
}

impl Node {
    pub(super) fn new(id: BrokerId, registration: &RegisterBroker, quorum: Quorum) -> Node {
        let config = ReconcilerConfig {
            producer_memory: headwater_log::ProducerMemory::new(96 << 20),
            tenants: Default::default(),
            defaults: EffectiveConfig::default(),
            background_sync_ms: 10_000,
            tier: None,
            index_interval_bytes: 4_096,
            segment_bytes_divisor: 1,
            reserved_offsets_min: RESERVED_OFFSETS_MIN,
        };
        Node {
            id,
            incarnation: *registration.incarnations.last().expect("it has started"),
            quorum,
            reconciler: Reconciler::new(id, config, empty_trash().expect("the disk works")),
            replicas: Replicas::default(),
            inbox: Vec::new(),
            has_requested_unfencing: false,
        }
    }

    /// Steps the quorum, and returns the messages to send. Takes from `commands` those that it has
    /// appended.
    pub(super) fn step(
        &mut self,
        context: &Context,
        commands: &mut Vec<EncodedCommand>,
    ) -> Vec<(BrokerId, Bytes)> {
        let messages = self.inbox.drain(..).map(|(from, bytes)| Input::Message {
            from,
            message: Message::decode(bytes).expect("a valid message"),
        });
        let proposed = std::mem::take(commands);
        let proposals = (0..).zip(&proposed).map(|(index, command)| Input::Propose {
            ticket: Ticket(index),
            command: command.clone(),
        });
        let outputs = self.quorum.step(context, messages.chain(proposals));
        let mut sent = Vec::new();
        for output in outputs.expect("the disk works") {
            match output {
                Output::Send { to, message } => sent.push((to, message.encode().into())),
                Output::NotLeader { ticket, .. } => {
                    commands.push(proposed[ticket.0 as usize].clone())
                }
                Output::Committed {
                    result: Some(Err(rejected)),
                    ..
                } => panic!("a command was rejected: {rejected}"),
                Output::Appended { .. } | Output::Committed { .. } => {}
            }
        }
        sent
    }

    /// Reconciles a new image once this process is registered, and returns its next command.
    pub(super) fn reconcile(&mut self) -> Option<Command> {
        let image = self.quorum.image();
        let broker = image
            .broker(self.id)
            .filter(|it| it.incarnation == self.incarnation)?;
        if image.revision() != self.reconciler.image().revision() {
            self.reconciler.reconcile(&mut self.replicas, image.clone());
        }
        if !std::mem::replace(&mut self.has_requested_unfencing, true) {
            return Some(Command::UnfenceBroker(broker.peer()));
        }
        self.replicas.leader_proposals.take_command(self.id)
    }
}

fn empty_trash() -> Result<Trash, headwater_log::LogError> {
    let disk = Arc::new(SimDisk::new(0));
    let marks = Arc::new(MarkStore::open(disk.clone(), 1)?);
    let limits = JournalLimits {
        block_bytes: 256 << 10,
        files_max: 16,
        ..JournalLimits::SMALL
    };
    let (journal, _) = Journal::open(disk.clone(), &marks, 1, limits, 1)?;
    let env = LogEnv {
        disk,
        marks,
        journal: Arc::new(journal),
        files: Arc::new(FileCache::new(1)),
    };
    Ok(Trash::open(env, |_| TopicDisposition::Keep)?.0)
}
