//! Topics, the cluster and the tier.

mod groups;
mod operations;
mod partitions;
mod reporter;

use futures::future::select_all;
use futures::{Stream, StreamExt};
use headwater_proto::v1;
use tokio::time::{sleep, timeout};
use tonic::{Response, Status};

pub use groups::ResetTo;

use crate::brokers::Brokers;
use crate::error::Error;
use crate::limits;
use crate::transport::Transport;
use crate::types::{
    Broker, GetClusterResponse, GetHealthResponse, GetTierStatusResponse, Metadata, TierEvent,
    Topic, TopicConfig,
};
use crate::wire::partition_number;

/// Administers topics and describes the cluster. Cheap to clone. Every call fails with
/// [`Error::Broker`] if the broker refuses, and as [`Client`](crate::Client) says if it does not
/// answer; nothing is retried.
#[derive(Clone, Debug)]
pub struct Admin {
    brokers: Brokers,
    /// Leads to a broker that asks others where it has to.
    any: Transport,
}

impl Admin {
    pub(crate) fn new(brokers: Brokers) -> Admin {
        Admin {
            any: brokers.any().handing_on(),
            brokers,
        }
    }

    /// The connection for all questions.
    pub(crate) fn any(&self) -> &Transport {
        &self.any
    }

    /// Creates a topic with the cluster's replication factor and, where `config` is absent, the
    /// broker's defaults. With `validate_only` everything is checked and nothing created.
    pub async fn create_topic(
        &self,
        name: &str,
        partitions: u32,
        config: TopicConfig,
        validate_only: bool,
    ) -> Result<Topic, Error> {
        let topic = Topic {
            name: name.to_owned(),
            partitions: partition_number(partitions),
            config: Some(config),
            ..Topic::default()
        };
        self.create_topic_as(topic, validate_only).await
    }

    /// The same, of everything that a topic can be created with: its `replication_factor`, too.
    pub async fn create_topic_as(&self, topic: Topic, validate_only: bool) -> Result<Topic, Error> {
        let request = v1::CreateTopicRequest {
            topic: Some(topic),
            validate_only,
        };
        let request = self.any().unary(request);
        let answer = self.answer(self.any().topic_service().create_topic(request).await)?;
        present(answer.topic, "CreateTopicResponse.topic")
    }

    /// One topic by name.
    pub async fn get_topic(&self, name: &str) -> Result<Topic, Error> {
        let request = self.any().unary(v1::GetTopicRequest {
            name: name.to_owned(),
        });
        let answer = self.answer(self.any().topic_service().get_topic(request).await)?;
        present(answer.topic, "GetTopicResponse.topic")
    }

    /// All topics by name, of one namespace or (`None`) of all.
    pub async fn list_topics(&self, namespace: Option<&str>) -> Result<Vec<Topic>, Error> {
        let mut topics = Vec::new();
        let mut page_token = String::new();
        loop {
            let request = self.any().unary(v1::ListTopicsRequest {
                namespace: namespace.unwrap_or_default().to_owned(),
                page_size: 0,
                page_token: page_token.clone(),
            });
            let answer = self.answer(self.any().topic_service().list_topics(request).await)?;
            topics.extend(answer.topics);
            if answer.next_page_token.is_empty() {
                return Ok(topics);
            }
            if answer.next_page_token == page_token {
                return Err(Error::protocol(
                    "the same page of topics comes again and again",
                ));
            }
            page_token = answer.next_page_token;
        }
    }

    /// Changes a topic: what `paths` names (such as `config.retention_ms`) becomes as in `topic`,
    /// and returns to the default where it is absent there. Without paths: every field that is
    /// set in `topic`. A non-zero `topic.revision` makes the change conditional.
    pub async fn update_topic(
        &self,
        topic: Topic,
        paths: &[&str],
        validate_only: bool,
    ) -> Result<Topic, Error> {
        let paths = paths
            .iter()
            .map(|path| (*path).to_owned())
            .collect::<Vec<_>>();
        let request = self.any().unary(v1::UpdateTopicRequest {
            topic: Some(topic),
            update_mask: (!paths.is_empty()).then_some(prost_types::FieldMask { paths }),
            validate_only,
        });
        let answer = self.answer(self.any().topic_service().update_topic(request).await)?;
        present(answer.topic, "UpdateTopicResponse.topic")
    }

