//! Streams between two broker processes. Like TCP, they deliver in order or not at all.

use std::collections::{BTreeMap, VecDeque};

use headwater_core::node::transfer::{Download, Notices};
use headwater_core::node::{FetchResponse, FetchUpdate};

use super::process::{ForwardFrame, ProcessId};
use super::simulation::{Event, Simulation};

/// A client closes a stream that has been blocked for this long, as its keepalive would.
const KEEPALIVE_TIMEOUT_MS: u64 = 4_000;
const RETRANSMISSION_MS: u64 = 200;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) struct StreamId(u64);

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Direction {
    ToServer,
    ToClient,
}

pub(super) enum Frame {
    Fetches(Vec<FetchUpdate>),
    FetchResponses(Vec<FetchResponse>),
    Notices(Notices),
    Download(Download),
    Forward(ForwardFrame),
}

impl Frame {
    fn is_large(&self) -> bool {
        match self {
            Frame::Fetches(_) | Frame::Notices(_) | Frame::Download(_) => false,
            Frame::Forward(frame) => matches!(frame, ForwardFrame::Request(_)),
            Frame::FetchResponses(responses) => responses.iter().any(|it| !it.batches.is_empty()),
        }
    }
}

struct Stream {
    client: ProcessId,
    server: ProcessId,
    /// After the client has closed the stream, its queued frames can still reach the server.
    is_client_open: bool,
    /// Indexed by [`Direction`].
    queues: [Queue; 2],
}

/// Frames in transit. A delivery is scheduled while there are any.
#[derive(Default)]
struct Queue {
    frames: VecDeque<Frame>,
    blocked_since_ms: Option<u64>,
}

#[derive(Default)]
pub(super) struct Streams(BTreeMap<StreamId, Stream>);

impl Streams {
    pub(super) fn is_client_open(&self, id: StreamId) -> bool {
        self.0.get(&id).is_some_and(|stream| stream.is_client_open)
    }

    pub(super) fn is_server_open(&self, id: StreamId) -> bool {
        self.0.contains_key(&id)
    }
}

impl Simulation {
    /// Opens a stream, unless the server is unreachable or paused.
    pub(super) fn connect(&mut self, client: ProcessId, server: ProcessId) -> Option<StreamId> {
        if self.is_cut(client.machine, server.machine)
            || self.remaining_pause_ms(server.machine).is_some()
        {
            return None;
        }
        let id = StreamId(self.next_id());
        let stream = Stream {
            client,
            server,
            is_client_open: true,
            queues: Default::default(),
        };
        self.streams.0.insert(id, stream);
        Some(id)
    }

    pub(super) fn send_frame(&mut self, id: StreamId, direction: Direction, frame: Frame) {
        let Some(stream) = self.streams.0.get_mut(&id).filter(|it| it.is_client_open) else {
            return;
        };
        let frames = &mut stream.queues[direction as usize].frames;
        frames.push_back(frame);
        if frames.len() == 1 {
            let delay_ms = self.network_delay_ms();
            self.schedule(delay_ms, Event::Deliver(id, direction));
        }
    }

    pub(super) fn close_client(&mut self, id: StreamId) {
        let Some(stream) = self.streams.0.get_mut(&id) else {
            return;
        };
        stream.is_client_open = false;
        stream.queues[Direction::ToClient as usize].frames.clear();
        if stream.queues[Direction::ToServer as usize]
            .frames
            .is_empty()
        {
            self.streams.0.remove(&id);
        }
    }

    pub(super) fn close_streams_of(&mut self, process: ProcessId) {
        self.streams.0.retain(|_, stream| stream.server != process);
        let streams = self.streams.0.iter();
        let opened = streams.filter(|(_, stream)| stream.client == process);
        for id in opened.map(|(id, _)| *id).collect::<Vec<StreamId>>() {
            self.close_client(id);
        }
    }

    /// Resets the streams from and to a process. Returns whether there were any.
    pub(super) fn reset_streams_of(&mut self, process: ProcessId) -> bool {
        let count = self.streams.0.len();
        let is_affected = |stream: &Stream| [stream.client, stream.server].contains(&process);
        self.streams.0.retain(|_, stream| !is_affected(stream));
        self.streams.0.len() < count
    }

    pub(super) fn deliver(&mut self, id: StreamId, direction: Direction) {
        let Some(stream) = self.streams.0.get(&id) else {
            return;
        };
        let (client, server) = (stream.client.machine, stream.server.machine);
        let (from, to) = match direction {
            Direction::ToServer => (client, server),
            Direction::ToClient => (server, client),
        };
        let frames = &stream.queues[direction as usize].frames;
        let is_blocked = self.is_cut(client, server)
            || (self.loses_large_messages(from) && frames.iter().any(Frame::is_large))
            || (matches!(frames.front(), Some(Frame::Fetches(_) | Frame::Download(_)))
                && self.are_fetches_blocked(stream.client, server))
            || self.remaining_pause_ms(to).is_some();
        let stream = self.streams.0.get_mut(&id).expect("the stream exists");
        let queue = &mut stream.queues[direction as usize];
        if is_blocked && !queue.frames.is_empty() {
            let since_ms = *queue.blocked_since_ms.get_or_insert(self.now_ms);
            if self.now_ms - since_ms >= KEEPALIVE_TIMEOUT_MS {
                self.close_client(id);
            }
            return self.schedule(RETRANSMISSION_MS, Event::Deliver(id, direction));
        }
        let (Queue { frames, .. }, is_client_open) = (std::mem::take(queue), stream.is_client_open);
        for frame in frames {
            match frame {
                Frame::Fetches(updates) => self.on_follower_fetches(to, id, updates),
                Frame::FetchResponses(responses) => self.on_fetch_responses(to, id, responses),
                Frame::Notices(notices) => _ = self.on_notices(to, id, notices),
                Frame::Download(download) => _ = self.on_download(to, id, download),
                Frame::Forward(frame) => _ = self.on_forward_frame(to, id, frame),
            }
        }
        if !is_client_open {
            self.close_client(id);
        }
    }
}
