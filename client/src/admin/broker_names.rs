//! The names under which logs and findings show the brokers.

use headwater_proto::v1;

use super::Admin;
use crate::error::Error;

/// A broker's id and its node name.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct NamedBroker {
    /// The broker id.
    pub broker_id: i32,
    /// The broker's setting `node_name`. On Kubernetes, that is the name of its pod.
    pub node_name: String,
}

impl Admin {
    /// Lists the brokers' node names, sorted by id. The list is empty if the caller may not describe
    /// the cluster, or if the broker runs release 0.2.0 or an older one.
    pub async fn broker_names(&self) -> Result<Vec<NamedBroker>, Error> {
        let request = self.transport().unary_request(v1::ListBrokersRequest {});
        let response = self
            .transport()
            .cluster_service()
            .list_brokers(request)
            .await;
        let from_wire = |name: v1::BrokerName| NamedBroker {
            broker_id: name.broker_id,
            node_name: name.node_name,
        };
        let names = self.unwrap_response(response)?.names;
        Ok(names.into_iter().map(from_wire).collect())
    }
}