    /// Deletes a topic and its records; there is no way back. With `topic_id` only if it is that
    /// very topic.
    pub async fn delete_topic(&self, name: &str, topic_id: Option<&str>) -> Result<(), Error> {
        let request = self.any().unary(v1::DeleteTopicRequest {
            name: name.to_owned(),
            topic_id: topic_id.unwrap_or_default().to_owned(),
        });
        self.answer(self.any().topic_service().delete_topic(request).await)?;
        Ok(())
    }

    /// Grows a topic to `partitions` in all. Keys go to other partitions from then on.
    pub async fn add_partitions(&self, name: &str, partitions: u32) -> Result<Topic, Error> {
        let topic = Topic {
            name: name.to_owned(),
            partitions: partition_number(partitions),
            ..Topic::default()
        };
        self.update_topic(topic, &["partitions"], false).await
    }

    /// Who the cluster is, and the bounds that it sets.
    pub async fn cluster(&self) -> Result<GetClusterResponse, Error> {
        let request = self.any().unary(v1::GetClusterRequest {});
        let answer = self.answer(self.any().cluster_service().get_cluster(request).await)?;
        self.brokers.learn_id(&answer.cluster_id);
        Ok(answer)
    }

    /// The brokers, by id.
    pub async fn brokers(&self) -> Result<Vec<Broker>, Error> {
        let request = self.any().unary(v1::ListBrokersRequest {});
        let answer = self.answer(self.any().cluster_service().list_brokers(request).await)?;
        self.brokers.learn(&answer.brokers);
        Ok(answer.brokers)
    }

    /// Who leads what, for these topics or (empty) for all.
    pub async fn metadata(&self, topics: &[&str]) -> Result<Metadata, Error> {
        let (mut metadata, quorum_lost) = self.metadata_of_any(topics).await?;
        if quorum_lost && self.leave_isolated_broker().await {
            (metadata, _) = self.metadata_of_any(topics).await?;
        }
        self.brokers.learn(&metadata.brokers);
        Ok(metadata)
    }

    /// Asks the first connection, and other brokers too if it is slow or broken.
    async fn metadata_of_any(&self, topics: &[&str]) -> Result<(Metadata, bool), Error> {
        let others = self.brokers.others();
        let elsewhere = async {
            sleep(limits::BROKER_SILENCE).await;
            self.metadata_of_others(&others, topics).await
        };
        let answer = tokio::select! {
            answer = metadata_by(self.any(), topics) => answer,
            metadata = elsewhere, if !others.is_empty() => return Ok(metadata),
        };
        match answer {
            Err(error) if error.is_transient() && !others.is_empty() => {
                let elsewhere = self.metadata_of_others(&others, topics);
                timeout(limits::LEADER_SILENCE, elsewhere)
                    .await
                    .or(Err(error))
            }
            answer => answer.inspect(|(metadata, _)| self.brokers.learn_id(&metadata.cluster_id)),
        }
    }

    /// Asks more and more of these brokers until one answers. Behind a forwarded port, their addresses may lead to
    /// another cluster.
    async fn metadata_of_others(&self, others: &[Transport], topics: &[&str]) -> (Metadata, bool) {
        let mut questions = Vec::new();
        for (turn, transport) in (0..).zip(others) {
            questions.push(Box::pin(async move {
                sleep(limits::LEADER_PAUSE * turn).await;
                loop {
                    match metadata_by(transport, topics).await {
                        Ok((metadata, quorum_lost))
                            if self.brokers.has_id(&metadata.cluster_id) =>
                        {
                            // A broker with the quorum gets time to respond first.
                            if quorum_lost {
                                sleep(limits::BROKER_SILENCE).await;
                            }
                            return (metadata, quorum_lost);
                        }
                        _ => sleep(limits::BROKER_SILENCE).await,
                    }
                }
            }));
        }
        select_all(questions).await.0
    }

