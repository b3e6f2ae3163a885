//! Commands encoded for replication.

use bytes::Bytes;

use super::command::Command;
use super::image::Image;
use super::rejected::Rejected;
use super::wire::{WireError, decode_command, encode_command};
use crate::limits::COMMAND_BYTES_MAX;

/// A command in its persisted form, which every broker can read.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct EncodedCommand(Bytes);

impl EncodedCommand {
    /// Encodes a command.
    ///
    /// # Errors
    /// Fails if the command is too long or cannot be decoded again, or if a broker is too old to
    /// read it. These checks must happen here: a command enters the log before the image validates
    /// it, and every broker that cannot read a command in the log has to stop.
    pub fn encode(command: &Command, image: &Image) -> Result<EncodedCommand, Rejected> {
        let required = command.feature_level();
        if !image.supports_feature_level(required) {
            let supported_level = image.feature_level_max();
            return Err(Rejected::FeatureLevelUnsupported {
                requested: required,
                known: supported_level,
            });
        }
        EncodedCommand::from_bytes(encode_command(command).into()).map_err(|error| {
            image
                .clone()
                .apply(command)
                .err()
                .unwrap_or_else(|| Rejected::Invalid {
                    field: "command".into(),
                    given: error.to_string(),
                    allowed: "send a smaller request".to_owned(),
                })
        })
    }

    pub fn decode(&self) -> Result<Command, WireError> {
        decode_command(&self.0)
    }

    /// Validates and wraps bytes received from another broker.
    pub fn from_bytes(bytes: Bytes) -> Result<EncodedCommand, WireError> {
        if bytes.len() > COMMAND_BYTES_MAX {
            let (len, max) = (bytes.len(), COMMAND_BYTES_MAX);
            return Err(WireError::Malformed(format!(
                "{len} bytes exceed the limit of {max}"
            )));
        }
        decode_command(&bytes)?;
        Ok(EncodedCommand(bytes))
    }
}

impl From<EncodedCommand> for Bytes {
    fn from(command: EncodedCommand) -> Bytes {
        command.0
    }
}
