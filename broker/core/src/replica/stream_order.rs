//! Numbers the batches that a client's produce stream sends to one partition.

use super::{Order, OrderStream};

/// The next position in a stream's current window, on the broker that the client is connected to.
///
/// Every batch takes a position. A batch that is rejected or lost on its way to the replica
/// therefore leaves a gap, which makes all later batches of the same window fail.
#[derive(Default)]
pub struct StreamOrder {
    window: u32,
    next_position: u64,
}

impl StreamOrder {
    /// Assigns a position to the next batch, which the client has sent in `window`.
    pub fn assign(&mut self, stream: OrderStream, window: u32) -> Order {
        if window > self.window {
            self.window = window;
            self.next_position = 0;
        }
        let position = self.next_position;
        if window == self.window {
            self.next_position += 1;
        }
        Order {
            stream,
            window,
            position,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn positions_restart_in_a_higher_window_and_skip_older_ones() {
        let mut order = StreamOrder::default();
        let positions = [3, 3, 4, 3, 4].map(|window| order.assign(OrderStream(1), window).position);
        assert_eq!(positions, [0, 1, 0, 1, 1]);
    }
}
