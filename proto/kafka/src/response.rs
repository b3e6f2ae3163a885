//! Encodes a response into a frame.

use bytes::Bytes;

use crate::error::CodecError;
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
}
