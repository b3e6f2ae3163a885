//! Commands encoded for replication.

use bytes::Bytes;

use super::command::Command;
use super::image::Image;
use super::refused::Refused;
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
    /// read it. A command enters the log before the image validates it, and stops every broker that
    /// cannot read it.
    pub fn of(command: &Command, image: &Image) -> Result<EncodedCommand, Refused> {
        let asked = command.feature_level();
        if !image.supports(asked) {
            let known = image.feature_level_max();
            return Err(Refused::FeatureLevelUnknown { asked, known });
        }
        let encoded = EncodedCommand::read(encode_command(command).into());
        encoded.map_err(|error| {
            let refused = image.clone().apply(command).err();
            refused.unwrap_or_else(|| Refused::Invalid {
                field: "command",
                given: error.to_string(),
                allowed: "send a smaller request".to_owned(),
            })
        })
    }

    pub fn decode(&self) -> Result<Command, WireError> {
        decode_command(&self.0)
    }

    /// Validates and wraps bytes received from another broker.
    pub fn read(bytes: Bytes) -> Result<EncodedCommand, WireError> {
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
