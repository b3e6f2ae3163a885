//! The persisted messages of the tier. `cargo xtask codegen` generates them from
//! `proto/headwater/storage/tier`. Fields may be added, but are never renumbered.

#[cfg(test)]
mod golden;

use headwater_log::Epochs;
use headwater_record::{LeaderEpoch, Offset};
use uuid::Uuid;

pub(crate) use generated::*;

mod generated {
    #![allow(clippy::all, unreachable_pub, reason = "generated code")]
    include!("gen/headwater.storage.tier.v1.rs");
}

/// Converts epochs to their wire form.
pub(crate) fn epochs_to_wire(epochs: &Epochs) -> Vec<Epoch> {
    let epoch = |&(epoch, start): &(LeaderEpoch, Offset)| Epoch {
        epoch: epoch.0,
        start: start.get(),
    };
    epochs.entries().iter().map(epoch).collect()
}

/// Converts epochs from their wire form. As with the other decoders here, the error is a phrase
/// that follows the object's name, such as "has an invalid id".
pub(crate) fn epochs_from_wire(epochs: &[Epoch]) -> Result<Epochs, String> {
    let pair = |epoch: &Epoch| Ok((LeaderEpoch(epoch.epoch), offset(epoch.start)?));
    let pairs = epochs
        .iter()
        .map(pair)
        .collect::<Result<Vec<_>, String>>()?;
    Epochs::from_entries(&pairs)
        .ok_or_else(|| "has epochs that are not strictly increasing".to_owned())
}

/// Reads an id.
pub(crate) fn uuid(bytes: &[u8]) -> Result<Uuid, String> {
    Uuid::from_slice(bytes).map_err(|_| "has an invalid id".to_owned())
}

/// Reads an offset.
pub(crate) fn offset(number: u64) -> Result<Offset, String> {
    let offset = i64::try_from(number).ok().and_then(Offset::from_i64);
    offset.ok_or_else(|| format!("has the invalid offset {number}"))
}
