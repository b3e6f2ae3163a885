//! Explains why a principal has or lacks a permission, and lists the clients that have connected
//! without logging in.

use std::collections::BTreeMap;
use std::sync::atomic::Ordering;
use std::time::Duration;

use headwater_boxed::boxed;
use headwater_core::names::{GroupKey, ProducerName};
use headwater_core::security::{Identity, PrincipalName, Proof};
use headwater_proto::v1;
use headwater_proto::v1::security_service_client::SecurityServiceClient;

use super::Reports;
use crate::peer::rpc::convert::parse_enum;
use crate::runtime::auth::{Action, Principal, Resource, ResourceKind};
use crate::runtime::error::BrokerError;
use crate::runtime::limits::REPORT_BYTES_MAX;

type AnonymousClients = (Vec<v1::AnonymousClient>, Vec<v1::UnansweredBroker>);

impl Reports<'_> {
    pub fn explain(
        self,
        principal: &Principal,
        request: &v1::CheckPermissionRequest,
    ) -> Result<v1::CheckPermissionResponse, BrokerError> {
        let broker = self.broker;
        let name = &request.name;
        let own = principal.identity();
        let identity = if request.principal.is_empty() || request.principal == own.name.as_str() {
            Identity::clone(&own)
        } else {
            broker.authorize(principal, Action::Describe, Resource::Cluster)?;
            match PrincipalName::parse(&request.principal)? {
                other if other == *PrincipalName::anonymous() => Identity::anonymous(),
                // Rules do not depend on the kind of the login.
                other => {
                    let image = broker.image();
                    let aliases = image.security().aliases(&other);
                    let subjects = Vec::from_iter(aliases.iter().map(ToString::to_string));
                    Identity::new(other, Proof::certificate("", &subjects))
                }
            }
        };
        let (topic, producer, group): (_, ProducerName, GroupKey);
        let resource = match parse_enum("kind", request.kind, ResourceKind::from_number)? {
            ResourceKind::Cluster => Resource::Cluster,
            ResourceKind::Topic => {
                topic = broker.topic_name("name", name)?;
                Resource::Topic(&topic)
            }
            ResourceKind::Producer => {
                let parsed = ProducerName::parse(name, broker.default_namespace());
                producer = parsed.map_err(|source| BrokerError::InvalidName {
                    field: "name",
                    source,
                })?;
                Resource::Producer(&producer)
            }
            ResourceKind::Group => {
                let (namespace, name) = name.split_once('/').unwrap_or(("", name));
                group = broker.group_key(namespace, name)?;
                Resource::Group(&group)
            }
        };
        let action = parse_enum("action", request.action, Action::from_number)?;
        let image = broker.image();
        let permission =
            image
                .security()
                .decide(&identity, action, resource, broker.default_namespace());
        Ok(v1::CheckPermissionResponse {
            allowed: permission.is_allowed(),
            explanation: permission.to_string(),
        })
    }

    /// Returns the clients of all brokers, or of this one for a direct caller, and the
    /// brokers that did not respond.
    #[boxed]
    pub async fn anonymous_clients(
        &self,
        principal: &Principal,
        timeout: Duration,
    ) -> Result<AnonymousClients, BrokerError> {
        let local = self
            .broker
            .anonymous_clients(principal)?
            .into_iter()
            .map(|it| v1::AnonymousClient {
                address: it.address.to_string(),
                client_id: it.client_id.clone(),
                topics: it.topics.lock().iter().map(ToString::to_string).collect(),
                last_call_time_ms: it.last_call_ms.load(Ordering::Relaxed),
            });
        let call = |channel, request| async move {
            let client = SecurityServiceClient::new(channel);
            client
                .max_decoding_message_size(REPORT_BYTES_MAX)
                .get_security(request)
                .await
        };
        let remote = self.broker.remote_brokers();
        let others = if principal.is_direct() {
            Vec::new()
        } else {
            remote.other_brokers()
        };
        let responses = remote
            .fan_out(others, timeout, v1::GetSecurityRequest {}, call)
            .await;
        let remote = responses
            .succeeded
            .into_iter()
            .flat_map(|(_, it)| it.anonymous_clients);
        let mut merged: BTreeMap<(String, String), v1::AnonymousClient> = BTreeMap::new();
        for mut client in local.chain(remote) {
            let key = (client.address.clone(), client.client_id.clone());
            if let Some(other) = merged.remove(&key) {
                client.last_call_time_ms = client.last_call_time_ms.max(other.last_call_time_ms);
                client.topics.extend(other.topics);
                client.topics.sort();
                client.topics.dedup();
            }
            merged.insert(key, client);
        }
        Ok((merged.into_values().collect(), responses.failed))
    }
}
