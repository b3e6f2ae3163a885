//! Record values in JSON.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::error::Error;
use crate::record::{ConsumerRecord, ProducerRecord};

impl ProducerRecord {
    /// Creates a record whose value is `value` in JSON. It is never a tombstone: as in `serde_json`,
    /// `None` and floats that are not finite become `null`.
    ///
    /// # Errors
    ///
    /// Returns [`Error::InvalidJson`] if JSON cannot represent the value, such as a map whose keys
    /// are tuples.
    pub fn json<T: Serialize + ?Sized>(
        topic: impl Into<Arc<str>>,
        value: &T,
    ) -> Result<ProducerRecord, Error> {
        let topic = topic.into();
        match serde_json::to_vec(value) {
            Ok(bytes) => Ok(ProducerRecord::new(topic, bytes)),
            Err(error) => Err(Error::InvalidJson {
                message: format!("{topic}: the value cannot be encoded as JSON: {error}"),
            }),
        }
    }
}

impl ConsumerRecord {
    /// Decodes the value from JSON.
    ///
    /// # Errors
    ///
    /// Returns [`Error::InvalidJson`] if the record is a tombstone, or its value is not JSON of
    /// this type.
    pub fn json<'a, T: Deserialize<'a>>(&'a self) -> Result<T, Error> {
        let invalid = |problem: &str| Error::InvalidJson {
            message: format!(
                "{}/{}: the record at offset {} {problem}",
                self.topic, self.partition, self.offset
            ),
        };
        let Some(value) = &self.value else {
            return Err(invalid("is a tombstone; check its value for None first"));
        };
        serde_json::from_slice(value)
            .map_err(|error| invalid(&format!("is not the expected JSON: {error}")))
    }
}
