//! A blocking connection to one broker.

use std::io::{self, ErrorKind, Read as _, Write as _};
use std::net::{Ipv4Addr, TcpStream};
use std::time::Duration;

use bytes::{Buf as _, BufMut as _};
use serde_json::Value;

use crate::api::Api;
use crate::codec::Codec;
use crate::schema::with_defaults;

const RESPONSE_TIMEOUT: Duration = Duration::from_secs(30);
const CLIENT_ID: &str = "differential";

pub(crate) struct Connection(TcpStream);

impl Connection {
    pub(crate) fn open(port: u16) -> Connection {
        let stream = TcpStream::connect((Ipv4Addr::LOCALHOST, port)).unwrap();
        stream.set_nodelay(true).unwrap();
        stream.set_read_timeout(Some(RESPONSE_TIMEOUT)).unwrap();
        Connection(stream)
    }

    /// Sends a request, with defaults for the unspecified fields, and returns the response.
    pub(crate) fn call(&mut self, api: &str, version: i16, body: &Value) -> Value {
        let api = Api::named(api);
        self.send(
            api,
            version,
            &with_defaults(&api.request.fields, version, body),
        );
        self.receive(api, version).expect(&api.name)
    }

    /// Ignores write errors: [`Connection::receive`] reports a closed connection.
    pub(crate) fn send(&mut self, api: &Api, version: i16, body: &Value) {
        let codec = codec(api, version);
        let mut frame = vec![0; 4];
        frame.put_i16(api.request.api_key);
        frame.put_i16(version);
        frame.put_i32(api.request.api_key.into());
        frame.put_i16(CLIENT_ID.len() as i16);
        frame.extend(CLIENT_ID.bytes());
        frame.extend(codec.is_flexible.then_some(0));
        codec.encode_struct(&api.request.fields, body, &mut frame);
        let length = frame.len() as u32 - 4;
        frame[..4].copy_from_slice(&length.to_be_bytes());
        drop(self.0.write_all(&frame));
    }

    /// Whether [`Connection::receive`] would return without blocking.
    pub(crate) fn is_readable(&self) -> bool {
        self.0.set_nonblocking(true).unwrap();
        let peeked = self.0.peek(&mut [0]);
        self.0.set_nonblocking(false).unwrap();
        !peeked.is_err_and(|error| error.kind() == ErrorKind::WouldBlock)
    }

    /// `None` if the broker closes the connection.
    pub(crate) fn receive(&mut self, api: &Api, version: i16) -> Option<Value> {
        let frame = match self.read_frame() {
            Err(error) if error.kind() == ErrorKind::WouldBlock => {
                panic!("no response to {} v{version}", api.name)
            }
            frame => frame.ok()?,
        };
        let (codec, mut input) = (codec(api, version), frame.as_slice());
        assert_eq!(
            input.get_i32(),
            i32::from(api.request.api_key),
            "correlation"
        );
        if api.name != "ApiVersions" {
            codec.decode_struct(&[], &mut input);
        }
        let body = codec.decode_struct(&api.response.fields, &mut input);
        assert!(input.is_empty(), "bytes after {} v{version}", api.name);
        Some(body)
    }

    fn read_frame(&mut self) -> io::Result<Vec<u8>> {
        let mut length = [0; 4];
        self.0.read_exact(&mut length)?;
        let mut frame = vec![0; u32::from_be_bytes(length) as usize];
        self.0.read_exact(&mut frame)?;
        Ok(frame)
    }
}

fn codec(api: &Api, version: i16) -> Codec {
    Codec {
        version,
        is_flexible: api.request.flexible_versions.contains(version),
    }
}
