//! Streams of forwarded batches, with the receiver's memory and HTTP/2 flow control.

use std::collections::{BTreeMap, VecDeque};

use headwater_core::ids::BrokerId;
use headwater_core::peer::{
    AppendReceiver, AppendSender, ClosedStream, ForwardRequest, TrafficClass, request_memory_bytes,
};
use headwater_core::replica::{Input, OrderStream, Rejection};
use headwater_record::Offset;

use super::proxy::ClientStream;
use super::{ProcessId, Reply, Serving};
use crate::cluster::check::Exemption;
use crate::cluster::clients::ProduceRequest;
use crate::cluster::faults::Fault;
use crate::cluster::machine::MachineId;
use crate::cluster::simulation::{Phase, Simulation};
use crate::cluster::stream::{Direction, Frame, StreamId};

/// Bound for the time that a forwarded batch waits for memory in a cluster without faults. It is
/// below the time after which a blocked follower leaves the ISR.
const MEMORY_WAIT_MS_MAX: u64 = 8_000;
/// Time after a fault in which a batch may still hold memory.
const FAULT_EFFECT_MS: u64 = 25_000;

pub(in crate::cluster) enum ForwardFrame {
    Request(Box<ForwardRequest<ProduceRequest>>),
    /// The leader has read this many bytes.
    WindowUpdate(usize),
    Outcome(u64, Result<Offset, Rejection>),
}

/// Identifies a forwarded batch on its leader.
pub(in crate::cluster) struct ForwardedBatch {
    stream: StreamId,
    number: u64,
    memory_bytes: usize,
}

#[derive(Default)]
pub(super) struct Forwarding {
    /// The produce streams of this broker's clients, by producer.
    pub(super) clients: BTreeMap<usize, ClientStream>,
    last_order_stream: u64,
    outbound: BTreeMap<BrokerId, Outbound>,
    inbound: BTreeMap<StreamId, Inbound>,
    /// Memory of the batches that were read and have no outcome yet.
    used_bytes: usize,
}

#[derive(Default)]
struct Outbound {
    sender: AppendSender<ProduceRequest, ProduceRequest>,
    stream: Option<StreamId>,
    /// Bytes that were sent and that the leader has not read.
    unread_bytes: usize,
}

struct Inbound {
    client: ProcessId,
    receiver: AppendReceiver,
    /// Messages in the socket buffer, each with its arrival time.
    unread: VecDeque<(u64, ForwardRequest<ProduceRequest>)>,
}

fn size(request: &ForwardRequest<ProduceRequest>) -> usize {
    match request {
        ForwardRequest::Batch { batch, .. } => batch.batch.bytes().len(),
        ForwardRequest::StreamEnded(_) => 0,
    }
}

impl Serving {
    pub(super) fn open_order_stream(&mut self) -> OrderStream {
        self.forwarding.last_order_stream += 1;
        OrderStream(self.forwarding.last_order_stream)
    }

    pub(super) fn close_order_stream(&mut self, (stream, keys): ClosedStream) {
        for key in keys {
            let shard = self.replicas.shard(key);
            shard.push_input(key, Input::StreamClosed(stream));
        }
        for outbound in self.forwarding.outbound.values_mut() {
            outbound.sender.end_stream(stream);
        }
    }
}

impl Simulation {
    pub(super) fn forward_batch(
        &mut self,
        id: MachineId,
        leader: BrokerId,
        request: ProduceRequest,
    ) {
        if let Some(serving) = self.serving(id) {
            let outbound = serving.forwarding.outbound.entry(leader).or_default();
            outbound.sender.push(request.clone(), request);
            self.send_forwarded(id, leader);
        }
    }

    fn outbound(&mut self, id: MachineId, leader: BrokerId) -> Option<&mut Outbound> {
        self.serving(id)?.forwarding.outbound.get_mut(&leader)
    }

