//! A load balancer reuses idle HTTP/1 connections. If the broker closes one just as a request is
//! sent, the caller gets a 502.

use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::time::Duration;

use headwater_e2e::{Broker, BrokerOptions, free_port};

/// Sends a request, and returns all that arrives until the broker closes the connection.
fn read_until_closed(address: &str, request: &str) -> String {
    let mut stream = TcpStream::connect(address).unwrap();
    let timeout = Duration::from_secs(700);
    stream.set_read_timeout(Some(timeout)).unwrap();
    stream.write_all(request.as_bytes()).unwrap();
    let mut response = Vec::new();
    stream.read_to_end(&mut response).unwrap();
    String::from_utf8_lossy(&response).into_owned()
}

#[test]
fn the_console_tells_a_load_balancer_not_to_reuse_a_connection() {
    let web = format!("127.0.0.1:{}", free_port());
    let _broker = Broker::start_with(BrokerOptions {
        settings: vec![format!("listen.web={web}")],
        ..BrokerOptions::default()
    });
    let request = "GET / HTTP/1.1\r\nhost: localhost\r\nx-forwarded-for: 192.0.2.1\r\n\r\n";
    let response = read_until_closed(&web, request);
    let (head, _) = response.split_once("\r\n\r\n").unwrap();
    assert!(head.contains("connection: close"), "{head}");
}

mod long {
    use std::time::Instant;

    use super::*;

    #[test]
    #[ignore = "needs 11 minutes"]
    fn an_idle_json_connection_outlasts_ten_minutes() {
        let broker = Broker::start();
        let request = "POST /headwater.v1.TopicService/ListTopics HTTP/1.1\r\nhost: localhost\r\n\
                       content-type: application/json\r\ncontent-length: 2\r\n\r\n{}";
        let start = Instant::now();
        let response = read_until_closed(&broker.endpoint(), request);
        let idle = start.elapsed();
        assert!(response.starts_with("HTTP/1.1 200"), "{response}");
        assert!(idle > Duration::from_secs(610), "closed after {idle:?}");
    }
}
