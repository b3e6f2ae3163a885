//! Port allocation for servers that start later. The broker's and the CLI's tests also include this
//! file.

use std::collections::BTreeSet;
use std::net::{Ipv4Addr, TcpStream};
use std::sync::Mutex;

/// Returns a port that has no listener and that this process has not allocated before. A port is
/// never reused, because the server it was given to may not be listening yet or may be restarting.
/// The port is outside the ephemeral range, so a client that reconnects during a restart cannot
/// take it.
///
/// The port is probed by connecting, not by binding. If it were bound, a child process spawned by
/// another thread at that moment would inherit the socket for a few milliseconds, and the port
/// would appear to have a listener.
pub fn free_port() -> u16 {
    static ALLOCATED: Mutex<BTreeSet<u16>> = Mutex::new(BTreeSet::new());
    loop {
        let port = rand::random_range(20_000..32_000);
        let is_new = ALLOCATED
            .lock()
            .expect("the lock is not poisoned")
            .insert(port);
        if is_new && TcpStream::connect((Ipv4Addr::LOCALHOST, port)).is_err() {
            return port;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_port_is_allocated_twice() {
        let ports: BTreeSet<u16> = (0..1_000).map(|_| free_port()).collect();
        assert_eq!(ports.len(), 1_000);
    }
}