    /// Opens the stream to a leader if necessary, and sends as much as its window allows.
    fn send_forwarded(&mut self, id: MachineId, leader: BrokerId) -> Option<()> {
        let outbound = self
            .outbound(id, leader)
            .filter(|it| it.sender.needs_stream())?;
        let stream = outbound
            .stream
            .or_else(|| self.open_forward_stream(id, leader));
        let Some(stream) = stream.filter(|it| self.streams.is_client_open(*it)) else {
            let outbound = self.outbound(id, leader)?;
            (outbound.stream, outbound.unread_bytes) = (None, 0);
            for (request, rejection) in outbound.sender.disconnect() {
                self.check
                    .counts
                    .count("batches failed by a forwarding stream");
                self.respond_to_producer(id, request, Err(rejection));
            }
            return None;
        };
        let window_bytes = self.scenario.forward_window_bytes;
        loop {
            let outbound = self
                .outbound(id, leader)
                .filter(|it| it.unread_bytes < window_bytes)?;
            let request = outbound.sender.next_request()?;
            outbound.unread_bytes += size(&request);
            let frame = Frame::Forward(ForwardFrame::Request(Box::new(request)));
            self.send_frame(stream, Direction::ToServer, frame);
        }
    }

    fn open_forward_stream(&mut self, id: MachineId, leader: BrokerId) -> Option<StreamId> {
        let target = self.resolve(id, leader)?;
        self.accepting(target)?;
        let (client, server) = (self.process(id)?.id, self.process(target)?.id);
        let stream = self.connect(client, server)?;
        let inbound = Inbound {
            client,
            receiver: AppendReceiver::default(),
            unread: VecDeque::new(),
        };
        self.serving(target)?
            .forwarding
            .inbound
            .insert(stream, inbound);
        self.outbound(id, leader)?.stream = Some(stream);
        Some(stream)
    }

    pub(in crate::cluster) fn on_forward_frame(
        &mut self,
        id: MachineId,
        stream: StreamId,
        frame: ForwardFrame,
    ) -> Option<()> {
        let now_ms = self.now_ms;
        let forwarding = &mut self.serving(id)?.forwarding;
        let mut outbound = forwarding.outbound.iter_mut();
        let outbound = outbound.find(|(_, it)| it.stream == Some(stream));
        match frame {
            ForwardFrame::Request(request) => {
                let request = *request;
                let inbound = forwarding.inbound.get_mut(&stream)?;
                inbound.unread.push_back((now_ms, request));
                self.read_forwarded(id);
            }
            ForwardFrame::WindowUpdate(bytes) => {
                let (&leader, outbound) = outbound?;
                outbound.unread_bytes -= bytes;
                self.send_forwarded(id, leader);
            }
            ForwardFrame::Outcome(number, result) => {
                let request = outbound?.1.sender.complete(number)?;
                self.check.counts.count("outcomes of forwarded batches");
                self.respond_to_producer(id, request, result);
            }
        }
        Some(())
    }

    /// Reads forwarded messages in the order of their arrival, for as long as there is memory.
    fn read_forwarded(&mut self, id: MachineId) {
        while self.read_next_forwarded(id).is_some() {}
        self.flush(id);
    }

    fn read_next_forwarded(&mut self, id: MachineId) -> Option<()> {
        let budget_bytes = self.scenario.forward_memory_bytes;
        let serving = self.serving(id)?;
        let Forwarding {
            inbound,
            used_bytes,
            last_order_stream,
            ..
        } = &mut serving.forwarding;
        let waiting = inbound.iter_mut().filter(|(_, it)| !it.unread.is_empty());
        let (&stream, inbound) = waiting.min_by_key(|(_, it)| it.unread[0].0)?;
        let bytes = size(&inbound.unread[0].1);
        let memory_bytes = request_memory_bytes(bytes, budget_bytes);
        if bytes > 0 && *used_bytes + memory_bytes > budget_bytes {
            return None;
        }
        match inbound.unread.pop_front()?.1 {
            ForwardRequest::StreamEnded(ended) => {
                if let Some(closed) = inbound.receiver.end_stream(ended) {
                    serving.close_order_stream(closed);
                }
            }
            ForwardRequest::Batch { number, mut batch } => {
                *used_bytes += memory_bytes;
                let open_stream = || {
                    *last_order_stream += 1;
                    OrderStream(*last_order_stream)
                };
                let local = |order| inbound.receiver.local_order(order, batch.key, open_stream);
                batch.order = batch.order.map(local);
                let (key, append) = (batch.key, batch.to_append());
                let forwarded = ForwardedBatch {
                    stream,
                    number,
                    memory_bytes,
                };
                serving.storage.charge(bytes);
                let shard = serving.replicas.shard(key);
                shard.append(key, append, Reply::Forwarded(batch, forwarded));
                let frame = Frame::Forward(ForwardFrame::WindowUpdate(bytes));
                self.send_frame(stream, Direction::ToClient, frame);
            }
        }
        Some(())
    }

