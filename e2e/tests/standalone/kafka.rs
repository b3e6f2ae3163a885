//! A Kafka connection that sends requests without waiting for their responses, which a client
//! library cannot do.

use std::io::{self, Read as _, Write as _};
use std::net::TcpStream;
use std::time::Duration;

use bytes::{Bytes, BytesMut};
use kafka_protocol::messages::{ApiKey, RequestHeader, ResponseHeader};
use kafka_protocol::protocol::{Decodable as _, Encodable as _, Request};

/// The limit for each read and write, so that a test fails instead of hanging.
const TIMEOUT: Duration = Duration::from_secs(120);

pub(crate) struct Kafka(pub(crate) TcpStream);

impl Kafka {
    pub(crate) fn connect(address: &str) -> Kafka {
        let stream = TcpStream::connect(address).unwrap();
        stream.set_nodelay(true).unwrap();
        stream.set_read_timeout(Some(TIMEOUT)).unwrap();
        stream.set_write_timeout(Some(TIMEOUT)).unwrap();
        Kafka(stream)
    }

    pub(crate) fn send<R: Request>(&mut self, version: i16, request: &R) -> io::Result<()> {
        self.0.write_all(&frame(version, request))
    }

    pub(crate) fn receive<R: Request>(&mut self, version: i16) -> io::Result<R::Response> {
        let mut length = [0; 4];
        self.0.read_exact(&mut length)?;
        let mut response = vec![0; u32::from_be_bytes(length) as usize];
        self.0.read_exact(&mut response)?;
        let mut response = Bytes::from(response);
        let api = ApiKey::try_from(R::KEY).unwrap();
        ResponseHeader::decode(&mut response, api.response_header_version(version)).unwrap();
        Ok(R::Response::decode(&mut response, version).unwrap())
    }

    pub(crate) fn call<R: Request>(
        &mut self,
        version: i16,
        request: &R,
    ) -> io::Result<R::Response> {
        self.send(version, request)?;
        self.receive::<R>(version)
    }
}

/// Encodes a request with its length and its header.
pub(crate) fn frame<R: Request>(version: i16, request: &R) -> Bytes {
    let api = ApiKey::try_from(R::KEY).unwrap();
    let header = RequestHeader::default()
        .with_request_api_key(R::KEY)
        .with_request_api_version(version);
    let mut frame = BytesMut::zeroed(4);
    header
        .encode(&mut frame, api.request_header_version(version))
        .unwrap();
    request.encode(&mut frame, version).unwrap();
    let length = frame.len() as u32 - 4;
    frame[..4].copy_from_slice(&length.to_be_bytes());
    frame.freeze()
}
