//! The APIs of delegation tokens. They respond like a Kafka broker that has tokens disabled, which
//! is Kafka's default. They exist because tools infer a broker's version from its APIs, and take
//! one without these for Kafka 1.0.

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
