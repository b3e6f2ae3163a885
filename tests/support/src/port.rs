//! Port allocation for servers that start later.

use std::net::{Ipv4Addr, TcpStream, UdpSocket};
use std::ops::Range;
use std::sync::Mutex;

const PORTS: Range<u16> = 12_000..32_000;
const BLOCK_SIZE: u16 = 100;

/// Returns a port that has no listener and that no running test process has allocated. A port is
/// never reused, because the server it was given to may not be listening yet or may be restarting.
/// The port is outside the ephemeral range, so a client that reconnects during a restart cannot
/// take it. The following port is never returned, because a local cluster derives its internal
/// port from its gRPC port.
///
/// The port is probed by connecting, not by binding. If it were bound, a child process spawned by
/// another thread at that moment would inherit the socket for a few milliseconds, and the port
/// would appear to have a listener.
pub fn free_port() -> u16 {
    static BLOCKS: Mutex<Blocks> = Mutex::new(Blocks::new());
    BLOCKS.lock().expect("the lock is not poisoned").next_port()
}

/// Divides TCP ports among test processes. A process claims a block by binding the block's first
/// port number for UDP.
struct Blocks {
    claims: Vec<UdpSocket>,
    unused: Range<u16>,
}

impl Blocks {
    const fn new() -> Blocks {
        Blocks {
            claims: Vec::new(),
            unused: 0..0,
        }
    }

    fn next_port(&mut self) -> u16 {
        let is_free = |port: &u16| {
            port.is_multiple_of(2) && TcpStream::connect((Ipv4Addr::LOCALHOST, *port)).is_err()
        };
        loop {
            if let Some(port) = self.unused.find(is_free) {
                return port;
            }
            // Try the blocks in random order. That makes it unlikely to reuse the ports of an
            // earlier test, to which its clients may still connect.
            let mut firsts = Vec::from_iter(PORTS.step_by(BLOCK_SIZE.into()));
            firsts.sort_by_cached_key(|_| rand::random::<u32>());
            let claim =
                |first: u16| Some((first, UdpSocket::bind((Ipv4Addr::LOCALHOST, first)).ok()?));
            let claimed = firsts.into_iter().find_map(claim);
            let (first, socket) = claimed.expect("a block of ports is unclaimed");
            self.claims.push(socket);
            self.unused = first..first + BLOCK_SIZE;
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn independent_allocators_return_no_port_twice() {
        let mut other = Blocks::new();
        let ports = (0..200).flat_map(|_| [free_port(), other.next_port()]);
        let with_following = ports.flat_map(|port| [port, port + 1]);
        assert_eq!(BTreeSet::from_iter(with_following).len(), 800);
    }
}