    /// The same, again after every change, until dropped.
    pub async fn watch_metadata(
        &self,
        topics: &[&str],
    ) -> Result<impl Stream<Item = Result<Metadata, Error>> + Send + use<>, Error> {
        let topics = topics.iter().map(|topic| (*topic).to_owned()).collect();
        let request = v1::WatchMetadataRequest { topics };
        let mut service = self.any().cluster_service();
        let stream = self
            .any()
            .opening(service.watch_metadata(request))
            .await?
            .into_inner();
        let transport = self.any().clone();
        Ok(stream.map(move |answer| {
            let answer = answer.map_err(|status| transport.error(status))?;
            present(answer.metadata, "WatchMetadataResponse.metadata")
        }))
    }

    /// The findings of the broker behind this connection, without those of other brokers.
    pub async fn broker_health(&self) -> Result<GetHealthResponse, Error> {
        let direct = self.any().direct();
        let request = direct.unary(v1::GetHealthRequest {});
        self.answer(direct.cluster_service().get_health(request).await)
    }

    /// The findings of all brokers, and the brokers that did not answer.
    pub async fn health(&self) -> Result<GetHealthResponse, Error> {
        let request = self.any().unary(v1::GetHealthRequest {});
        self.answer(self.any().cluster_service().get_health(request).await)
    }

    /// The tier, and how far the partitions of these topics or (empty) of all are in it. A cluster
    /// without a tier answers without [`GetTierStatusResponse::tier`].
    pub async fn tier_status(&self, topics: &[&str]) -> Result<GetTierStatusResponse, Error> {
        let topics = topics.iter().map(|topic| (*topic).to_owned()).collect();
        let request = self.any().unary(v1::GetTierStatusRequest { topics });
        self.answer(self.any().tier_service().get_tier_status(request).await)
    }

    /// Compares what is in the tier with what should be there, for these topics or (empty) for
    /// all; with `checksums` every object is read whole. Ends after [`TierEvent::Summary`]; a
    /// stream that ends or fails before says nothing of what it has not come to.
    pub async fn verify_tier(
        &self,
        topics: &[&str],
        checksums: bool,
    ) -> Result<impl Stream<Item = Result<TierEvent, Error>> + Send + use<>, Error> {
        let topics = topics.iter().map(|topic| (*topic).to_owned()).collect();
        let request = v1::VerifyTierRequest { topics, checksums };
        let mut service = self.any().tier_service();
        let stream = self
            .any()
            .opening(service.verify_tier(request))
            .await?
            .into_inner();
        let transport = self.any().clone();
        Ok(stream.map(move |answer| {
            let answer = answer.map_err(|status| transport.error(status))?;
            present(answer.event, "VerifyTierResponse.event")
        }))
    }

    pub(crate) fn answer<T>(&self, result: Result<Response<T>, Status>) -> Result<T, Error> {
        result
            .map(Response::into_inner)
            .map_err(|status| self.any().error(status))
    }
}

/// The metadata, and whether its broker has lost the quorum.
async fn metadata_by(transport: &Transport, topics: &[&str]) -> Result<(Metadata, bool), Error> {
    let topics = topics.iter().map(|topic| (*topic).to_owned()).collect();
    let request = transport.unary(v1::GetMetadataRequest { topics });
    let answer = transport.cluster_service().get_metadata(request).await;
    let answer = answer.map_err(|status| transport.error(status))?;
    let answer = answer.into_inner();
    let metadata = present(answer.metadata, "GetMetadataResponse.metadata")?;
    Ok((metadata, answer.quorum_lost))
}

/// A message that the contract promises.
fn present<T>(message: Option<T>, field: &str) -> Result<T, Error> {
    message.ok_or_else(|| Error::protocol(format!("{field} is absent")))
}
