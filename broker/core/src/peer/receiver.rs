//! The receiving side of a stream of forwarded batches.

use std::collections::{BTreeMap, BTreeSet};

use headwater_log::PartitionKey;

use crate::limits::REQUEST_OVERHEAD_BYTES;
use crate::replica::{Order, OrderStream};

/// Returns the memory that a request of `bytes` reserves until its outcome. A request that exceeds
/// the whole budget reserves all of it, so that it is admitted once it is alone.
///
/// Forwarded batches have their own budget, which local clients cannot exhaust. Otherwise two
/// brokers that forward to each other could deadlock, each waiting for the other to free memory.
pub fn request_memory_bytes(bytes: usize, budget_bytes: usize) -> usize {
    bytes
        .saturating_add(REQUEST_OVERHEAD_BYTES)
        .min(budget_bytes)
}

/// A local stream whose ordering state must be dropped from these partitions.
pub type ClosedStream = (OrderStream, BTreeSet<PartitionKey>);

/// Maps the produce streams of another broker's clients to local streams.
///
/// The mapping ends with the stream between the brokers. A window that continues on the next such
/// stream does not start at position 0 there, so the replica rejects it: the lost stream may have
/// dropped its earlier batches.
#[derive(Default)]
pub struct AppendReceiver {
    streams: BTreeMap<OrderStream, ClosedStream>,
}

impl AppendReceiver {
    /// Translates a batch's position to a local stream, which `open_stream` allocates on first use.
    pub fn local_order(
        &mut self,
        order: Order,
        key: PartitionKey,
        open_stream: impl FnOnce() -> OrderStream,
    ) -> Order {
        let entry = self.streams.entry(order.stream);
        let (stream, keys) = entry.or_insert_with(|| (open_stream(), BTreeSet::new()));
        keys.insert(key);
        Order {
            stream: *stream,
            ..order
        }
    }

    /// Handles [`ForwardRequest::StreamEnded`](super::ForwardRequest::StreamEnded).
    pub fn end_stream(&mut self, stream: OrderStream) -> Option<ClosedStream> {
        self.streams.remove(&stream)
    }

    /// Ends all streams, because the stream between the brokers has ended.
    pub fn disconnect(&mut self) -> impl Iterator<Item = ClosedStream> + use<> {
        std::mem::take(&mut self.streams).into_values()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ids::PartitionIdx;
    use crate::metadata::testing::topic_id;

    #[test]
    fn each_remote_stream_has_one_local_stream_until_it_ends() {
        let [first, second] = [0, 1].map(|it| topic_id(1).partition(PartitionIdx(it)));
        let mut receiver = AppendReceiver::default();
        let mut local = |remote, key, next| {
            let order = Order {
                stream: OrderStream(remote),
                window: 0,
                position: 0,
            };
            let order = receiver.local_order(order, key, || OrderStream(next));
            order.stream.0
        };
        let streams = [
            local(1, first, 10),
            local(1, second, 11),
            local(2, first, 12),
        ];
        assert_eq!(streams, [10, 10, 12]);
        let ended = receiver.end_stream(OrderStream(1));
        assert_eq!(ended, Some((OrderStream(10), [first, second].into())));
        let rest: Vec<_> = receiver.disconnect().collect();
        assert_eq!(rest, [(OrderStream(12), [first].into())]);
    }
}
