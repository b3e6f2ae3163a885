//! The client libraries that need a workaround, as ApiVersions identifies them (KIP-511).

use headwater_kafka::messages::ApiVersionsRequest;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Software {
    /// KafkaJS, and other clients that predate version 3 of ApiVersions.
    Unnamed,
    Librdkafka,
    Other,
}

impl Software {
    pub(super) fn of(request: &ApiVersionsRequest) -> Software {
        let (name, version) = (
            &request.client_software_name,
            &request.client_software_version,
        );
        // Bindings replace librdkafka's name with their own, and some move it into the version.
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
