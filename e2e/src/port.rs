//! Ports for servers that start later. The tests of the broker and of the command-line tool include this file too.

use std::collections::BTreeSet;
use std::net::{Ipv4Addr, TcpStream};
use std::sync::Mutex;

/// A port that nobody listens on just now, and that this process has not been given before: whoever was may not listen yet,
/// or be about to start again. Not from the range that outgoing connections take theirs from, or a client that reconnects
/// during a restart could take it.
///
/// It is not looked for by listening on it: a program that another thread starts at that moment holds on to the socket for
/// some milliseconds, in which the port seems to be served.
pub fn free_port() -> u16 {
    static GIVEN: Mutex<BTreeSet<u16>> = Mutex::new(BTreeSet::new());
    loop {
        let port = rand::random_range(20_000..32_000);
        let new = GIVEN.lock().expect("nobody panics with it").insert(port);
        if new && TcpStream::connect((Ipv4Addr::LOCALHOST, port)).is_err() {
            return port;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_port_is_given_twice() {
        let ports: BTreeSet<u16> = (0..1_000).map(|_| free_port()).collect();
        assert_eq!(ports.len(), 1_000);
    }
}
