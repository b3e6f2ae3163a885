//! Sends a request for many groups to their coordinators, in few round trips.

use std::collections::BTreeMap;

use futures::{StreamExt as _, stream};
use headwater_kafka::messages::FindCoordinatorRequest;
use headwater_kafka::{ApiKey, Str};
use headwater_mirror::source::{NodeId, SourceError};

use crate::call::BATCHED_LOOKUP;
use crate::error::{check_code, omitted};
use crate::limits::{LOOKUPS_PER_REQUEST, NAMES_PER_REQUEST, PARALLEL_BROKERS_MAX};
use crate::pool::{Pool, Target};

const API: ApiKey = ApiKey::FindCoordinator;

/// One result per group, in request order.
pub(super) type PerGroup<T> = Vec<Result<T, SourceError>>;

/// Calls `describe` with the groups of each coordinator. A coordinator's failure fails only its groups.
pub(super) async fn for_groups<T, F>(
    pool: &Pool,
    groups: &[String],
    describe: impl Fn(Target, Vec<Str>) -> F,
) -> Result<PerGroup<T>, SourceError>
where
    F: Future<Output = Result<PerGroup<T>, SourceError>>,
{
    let names: Vec<Str> = groups.iter().map(|it| it.as_str().into()).collect();
    let mut coordinators = Vec::new();
    for names in names.chunks(LOOKUPS_PER_REQUEST) {
        coordinators.extend(find(pool, names).await?);
    }
    let mut results = BTreeMap::new();
    let mut by_node: BTreeMap<NodeId, Vec<(usize, Str)>> = BTreeMap::new();
    for (position, (name, coordinator)) in names.into_iter().zip(coordinators).enumerate() {
        match coordinator {
            Ok(node) => by_node.entry(node).or_default().push((position, name)),
            Err(error) => {
                results.insert(position, Err(error));
            }
        }
    }
    let calls = by_node.into_iter();
    let calls: Vec<_> = calls
        .map(|(node, groups)| at_node(node, groups, &describe))
        .collect();
    let mut calls = stream::iter(calls).buffer_unordered(PARALLEL_BROKERS_MAX);
    while let Some(described) = calls.next().await {
        results.extend(described);
    }
    assert_eq!(results.len(), groups.len(), "each group has one result");
    Ok(results.into_values().collect())
}

async fn at_node<T, F>(
    node: NodeId,
    groups: Vec<(usize, Str)>,
    describe: &impl Fn(Target, Vec<Str>) -> F,
) -> Vec<(usize, Result<T, SourceError>)>
where
    F: Future<Output = Result<PerGroup<T>, SourceError>>,
{
    let (positions, names): (Vec<usize>, Vec<Str>) = groups.into_iter().unzip();
    let mut results = Vec::new();
    for chunk in names.chunks(NAMES_PER_REQUEST) {
        match describe(Target::Broker(node), chunk.to_vec()).await {
            Ok(described) => results.extend(described),
            Err(error) => {
                results.resize_with(names.len(), || Err(error.clone()));
                break;
            }
        }
    }
    positions.into_iter().zip(results).collect()
}

async fn find(pool: &Pool, names: &[Str]) -> Result<PerGroup<NodeId>, SourceError> {
    let node = |code, id| check_code(API, code).map(|()| id);
    if !pool.supports(Target::Any, API, BATCHED_LOOKUP).await? {
        let request = |name: &Str| FindCoordinatorRequest {
            key: name.clone(),
            ..Default::default()
        };
        let requests: Vec<_> = names.iter().map(request).collect();
        let responses = pool.pipeline(Target::Any, &requests).await?;
        return Ok(responses
            .iter()
            .map(|it| node(it.error_code, it.node_id))
            .collect());
    }
    let request = FindCoordinatorRequest {
        coordinator_keys: names.to_vec(),
        ..Default::default()
    };
    let response = pool.call(Target::Any, request).await?;
    let found: BTreeMap<_, _> = response
        .coordinators
        .iter()
        .map(|it| (&it.key, it))
        .collect();
    let results = names.iter().map(|name| {
        let coordinator = found.get(name).ok_or_else(|| omitted(API))?;
        node(coordinator.error_code, coordinator.node_id)
    });
    Ok(results.collect())
}
