//! The APIs of delegation tokens, which respond as a Kafka broker does that has them disabled, as by
//! default. Tools infer a broker's version from its APIs, and take one without these for Kafka 1.0.

use headwater_kafka::ErrorCode;
use headwater_kafka::messages::{
    CreateDelegationTokenResponse, DescribeDelegationTokenResponse, ExpireDelegationTokenResponse,
    RenewDelegationTokenResponse,
};

const DISABLED: ErrorCode = ErrorCode::DelegationTokenAuthDisabled;

pub(super) fn create() -> CreateDelegationTokenResponse {
    CreateDelegationTokenResponse {
        error_code: DISABLED.into(),
        issue_timestamp_ms: -1,
        expiry_timestamp_ms: -1,
        max_timestamp_ms: -1,
        ..Default::default()
    }
}

pub(super) fn renew() -> RenewDelegationTokenResponse {
    RenewDelegationTokenResponse {
        error_code: DISABLED.into(),
        expiry_timestamp_ms: -1,
        ..Default::default()
    }
}

pub(super) fn expire() -> ExpireDelegationTokenResponse {
    ExpireDelegationTokenResponse {
        error_code: DISABLED.into(),
        expiry_timestamp_ms: -1,
        ..Default::default()
    }
}

pub(super) fn describe() -> DescribeDelegationTokenResponse {
    DescribeDelegationTokenResponse {
        error_code: DISABLED.into(),
        ..Default::default()
    }
}
