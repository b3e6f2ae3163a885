//! `FindCoordinator`.

use headwater_broker_service::runtime::auth::{Action, Resource};
use headwater_core::ids::PartitionIdx;
use headwater_core::limits::GROUPS_TOPIC_PARTITIONS;
use headwater_core::transaction;
use headwater_kafka::messages::find_coordinator::Coordinator;
use headwater_kafka::messages::{FindCoordinatorRequest, FindCoordinatorResponse};
use headwater_kafka::{ErrorCode, Str};

use super::Caller;
use super::address::Address;
use super::error::{Failure, failure};

const KEY_TYPE_GROUP: i8 = 0;
const KEY_TYPE_TRANSACTION: i8 = 1;

/// First version that looks up several keys at once.
const MULTI_KEY_SINCE: i16 = 4;

/// Returns the partition of the groups topic for a key. `None` if the key is invalid, which the
/// client's next request reports.
fn partition(caller: &Caller, key_type: i8, key: &str) -> Result<Option<PartitionIdx>, Failure> {
    let broker = &caller.broker;
    let authorize = |resource: Resource<'_>, code: ErrorCode, message: &'static str| {
        let allowed = broker.authorize(&caller.principal, Action::Describe, resource);
        allowed.map_err(|_| failure(code, message))
    };
    match key_type {
        KEY_TYPE_GROUP => {
            let Ok(group) = caller.group_to_read(key) else {
                return Ok(None);
            };
            let message = "this client may not describe the group";
            authorize(
                Resource::Group(&group),
                ErrorCode::GroupAuthorizationFailed,
                message,
            )?;
            Ok(Some(group.partition(GROUPS_TOPIC_PARTITIONS)))
        }
        KEY_TYPE_TRANSACTION => {
            let Ok(id) = broker.transactional_id("", key) else {
                return Ok(None);
            };
            let code = ErrorCode::TransactionalIdAuthorizationFailed;
            authorize(
                Resource::Transaction(&id),
                code,
                "this client may not describe the transactional id",
            )?;
            // Only this code makes every client fail at once. Most drop the message, so it is logged too.
            let route = transaction::look_up(&broker.image(), &id).map_err(|error| {
                tracing::warn!(%id, %error, "rejected a transactional Kafka producer");
                failure(code, format!("transactions are not enabled yet: {error}"))
            })?;
            Ok(Some(route.partition))
        }
        _ => Err(failure(
            ErrorCode::InvalidRequest,
            "only groups and transactions have a coordinator",
        )),
    }
}

/// Without a groups topic, this broker returns itself. The first request then creates the topic.
fn coordinator(
    caller: &Caller,
    partition: Option<PartitionIdx>,
) -> Result<(i32, Address), Failure> {
    if caller.is_proxied() {
        return Ok((caller.node_id(), caller.advertised_address.clone()));
    }
    let (broker, image) = (&caller.broker, caller.broker.image());
    let id = match partition.filter(|_| image.groups_topic().is_some()) {
        Some(partition) => broker.coordinator(partition),
        None => Some(broker.id()),
    };
    id.and_then(|id| Some((id.0 as i32, caller.address_of(&image, id)?)))
        .ok_or_else(|| {
            failure(
                ErrorCode::CoordinatorNotAvailable,
                "there is currently no coordinator",
            )
        })
}

pub(super) async fn find(
    caller: &Caller,
    version: i16,
    request: FindCoordinatorRequest,
) -> FindCoordinatorResponse {
    let keys = if version >= MULTI_KEY_SINCE {
        request.coordinator_keys
    } else {
        vec![request.key]
    };
    let partitions: Vec<_> = keys
        .iter()
        .map(|key| partition(caller, request.key_type, key))
        .collect();
    let has_group =
        request.key_type == KEY_TYPE_GROUP && partitions.iter().any(|it| matches!(it, Ok(Some(_))));
    // librdkafka passes NOT_COORDINATOR from its first OffsetFetch on to the application.
    if has_group
        && !caller.is_proxied()
        && let Err(error) = caller.broker.place_coordinators().await
    {
        tracing::debug!(%error, "cannot create the groups topic");
    }
    if let (KEY_TYPE_TRANSACTION, [id]) = (request.key_type, &keys[..]) {
        caller.delay_coordinator_lookup(id).await;
    }
    let results = partitions.into_iter().map(|it| coordinator(caller, it?));
    let entry = |(key, result): (Str, Result<(i32, Address), Failure>)| match result {
        Ok((node_id, address)) => Coordinator {
            key,
            node_id,
            host: address.host.into(),
            port: address.port.into(),
            ..Default::default()
        },
        Err((error_code, error_message)) => Coordinator {
            key,
            node_id: -1,
            port: -1,
            error_code,
            error_message,
            ..Default::default()
        },
    };
    let mut coordinators: Vec<_> = keys.into_iter().zip(results).map(entry).collect();
    if version >= MULTI_KEY_SINCE {
        return FindCoordinatorResponse {
            coordinators,
            ..Default::default()
        };
    }
    let found = coordinators.swap_remove(0);
    FindCoordinatorResponse {
        error_code: found.error_code,
        error_message: found.error_message,
        node_id: found.node_id,
        host: found.host,
        port: found.port,
        ..Default::default()
    }
}
