//! Decodes and encodes the frame of a request.

use bytes::Bytes;
use bytes_utils::Str;

use crate::error::{CodecError, RequestError};
use crate::reader::Reader;
use crate::wire::Wire;
use crate::writer::Writer;
use crate::{ApiKey, Request};

/// The header of a request, which also determines the encoding of its response.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RequestHeader {
    pub api: ApiKey,
    /// The API version of both the request and its response.
    pub version: i16,
    /// The client's id for the request, echoed in the response.
    pub correlation_id: i32,
    /// The client's self-reported name, for logs.
    pub client_id: Option<Str>,
}

impl Request {
    /// Decodes a frame without its length prefix.
    ///
    /// An `ApiVersions` request of an unsupported version still needs a response, so that the
    /// client can find a supported one. It is decoded as an empty request, and
    /// [`ApiVersionsResponse`] builds the right response.
    ///
    /// [`ApiVersionsResponse`]: crate::messages::api_versions::ApiVersionsResponse::for_version
    pub fn read(frame: Bytes) -> Result<(RequestHeader, Request), RequestError> {
        let mut reader = Reader::new(frame);
        let header = read_header(&mut reader)?;
        let RequestHeader { api, version, .. } = header;
        if !api.versions().contains(&version) {
            return match api {
                ApiKey::ApiVersions => Ok((header, Request::ApiVersions(Default::default()))),
                _ => Err(RequestError::UnsupportedVersion { api, version }),
            };
        }
        reader.set_version(version, api.is_flexible(version));
        let body = reader
            .tags(&mut [])
            .and_then(|()| Request::read_body(api, &mut reader));
        // Ignore trailing bytes after the message, as Kafka does.
        match body {
            Ok(request) => Ok((header, request)),
            Err(error) => Err(RequestError::Malformed {
                api,
                version,
                error,
            }),
        }
    }

    /// Encodes the request as buffers to send in order. Omits fields that its version does not have.
    ///
    /// # Panics
    ///
    /// If the header names another API, or an unsupported version.
    pub fn write(mut self, header: &RequestHeader) -> Result<Vec<Bytes>, CodecError> {
        let (api, body) = self.body();
        let mut header = header.clone();
        assert!(
            api == header.api && api.versions().contains(&header.version),
            "{header:?} does not fit a {api:?} request"
        );
        let mut writer = Writer::new(header.version, false);
        writer.begin_frame();
        let wire: &mut dyn Wire = &mut writer;
        wire.field("api_key", &mut (api as i16))?;
        wire.field("api_version", &mut header.version)?;
        wire.field("correlation_id", &mut header.correlation_id)?;
        wire.field("client_id", &mut header.client_id)?;
        writer.set_flexible(api.is_flexible(header.version));
        writer.tags(&mut [])?;
        body.visit(&mut writer)?;
        writer.frame()
    }
}

/// Decodes the header fields common to all requests. In flexible versions, tagged fields follow.
fn read_header(wire: &mut dyn Wire) -> Result<RequestHeader, RequestError> {
    let (mut key, mut version, mut correlation_id) = (0i16, 0i16, 0i32);
    let mut client_id: Option<Str> = None;
    let mut read = || -> Result<(), CodecError> {
        wire.field("api_key", &mut key)?;
        wire.field("api_version", &mut version)?;
        wire.field("correlation_id", &mut correlation_id)?;
        wire.field("client_id", &mut client_id)
    };
    read().map_err(RequestError::Header)?;
    let known = ApiKey::ALL.into_iter().find(|api| *api as i16 == key);
    Ok(RequestHeader {
        api: known.ok_or(RequestError::UnknownApi { key, version })?,
        version,
        correlation_id,
        client_id,
    })
}
