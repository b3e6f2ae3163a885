//! All the reading: what there is of the Cluster's children, disks and brokers. No judgement.

use std::collections::BTreeSet;
use std::time::Duration;

use futures::future::try_join_all;
use headwater_core::metadata::OPERATOR_LEVEL;
use headwater_crds::{Cluster, ClusterStatus, Finding, internal_secret_name};
use headwater_proto::internal::v1::{BrokerState, GetBrokerResponse, GetMembersResponse};
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Pod, Secret};
use kube::ResourceExt as _;
use kube::api::{Api, ListParams};

use super::slot::{Node, Slot};
use super::volume::{self, Stranded};
use super::{build, findings, placement};
use crate::brokers::{BrokerEndpoint, BrokerError};
use crate::context::Context;

/// Port of the broker's internal listener.
pub(super) const INTERNAL_PORT: u16 = 7651;
/// A broker on a dead node holds up the disruption budget for so long.
const DESCRIBE_TIMEOUT: Duration = Duration::from_secs(4);

/// What there is.
#[derive(Default)]
pub(super) struct Found {
    pub(super) secret: Option<InternalSecret>,
    /// Keys of the Secret with the tier's credentials that hold something; none: there is no such
    /// Secret, or the resource names none.
    pub(super) tier_keys: Option<BTreeSet<String>>,
    pub(super) stateful_set: Option<StatefulSet>,
    /// By ordinal: as many as the resource asks for, and further ones up to the last pod or claim.
    pub(super) slots: Vec<Slot>,
    /// The brokers of this cluster that serve. The first one is asked for changes.
    pub(super) serving: Vec<BrokerEndpoint>,
    /// The members as that broker knows them, if it knows a leader of the quorum.
    pub(super) quorum: Option<GetMembersResponse>,
    /// What the brokers find wrong, if they serve.
    pub(super) findings: Option<Vec<Finding>>,
    /// Set if most brokers share a node or a zone.
    pub(super) placement: Option<Finding>,
    /// The bucket that sealed segments are in, or may be in.
    pub(super) bucket: Option<String>,
}

impl Found {
    /// What the brokers that answer say of themselves.
    pub(super) fn brokers(&self) -> impl Iterator<Item = &GetBrokerResponse> {
        self.slots.iter().filter_map(|slot| slot.broker.as_ref())
    }

    pub(super) fn claims(&self) -> impl Iterator<Item = &PersistentVolumeClaim> {
        self.slots.iter().filter_map(|slot| slot.claim.as_ref())
    }

    /// The first so many slots, and the rest.
    pub(super) fn split(&self, count: i32) -> (&[Slot], &[Slot]) {
        self.slots.split_at(self.slots.len().min(count as usize))
    }

    /// Whether a broker serves whose version cannot be operated as one of several.
    pub(super) fn is_too_old(&self) -> bool {
        let mut serving = self
            .slots
            .iter()
            .filter_map(|slot| slot.broker_if(BrokerState::Serving));
        self.quorum.is_none()
            && serving.any(|broker| broker.feature_level_max < OPERATOR_LEVEL as i32)
    }

    /// The image that stays unless the spec asks for another: what the status names, else, if the resource
    /// was never judged because it was restored without its status, what runs.
    pub(super) fn pinned_image(&self, status: Option<&ClusterStatus>) -> Option<String> {
        let judged = status.is_some_and(|status| status.observed_generation.is_some());
        let running = self.stateful_set.as_ref().filter(|_| !judged);
        let named = status.and_then(|status| status.image.clone());
        named.or_else(|| running.and_then(build::image_of))
    }

    /// Whether no disk is of the cluster that this one is known to be. No Topic may be carried out there.
    pub(super) fn is_another_cluster(&self) -> bool {
        self.brokers().next().is_some() && self.brokers().all(|broker| self.is_foreign(broker))
    }

    fn is_foreign(&self, broker: &GetBrokerResponse) -> bool {
        let known = self.secret.as_ref().filter(|secret| secret.formed);
        let known = known.and_then(|secret| secret.cluster_id.as_ref());
        known.is_some_and(|known| *known != broker.cluster_id)
    }
}

/// The Secret `<cluster>-internal`: which cluster this is, and what its brokers and its operator
/// show each other.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct InternalSecret {
    /// 64 hexadecimal digits.
    pub(super) secret: String,
    /// UUID of the cluster, once it was chosen.
    pub(super) cluster_id: Option<String>,
    /// The version of the object that was read.
    pub(super) version: Option<String>,
    /// Whether the cluster was formed: from then on an empty disk is a lost one.
    pub(super) formed: bool,
}

