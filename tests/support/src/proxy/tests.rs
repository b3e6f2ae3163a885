use std::io::{Read as _, Write as _};
use std::net::{Shutdown, TcpListener, TcpStream};

use super::Proxy;

/// Number of times that a test repeats its fault. If a fault could take effect late, a single round
/// would only sometimes show that.
const ROUNDS: usize = 300;

struct Fixture {
    listener: TcpListener,
    proxy: Proxy,
}

impl Fixture {
    fn start() -> Fixture {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let proxy = Proxy::start(listener.local_addr().unwrap());
        Fixture { listener, proxy }
    }

    /// Returns the client's and the server's end of a connection that has forwarded one byte.
    fn connect(&self) -> (TcpStream, TcpStream) {
        let mut client = TcpStream::connect(self.proxy.address()).unwrap();
        let (mut server, _) = self.listener.accept().unwrap();
        client.write_all(b"1").unwrap();
        server.read_exact(&mut [0]).unwrap();
        (client, server)
    }
}

/// Returns the bytes that arrive before the connection is closed or reset.
fn read_rest(mut stream: &TcpStream) -> String {
    let mut bytes = Vec::new();
    drop(stream.read_to_end(&mut bytes));
    String::from_utf8(bytes).unwrap()
}

#[test]
fn both_directions_are_forwarded_and_counted_even_after_one_has_ended() {
    let fixture = Fixture::start();
    let (mut client, mut server) = fixture.connect();
    client.write_all(b"ping").unwrap();
    client.shutdown(Shutdown::Write).unwrap();
    assert_eq!(read_rest(&server), "ping");
    server.write_all(b"pong").unwrap();
    drop(server);
    assert_eq!(read_rest(&client), "pong");
    assert_eq!(fixture.proxy.forwarded_bytes(), 9);
}

#[test]
fn no_byte_that_is_sent_after_a_disconnect_arrives() {
    let fixture = Fixture::start();
    for _ in 0..ROUNDS {
        let (client, mut server) = fixture.connect();
        fixture.proxy.disconnect_all();
        server.write_all(b"late").unwrap();
        assert_eq!(read_rest(&client), "");
    }
}

#[test]
fn no_byte_that_is_sent_during_a_stall_arrives() {
    let fixture = Fixture::start();
    for _ in 0..ROUNDS {
        let (mut client, server) = fixture.connect();
        fixture.proxy.stall();
        client.write_all(b"late").unwrap();
        let mut second_client = TcpStream::connect(fixture.proxy.address()).unwrap();
        second_client.write_all(b"late").unwrap();
        fixture.proxy.resume();
        assert_eq!(read_rest(&server), "");
        assert_eq!(read_rest(&second_client), "");
    }
    assert_eq!(fixture.proxy.forwarded_bytes(), ROUNDS as u64);
}

#[test]
fn resuming_without_a_stall_keeps_the_connections() {
    let fixture = Fixture::start();
    let (mut client, server) = fixture.connect();
    fixture.proxy.resume();
    client.write_all(b"ping").unwrap();
    drop(client);
    assert_eq!(read_rest(&server), "ping");
}

#[test]
fn a_dropped_proxy_closes_its_connections() {
    let fixture = Fixture::start();
    let (client, mut server) = fixture.connect();
    drop(fixture.proxy);
    server.write_all(b"late").unwrap();
    assert_eq!(read_rest(&client), "");
}
