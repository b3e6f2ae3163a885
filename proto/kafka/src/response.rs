//! Encodes and decodes the frame of a response.

use bytes::Bytes;

use crate::error::{CodecError, ResponseError};
use crate::reader::Reader;
use crate::wire::Wire;
use crate::writer::Writer;
use crate::{ApiKey, RequestHeader, Response};

impl Response {
    /// Encodes the response to a request as buffers to send in order. Omits fields that the
    /// request's version does not have.
    ///
    /// # Panics
    ///
    /// If the response belongs to a different API than the request.
    pub fn write(mut self, header: &RequestHeader) -> Result<Vec<Bytes>, CodecError> {
        let (api, body) = self.body();
        assert_eq!(
            api, header.api,
            "a response must have the same API as its request"
        );
        // A client that requests an unknown `ApiVersions` version decodes the response as the
        // oldest one.
        let version = if api.versions().contains(&header.version) {
            header.version
        } else {
            *api.versions().start()
        };
        let is_flexible = api.is_flexible(version);
        let mut writer = Writer::new(version, is_flexible);
        writer.begin_frame();
        let wire: &mut dyn Wire = &mut writer;
        wire.field("correlation_id", &mut header.correlation_id.clone())?;
        if api != ApiKey::ApiVersions {
            // The header of an `ApiVersions` response never has tagged fields, because the client
            // does not yet know which versions the broker supports.
            wire.tags(&mut [])?;
        }
        body.visit(wire)?;

        writer.frame()
    }

    /// Decodes the response to a request from a frame without its length prefix. The caller bounds
    /// the frame. The decoded lists take at most `list_bytes_max` bytes of memory.
    pub fn read(
        header: &RequestHeader,
        frame: Bytes,
        list_bytes_max: usize,
    ) -> Result<Response, ResponseError> {
        let mut reader = Reader::with_limit(frame, list_bytes_max);
        reader.set_version(header.version, header.api.is_flexible(header.version));
        let wire: &mut dyn Wire = &mut reader;
        let expected = header.correlation_id;
        let mut actual = 0;
        wire.field("correlation_id", &mut actual)?;
        if actual != expected {
            return Err(ResponseError::CorrelationId { expected, actual });
        }
        if header.api != ApiKey::ApiVersions {
            wire.tags(&mut [])?;
        }
        Ok(Response::read_body(header.api, wire)?)
    }
}