    /// Sends the outcome of a forwarded batch, and frees its memory.
    pub(super) fn complete_forwarded(
        &mut self,
        id: MachineId,
        batch: ForwardedBatch,
        result: Result<Offset, Rejection>,
    ) {
        let frame = Frame::Forward(ForwardFrame::Outcome(batch.number, result));
        self.send_frame(batch.stream, Direction::ToClient, frame);
        // A fault at a random time rarely falls between an append and its outcome.
        let may_reset = self.scenario.faults.contains(&Fault::ConnectionReset);
        if may_reset && self.phase == Phase::Faults && self.rng.per_mille(20) {
            self.check.counts.count_fault(Fault::ConnectionReset);
            self.close_client(batch.stream);
        }
        if let Some(serving) = self.serving(id) {
            serving.forwarding.used_bytes -= batch.memory_bytes;
            // The caller is executing effects, and flushes afterwards.
            while self.read_next_forwarded(id).is_some() {}
        }
    }

    /// Whether unread batches of `client` fill the window of the connection on which it fetches
    /// from `server`. A connection's window is as small as a stream's, as by default in HTTP/2.
    pub(in crate::cluster) fn are_fetches_blocked(
        &self,
        client: ProcessId,
        server: MachineId,
    ) -> bool {
        let process = self.machine(server).process.as_ref();
        let state = process.and_then(|it| it.metadata.as_ref().zip(it.serving.as_ref()));
        state.is_some_and(|(metadata, serving)| {
            let connection = |class: TrafficClass| class.connection(&metadata.image);
            let inbound = serving.forwarding.inbound.values();
            let unread = inbound
                .filter(|it| it.client == client)
                .flat_map(|it| &it.unread);
            connection(TrafficClass::Appends) == connection(TrafficClass::Replication)
                && unread.map(|(_, it)| size(it)).sum::<usize>()
                    >= self.scenario.forward_window_bytes
        })
    }

    /// Handles the streams that have closed, and checks that the others make progress.
    pub(super) fn tick_forwarding(&mut self, id: MachineId) -> Option<()> {
        let serving = self.machines[id.0].process.as_mut()?.serving.as_mut()?;
        let inbound = &mut serving.forwarding.inbound;
        let closed = inbound.extract_if(.., |stream, _| !self.streams.is_server_open(*stream));
        let closed: Vec<_> = closed
            .flat_map(|(_, mut it)| it.receiver.disconnect())
            .collect();
        let arrivals = inbound.values().filter_map(|it| Some(it.unread.front()?.0));
        let waiting_since_ms = arrivals.min();
        closed
            .into_iter()
            .for_each(|it| serving.close_order_stream(it));
        let leaders: Vec<BrokerId> = serving.forwarding.outbound.keys().copied().collect();
        for leader in leaders {
            self.send_forwarded(id, leader);
        }
        self.read_forwarded(id);
        let since_ms = waiting_since_ms?;
        self.check
            .counts
            .count("ticks at which forwarded batches wait for memory");
        let disturbed = self.machines.iter().map(|it| it.faults.disturbed_until_ms);
        let is_excused = since_ms < disturbed.max()? + FAULT_EFFECT_MS;
        // A transactional batch holds its memory until this broker's call to the transaction's
        // coordinator ends. If the network has lost or delayed such a call, other batches must wait
        // for that memory. So measure their wait only from the time by which the call has ended.
        let unblocked_ms = self.check.calls_disturbed_until_ms.get(&id);
        let is_in_time = |from_ms: &u64| self.now_ms < from_ms + MEMORY_WAIT_MS_MAX;
        assert!(
            is_excused
                || is_in_time(&since_ms)
                || Exemption::DisturbedCall.applies_if(unblocked_ms.is_some_and(is_in_time)),
            "{id} has read no forwarded batch since {since_ms} ms, although there is no fault"
        );
        Some(())
    }
}
