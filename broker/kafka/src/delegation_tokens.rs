//! The delegation token APIs. They respond like a Kafka broker that has tokens disabled, which is
//! Kafka's default. Tools infer a broker's version from its APIs, and would report Kafka 1.0 if
//! these were missing.

use headwater_kafka::ErrorCode;
use headwater_kafka::messages::{
    CreateDelegationTokenResponse, DescribeDelegationTokenResponse, ExpireDelegationTokenResponse,
    RenewDelegationTokenResponse,
};

use super::Caller;

const DISABLED: ErrorCode = ErrorCode::DelegationTokenAuthDisabled;

pub(super) fn create(caller: &Caller) -> CreateDelegationTokenResponse {
    let name = caller.principal.to_string();
    CreateDelegationTokenResponse {
        error_code: DISABLED.into(),
        principal_type: "User".into(),
        principal_name: name.as_str().into(),
        token_requester_principal_type: "User".into(),
        token_requester_principal_name: name.into(),
        ..Default::default()
    }
}

pub(super) fn renew() -> RenewDelegationTokenResponse {
    RenewDelegationTokenResponse {
        error_code: DISABLED.into(),
        ..Default::default()
    }
}

pub(super) fn expire() -> ExpireDelegationTokenResponse {
    ExpireDelegationTokenResponse {
        error_code: DISABLED.into(),
        ..Default::default()
    }
}

pub(super) fn describe() -> DescribeDelegationTokenResponse {
    DescribeDelegationTokenResponse {
        error_code: DISABLED.into(),
        ..Default::default()
    }
}
