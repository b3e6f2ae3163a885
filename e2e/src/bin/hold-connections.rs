//! Opens connections to an address, prints how many stayed open, and holds them until stdin closes.
//! Runs as a separate process so that it does not use up the test's file descriptors.
#![allow(clippy::print_stdout, reason = "the count is the program's output")]

use std::io::{ErrorKind, Read, Write};
use std::net::TcpStream;
use std::time::Duration;

use anyhow::{Context, Result};
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

/// The HTTP/2 client preface, including an empty SETTINGS frame.
const HTTP2_PREFACE: &[u8] = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0";

const ACCEPT_TIMEOUT: Duration = Duration::from_secs(60);

fn main() -> Result<()> {
    let mut arguments = std::env::args().skip(1);
    let address = arguments
        .next()
        .context("usage: hold-connections ADDRESS COUNT")?;
    let count: usize = arguments
        .next()
        .context("usage: hold-connections ADDRESS COUNT")?
        .parse()?;
    let limit = getrlimit(Resource::Nofile);
    setrlimit(
        Resource::Nofile,
        Rlimit {
            current: limit.maximum,
            maximum: limit.maximum,
        },
    )?;

    let mut connections = Vec::new();
    for _ in 0..count {
        let mut connection = TcpStream::connect(&address)?;
        // A connection that was closed immediately fails here or is detected below.
        if connection.write_all(HTTP2_PREFACE).is_ok() {
            connections.push(connection);
        }
    }
    // Wait until each connection has received either the server's preface (accepted) or EOF
    // (rejected).
    for connection in &connections {
        connection.set_read_timeout(Some(ACCEPT_TIMEOUT))?;
        let _ = connection.peek(&mut [0]);
    }
    connections.retain_mut(|connection| is_open(connection).unwrap_or(false));
    println!("{}", connections.len());
    std::io::stdin().read_to_end(&mut Vec::new())?;
    Ok(())
}

/// Drains the received bytes. EOF means that the peer has closed the connection.
fn is_open(connection: &mut TcpStream) -> std::io::Result<bool> {
    connection.set_nonblocking(true)?;
    let mut buffer = [0; 1024];
    loop {
        match connection.read(&mut buffer) {
            Ok(0) => return Ok(false),
            Ok(_) => {}
            Err(error) if error.kind() == ErrorKind::WouldBlock => return Ok(true),
            Err(error) => return Err(error),
        }
    }
}
