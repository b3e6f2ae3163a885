//! Routes clients' requests: a broker serves, forwards or rejects them.

use headwater_core::peer::{Destination, Router};
use headwater_core::replica::{OrderStream, Rejection, StreamOrder};
use headwater_log::PartitionKey;
use headwater_record::Offset;

use super::{ProcessId, Reply, Serving};
use crate::cluster::clients::ProduceRequest;
use crate::cluster::machine::MachineId;
use crate::cluster::network::Message;
use crate::cluster::simulation::Simulation;

/// A batch's window in the produce stream that a client has opened to one process.
#[derive(Clone, Copy)]
pub(in crate::cluster) struct StreamWindow {
    pub(in crate::cluster) process: ProcessId,
    /// Increases whenever the client reconnects.
    pub(in crate::cluster) connection: u64,
    pub(in crate::cluster) window: u32,
}

/// The broker's side of a produce stream.
pub(super) struct ClientStream {
    connection: u64,
    id: OrderStream,
    order: StreamOrder,
    last_attempt: u64,
}

impl Serving {
    /// Gives a batch its position. Returns `None` if a later batch has overtaken it, which the
    /// client sees as a broken connection.
    fn assign_order(&mut self, request: &mut ProduceRequest, window: StreamWindow) -> Option<()> {
        let producer = request.id.producer;
        let current = self.forwarding.clients.get(&producer);
        if current.is_some_and(|it| request.attempt < it.last_attempt) {
            return None;
        }
        if current.is_none_or(|it| it.connection != window.connection) {
            let opened = ClientStream {
                connection: window.connection,
                id: self.open_order_stream(),
                order: StreamOrder::default(),
                last_attempt: 0,
            };
            if let Some(closed) = self.forwarding.clients.insert(producer, opened) {
                self.close_order_stream((closed.id, [request.key].into()));
            }
        }
        let stream = self.forwarding.clients.get_mut(&producer)?;
        stream.last_attempt = request.attempt;
        request.order = Some(stream.order.assign(stream.id, window.window));
        Some(())
    }
}

impl Simulation {
    /// Returns `None` if the machine accepts no requests.
    pub(in crate::cluster) fn route(
        &mut self,
        id: MachineId,
        key: PartitionKey,
        is_direct: bool,
    ) -> Option<Destination> {
        let is_open = self.accepting(id)?.replicas.partitions.contains_key(&key);
        let metadata = self.metadata(id)?;
        let router = Router {
            own_id: metadata.own_id,
            can_forward: true,
        };
        let leader = metadata.image.partition(key).and_then(|it| it.leader);
        Some(router.route(leader, is_open, is_direct))
    }

    pub(in crate::cluster) fn on_produce(
        &mut self,
        id: MachineId,
        mut request: ProduceRequest,
    ) -> Option<()> {
        let destination = self.route(id, request.key, request.is_direct)?;
        let process = self.process(id)?.id;
        let serving = self.serving(id)?;
        if let Some(window) = request.window {
            let window = Some(window).filter(|it| it.process == process)?;
            serving.assign_order(&mut request, window)?;
        }
        match destination {
            Destination::Local => {
                let (key, append) = (request.key, request.to_append());
                serving.storage.charge(request.batch.bytes().len());
                let shard = serving.replicas.shard(key);
                shard.append(key, append, Reply::Produce(request));
            }
            Destination::Forward(leader) => self.forward_batch(id, leader, request),
            Destination::Redirect(_) | Destination::Offline => {
                self.respond_to_producer(id, request, Err(Rejection::NotLeader));
            }
        }
        self.flush(id);
        Some(())
    }

    pub(in crate::cluster) fn on_delete_records(
        &mut self,
        id: MachineId,
        key: PartitionKey,
        before: Offset,
        is_direct: bool,
    ) -> Option<()> {
        match self.route(id, key, is_direct)? {
            Destination::Local => {
                let history = self.check.history(key);
                history.deletable_end = history.deletable_end.max(before);
                let shard = self.serving(id)?.replicas.shard(key);
                shard.delete_records(key, Some(before), Reply::DeleteRecords(key, before));
                self.flush(id);
                let replicas = self.check.image.partition(key)?.replicas.clone();
                self.trigger_fault(200, &replicas);
            }
            Destination::Forward(leader) => {
                self.check.counts.count("forwarded deletions of records");
                let target = self.resolve(id, leader)?;
                self.send(id, target, Message::DeleteRecords(key, before));
            }
            Destination::Redirect(_) | Destination::Offline => {}
        }
        Some(())
    }
}
