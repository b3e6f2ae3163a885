//! Finds the coordinator of a transactional id in the metadata.

use crate::coordinator::Route;
use crate::metadata::{Image, Rejected, TRANSACTIONS_LEVEL};
use crate::names::TransactionalId;

/// Decides how a broker with this image reaches the coordinator of a transactional id.
pub fn look_up(image: &Image, id: &TransactionalId) -> Result<Route, Rejected> {
    if !image.may_raise_implicitly(TRANSACTIONS_LEVEL) {
        let needed = TRANSACTIONS_LEVEL;
        let current = image.feature_level();
        return Err(Rejected::FeatureLevelTooLow { needed, current });
    }
    Ok(Route {
        feature_level: Some(TRANSACTIONS_LEVEL),
        creates_topic: image.groups_topic().is_none(),
        partition: id.partition(),
    })
}
