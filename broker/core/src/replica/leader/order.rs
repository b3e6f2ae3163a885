//! Ordering of produce streams. A *window* is a numbered run of a stream's batches. After one batch
//! is rejected, no later batch of the same window is appended; the client must start a new window.

use std::collections::HashMap;

use crate::replica::messages::{Order, OrderStream};

/// The current window of each stream that writes to a partition. An entry lives until its stream is
/// closed, so the number of open streams bounds the size.
#[derive(Debug, Default)]
pub(super) struct OrderWindows {
    streams: HashMap<OrderStream, Window>,
}

#[derive(Debug)]
struct Window {
    number: u32,
    next_position: u64,
}

impl OrderWindows {
    /// Whether everything before `order` in its window was appended.
    pub(super) fn is_next(&mut self, order: Order) -> bool {
        let window = self.streams.entry(order.stream).or_insert(Window {
            number: order.window,
            next_position: 0,
        });
        if window.number < order.window {
            *window = Window {
                number: order.window,
                next_position: 0,
            };
        }
        window.number == order.window && window.next_position == order.position
    }

    /// Records that the batch at `order` was appended. This is not called for a rejected batch, so
    /// `next_position` does not advance, and all later batches of that window are rejected too.
    pub(super) fn advance(&mut self, order: Order) {
        let window = self
            .streams
            .get_mut(&order.stream)
            .expect("is_next has made the entry");
        assert_eq!(window.next_position, order.position);
        window.next_position += 1;
    }

    /// Drops the state of a closed stream.
    pub(super) fn close(&mut self, stream: OrderStream) {
        self.streams.remove(&stream);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(window: u32, position: u64) -> Order {
        Order {
            stream: OrderStream(1),
            window,
            position,
        }
    }

    #[test]
    fn after_a_rejection_only_a_higher_window_continues() {
        let mut windows = OrderWindows::default();
        assert!(windows.is_next(at(0, 0)));
        windows.advance(at(0, 0));
        assert!(
            windows.is_next(at(0, 1)),
            "rejected for another reason, so not advanced"
        );
        assert!(!windows.is_next(at(0, 2)));
        assert!(!windows.is_next(at(0, 3)));
        assert!(windows.is_next(at(1, 0)));
        windows.advance(at(1, 0));
        assert!(
            !windows.is_next(at(0, 1)),
            "an older window never comes back"
        );
    }

    #[test]
    fn a_retry_of_the_rejected_position_is_possible() {
        let mut windows = OrderWindows::default();
        assert!(windows.is_next(at(0, 0)));
        assert!(windows.is_next(at(0, 0)));
    }

    #[test]
    fn streams_are_independent() {
        let mut windows = OrderWindows::default();
        assert!(windows.is_next(at(0, 0)));
        let other = Order {
            stream: OrderStream(2),
            window: 0,
            position: 0,
        };
        assert!(windows.is_next(other));
        windows.close(OrderStream(1));
        windows.advance(other);
    }
}
