//! A TCP relay that adds the network delay between two zones. Unlike [`crate::slow_link`], it uses
//! threads, because Tokio's timers would round each direction's delay up to whole milliseconds.

use std::io::{self, Read as _, Write as _};
use std::net::{Ipv4Addr, Shutdown, TcpListener, TcpStream};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::mpsc::sync_channel;
use std::thread;
use std::time::{Duration, Instant};

/// The address on which the relays listen. Headwater always advertises the real port of its
/// internal listener, so a relay must use the same port on another address.
pub(super) const RELAY_HOST: Ipv4Addr = Ipv4Addr::new(127, 0, 0, 2);

const ROUND_TRIP: Duration = Duration::from_millis(1);
const CHUNK_BYTES: usize = 256 << 10;
/// Maximum number of chunks in flight per direction. It is more than can be read during the delay.
const CHUNKS_MAX: usize = 256;

/// Accepts connections until it is dropped.
pub(super) struct Link {
    port: u16,
    state: Arc<State>,
}

#[derive(Default)]
struct State {
    relayed_bytes: AtomicU64,
    is_closed: AtomicBool,
}

impl Link {
    /// Relays from `port` of [`RELAY_HOST`] to `target_port` of 127.0.0.1.
    pub(super) fn start(port: u16, target_port: u16) -> io::Result<Link> {
        let listener = TcpListener::bind((RELAY_HOST, port))?;
        let state = Arc::new(State::default());
        let link = Link {
            port,
            state: Arc::clone(&state),
        };
        thread::spawn(move || {
            while let Ok((client, _)) = listener.accept()
                && !state.is_closed.load(Ordering::SeqCst)
            {
                let state = Arc::clone(&state);
                thread::spawn(move || relay(&client, target_port, &state.relayed_bytes));
            }
        });
        Ok(link)
    }

    /// Returns the bytes relayed in both directions.
    pub(super) fn relayed_bytes(&self) -> u64 {
        self.state.relayed_bytes.load(Ordering::Relaxed)
    }
}

impl Drop for Link {
    fn drop(&mut self) {
        self.state.is_closed.store(true, Ordering::SeqCst);
        // Connect once, to wake the listener's thread so that it sees `is_closed`. That fails if
        // the thread has already ended.
        let _ = TcpStream::connect((RELAY_HOST, self.port));
    }
}

fn relay(client: &TcpStream, target_port: u16, relayed_bytes: &AtomicU64) -> io::Result<()> {
    let server = TcpStream::connect((Ipv4Addr::LOCALHOST, target_port))?;
    client.set_nodelay(true)?;
    server.set_nodelay(true)?;
    thread::scope(|scope| {
        for (mut from, mut to) in [(client, &server), (&server, client)] {
            let (sender, chunks) = sync_channel(CHUNKS_MAX);
            scope.spawn(move || {
                let mut buffer = vec![0; CHUNK_BYTES];
                while let Ok(count @ 1..) = from.read(&mut buffer) {
                    relayed_bytes.fetch_add(count as u64, Ordering::Relaxed);
                    let due = Instant::now() + ROUND_TRIP / 2;
                    if sender.send((due, buffer[..count].to_vec())).is_err() {
                        break;
                    }
                }
            });
            scope.spawn(move || {
                for (due, chunk) in chunks {
                    thread::sleep(due.saturating_duration_since(Instant::now()));
                    to.write_all(&chunk)?;
                }
                to.shutdown(Shutdown::Write)
            });
        }
    });
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    #[cfg_attr(not(target_os = "linux"), ignore = "needs Linux for 127.0.0.2")]
    fn an_echo_is_delayed_and_counted() {
        let server = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
        let port = server.local_addr().unwrap().port();
        let link = Link::start(port, port).unwrap();
        let mut client = TcpStream::connect((RELAY_HOST, port)).unwrap();
        let (echo, _) = server.accept().unwrap();
        thread::spawn(move || io::copy(&mut &echo, &mut &echo));

        let started = Instant::now();
        client.write_all(b"ping").unwrap();
        client.shutdown(Shutdown::Write).unwrap();
        assert_eq!(io::read_to_string(client).unwrap(), "ping");
        assert!(ROUND_TRIP <= started.elapsed());
        assert_eq!(link.relayed_bytes(), 8);
    }
}