impl InternalSecret {
    fn read(secret: &Secret) -> InternalSecret {
        let text = |key: &str| {
            let value = secret.data.as_ref()?.get(key)?;
            let text = String::from_utf8_lossy(&value.0).trim().to_owned();
            (!text.is_empty()).then_some(text)
        };
        InternalSecret {
            version: secret.resource_version(),
            secret: text("secret").unwrap_or_default(),
            cluster_id: text("clusterId"),
            formed: text("formed").as_deref() == Some("true"),
        }
    }

    /// Whether brokers would take it.
    pub(super) fn is_usable(&self) -> bool {
        self.secret.len() == 64 && self.secret.bytes().all(|digit| digit.is_ascii_hexdigit())
    }
}

/// Reads it from the API server and the brokers.
pub(super) async fn dereference(context: &Context, cluster: &Cluster) -> kube::Result<Found> {
    let namespace = cluster.namespace().unwrap_or_default();
    let name = cluster.name_any();
    let client = &context.client;
    let secrets: Api<Secret> = Api::namespaced(client.clone(), &namespace);
    let sets: Api<StatefulSet> = Api::namespaced(client.clone(), &namespace);
    let pods: Api<Pod> = Api::namespaced(client.clone(), &namespace);
    let claims: Api<PersistentVolumeClaim> = Api::namespaced(client.clone(), &namespace);
    let of_cluster = ListParams::default().labels(&build::selector(&name));
    let secret_name = internal_secret_name(&name);
    let (secret, tier_secret, stateful_set, pods, claims) = futures::try_join!(
        secrets.get_opt(&secret_name),
        tier_secret(&secrets, cluster),
        sets.get_opt(&name),
        pods.list(&of_cluster),
        claims.list(&of_cluster),
    )?;
    let secret = secret.as_ref().map(InternalSecret::read);
    let tier_keys = tier_secret.as_ref().map(keys_with_values);
    let slots = slots(cluster, pods.items, claims.items).into_iter();
    let is_alone = slots.len() == 1;
    let slots = slots.map(|slot| look_into(context, is_alone, secret.as_ref(), slot));
    let mut found = Found {
        slots: try_join_all(slots).await?,
        secret,
        tier_keys,
        stateful_set,
        bucket: cluster
            .status
            .as_ref()
            .and_then(|status| status.tier.clone()),
        ..Found::default()
    };
    found.placement = placement::finding(context, cluster, &found.slots).await;
    ask_quorum(context, &mut found).await;
    if let Some(serving) = found.serving.first() {
        found.findings = findings::of_all(context, &found.serving, &cluster.spec.config)
            .await
            .ok();
        if found.bucket.is_none() && may_have_tier(cluster) {
            let url = context.brokers.tier(serving).await.ok().flatten();
            found.bucket = url.map(|url| headwater_crds::bucket_of(&url));
        }
    }
    Ok(found)
}

/// Sorts pods and claims by their ordinals.
fn slots(
    cluster: &Cluster,
    mut pods: Vec<Pod>,
    mut claims: Vec<PersistentVolumeClaim>,
) -> Vec<Slot> {
    let slot = |name: String| {
        let claim = named(&mut claims, &build::claim_name(&name));
        let uid = claim.as_ref().and_then(|claim| claim.uid());
        let mut known = cluster.status.iter().flat_map(|status| &status.brokers);
        let known = known.find(|known| known.pod == name && known.claim_uid == uid);
        Slot {
            known: known.cloned().unwrap_or_default(),
            pod: named(&mut pods, &name),
            claim,
            name,
            ..Slot::default()
        }
    };
    let mut slots: Vec<Slot> = build::pod_names(&cluster.name_any()).map(slot).collect();
    let last = slots
        .iter()
        .rposition(|slot| slot.pod.is_some() || slot.claim.is_some());
    // Either spec may turn out to be the one in force.
    let last_valid = cluster.last_valid_spec().map_or(0, |spec| spec.replicas);
    let replicas = cluster.spec.replicas.max(last_valid);
    slots.truncate(last.map_or(0, |last| last + 1).max(replicas as usize));
    slots
}

/// Asks for the broker and the node of a slot.
async fn look_into(
    context: &Context,
    is_alone: bool,
    secret: Option<&InternalSecret>,
    mut slot: Slot,
) -> kube::Result<Slot> {
    if !is_alone {
        slot.node = node(context, &slot).await?;
        slot.stranded = stranded(context, &slot).await;
    }
    let Some((address, secret)) = address(slot.pod.as_ref()).zip(secret) else {
        return Ok(slot);
    };
    let secret = secret.secret.clone();
    let endpoint = BrokerEndpoint { address, secret };
    let described =
        tokio::time::timeout(DESCRIBE_TIMEOUT, context.brokers.describe(&endpoint)).await;
    let slow = |_| {
        Err(BrokerError::Unreachable(format!(
            "no answer within {DESCRIBE_TIMEOUT:?}"
        )))
    };
    match described.unwrap_or_else(slow) {
        Ok(broker) if broker.node_name == slot.name => slot.broker = Some(broker),
        Ok(other) => {
            let why = format!("pod {} has its address now", other.node_name);
            slot.silence = Some(BrokerError::Unreachable(why));
        }
        Err(error) => slot.silence = Some(error),
    }
    slot.endpoint = Some(endpoint);
    Ok(slot)
}

