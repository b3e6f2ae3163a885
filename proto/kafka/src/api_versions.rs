//! The APIs and versions advertised to clients.

use crate::messages::api_versions::{ApiVersion, ApiVersionsResponse};
use crate::{ApiKey, ErrorCode};

impl ApiVersionsResponse {
    /// Builds the response to a request of this version, listing all supported APIs. If the version
    /// is unsupported, lists the supported `ApiVersions` versions so that the client can retry.
    pub fn for_version(version: i16) -> ApiVersionsResponse {
        if ApiKey::ApiVersions.versions().contains(&version) {
            return ApiVersionsResponse {
                api_keys: ApiKey::ALL.into_iter().map(advertised).collect(),
                ..Default::default()
            };
        }
        ApiVersionsResponse {
            error_code: ErrorCode::UnsupportedVersion.into(),
            api_keys: vec![advertised(ApiKey::ApiVersions)],
            ..Default::default()
        }
    }
}

fn advertised(api: ApiKey) -> ApiVersion {
    let versions = api.versions();
    ApiVersion {
        api_key: api as i16,
        min_version: match api {
            // Advertise Produce from version 0 although the oldest versions are unsupported.
            // librdkafka before 2.11.1 disables compression otherwise, and never actually sends
            // those versions.
            ApiKey::Produce => 0,
            _ => *versions.start(),
        },
        max_version: *versions.end(),
    }
}
