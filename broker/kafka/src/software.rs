//! The client libraries that need special handling, as ApiVersions identifies them (KIP-511).

use headwater_kafka::RequestHeader;
use headwater_kafka::messages::ApiVersionsRequest;
use headwater_mirror::group_id::OPT_IN_CLIENT_ID;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Software {
    /// A client that sends no name, because it predates version 3 of ApiVersions. KafkaJS is one.
    Unnamed,
    Librdkafka,
    /// Another cluster's mirror. It names groups by ids that include their namespace.
    Mirror,
    Other,
}

impl Software {
    pub(super) fn of(header: &RequestHeader, request: &ApiVersionsRequest) -> Software {
        if header.client_id.as_deref() == Some(OPT_IN_CLIENT_ID) {
            return Software::Mirror;
        }
        let name = &request.client_software_name;
        let version = &request.client_software_version;
        // Language bindings replace librdkafka's name with their own. Some of them mention it in
        // the version instead.
        if name.starts_with("confluent-kafka")
            || name.contains("rdkafka")
            || version.contains("rdkafka")
        {
            Software::Librdkafka
        } else if name.is_empty() {
            Software::Unnamed
        } else {
            Software::Other
        }
    }
}