async fn node(context: &Context, slot: &Slot) -> kube::Result<Node> {
    let before = slot.known.node.as_ref();
    if let Some(zone) = slot
        .known
        .zone
        .as_ref()
        .filter(|_| slot.node_name() == before)
    {
        return Ok(Node::InZone(zone.clone()));
    }
    let Some(name) = slot.node_name().or(before) else {
        return Ok(Node::Unknown);
    };
    match placement::nodes(context).get_metadata_opt(name).await {
        Ok(Some(node)) => {
            let zone = node.labels().get(build::ZONE_LABEL).cloned();
            Ok(zone.map_or(Node::Unknown, Node::InZone))
        }
        Ok(None) => Ok(Node::Deleted),
        Err(kube::Error::Api(refusal)) if refusal.code == 403 => {
            tracing::warn!(
                node = name,
                "brokers get no rack: the operator needs the right to get nodes"
            );
            Ok(Node::Unknown)
        }
        Err(error) => Err(error),
    }
}

async fn stranded(context: &Context, slot: &Slot) -> Option<Stranded> {
    slot.unschedulable()
        .filter(|_| slot.node == Node::Deleted)?;
    let volume = slot.claim.as_ref()?.spec.as_ref()?.volume_name.as_ref()?;
    Some(volume::classify(context, volume, slot.known.node.as_ref()?).await)
}

/// Finds the brokers that serve, and the first of them that is in touch with the quorum.
async fn ask_quorum(context: &Context, found: &mut Found) {
    let serves = |slot: &&Slot| {
        slot.broker_if(BrokerState::Serving)
            .is_some_and(|broker| !found.is_foreign(broker))
    };
    let serving = found.slots.iter().filter(serves);
    let serving: Vec<&Slot> = serving.collect();
    found.serving = serving
        .iter()
        .filter_map(|slot| slot.endpoint.clone())
        .collect();
    // A broker on an old backup leads a quorum of its own, and does not know the others.
    let is_current = |quorum: &GetMembersResponse| {
        quorum.quorum_leader.is_some()
            && serving
                .iter()
                .all(|slot| slot.member(quorum).is_some() || slot.is_retired(quorum))
    };
    for index in 0..found.serving.len() {
        let answer = context.brokers.members(&found.serving[index]).await;
        found.quorum = answer.ok().filter(is_current);
        if found.quorum.is_some() {
            return found.serving.swap(0, index);
        }
    }
}

/// Whether a broker may have a tier: the resource asks for one, or did so until this change of it.
fn may_have_tier(cluster: &Cluster) -> bool {
    let judged = cluster
        .status
        .as_ref()
        .and_then(|status| status.observed_generation);
    cluster.spec.tier.is_some() || judged != cluster.metadata.generation
}

/// The Secret with the tier's credentials, if the resource names one. Fetched by its name; its
/// values are for the broker alone.
async fn tier_secret(secrets: &Api<Secret>, cluster: &Cluster) -> kube::Result<Option<Secret>> {
    let tier = cluster.spec.tier.as_ref();
    match tier.and_then(|tier| tier.credentials_secret.as_ref()) {
        Some(named) => secrets.get_opt(&named.name).await,
        None => Ok(None),
    }
}

fn keys_with_values(secret: &Secret) -> BTreeSet<String> {
    let data = secret.data.iter().flatten();
    let filled = data.filter(|(_, value)| !value.0.is_empty());
    filled.map(|(key, _)| key.clone()).collect()
}

fn named<K: kube::ResourceExt>(objects: &mut Vec<K>, name: &str) -> Option<K> {
    let at = objects
        .iter()
        .position(|object| object.name_any() == name)?;
    Some(objects.swap_remove(at))
}

/// Where a running pod's broker listens for the operator.
fn address(pod: Option<&Pod>) -> Option<String> {
    let status = pod?.status.as_ref()?;
    let running = status.container_statuses.iter().flatten().any(|container| {
        container
            .state
            .as_ref()
            .is_some_and(|state| state.running.is_some())
    });
    let ip = status.pod_ip.as_deref().filter(|_| running)?;
    Some(match ip.contains(':') {
        true => format!("[{ip}]:{INTERNAL_PORT}"),
        false => format!("{ip}:{INTERNAL_PORT}"),
    })
}
