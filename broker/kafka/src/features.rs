//! `ApiVersions`, with the features that select a client's protocols.

use headwater_broker_service::facade::Broker;
use headwater_core::metadata::{RECOVERY_LEVEL, TRANSACTIONS_LEVEL};
use headwater_kafka::messages::ApiVersionsResponse;
use headwater_kafka::messages::api_versions::{FinalizedFeatureKey, SupportedFeatureKey};

/// Kafka's features and their levels: the consumer protocol (KIP-848), version 2 of transactions
/// (KIP-890), and share groups with dead letters (KIP-932, KIP-1191).
const FEATURES: [(&str, i16); 3] = [
    ("group.version", 1),
    ("transaction.version", 2),
    ("share.version", 2),
];
/// Kafka 4.4-IV2. Tools read a cluster's version from this feature.
const METADATA_VERSION: (&str, i16) = ("metadata.version", 33);

pub(super) fn api_versions(broker: &Broker, version: i16) -> ApiVersionsResponse {
    let mut response = ApiVersionsResponse::for_version(version);
    if response.error_code != 0 {
        return response;
    }
    let image = broker.image();
    let (features, epoch) = if image.may_raise_implicitly(RECOVERY_LEVEL) {
        (&FEATURES[..], RECOVERY_LEVEL)
    } else if image.may_raise_implicitly(TRANSACTIONS_LEVEL) {
        (&FEATURES[..2], TRANSACTIONS_LEVEL)
    } else {
        (&[][..], 0)
    };
    let ranges = features.iter().map(|feature| (*feature, 1));
    for ((name, level), min_version) in ranges.chain([(METADATA_VERSION, METADATA_VERSION.1)]) {
        response.supported_features.push(SupportedFeatureKey {
            name: name.into(),
            min_version,
            max_version: level,
        });
        response.finalized_features.push(FinalizedFeatureKey {
            name: name.into(),
            min_version_level: level,
            max_version_level: level,
        });
    }
    response.finalized_features_epoch = epoch.into();
    response
}
