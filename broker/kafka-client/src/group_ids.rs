//! Translates qualified group ids (`namespace/name`) for a broker that knows only plain ids, such
//! as Kafka.
//!
//! Each connection decides whether to translate, because a source's brokers may differ during an
//! upgrade.

use headwater_kafka::{ApiKey, Request, Response, Str};
use headwater_mirror::group_id;
use headwater_mirror::source::SourceError;

/// The resource type of a group in `DescribeConfigs`.
pub(crate) const GROUP_RESOURCE: i8 = 32;

/// Returns the version of a broker's confirmation from which this API has qualified ids.
pub(crate) fn confirmation_version(api: ApiKey) -> i16 {
    match api {
        ApiKey::ShareGroupDescribe
        | ApiKey::DescribeShareGroupOffsets
        | ApiKey::DescribeConfigs => group_id::QUEUES_VERSION,
        _ => 0,
    }
}

/// Turns a request's group ids into plain ones. Fails for a group outside the default namespace,
/// because the broker would wrongly report it as empty.
pub(crate) fn unqualify(request: &mut Request) -> Result<(), SourceError> {
    let ids: Vec<&mut Str> = match request {
        Request::FindCoordinator(it) => it
            .coordinator_keys
            .iter_mut()
            .chain([&mut it.key])
            .collect(),
        Request::OffsetFetch(it) => {
            let batched = it.groups.iter_mut().map(|it| &mut it.group_id);
            batched.chain([&mut it.group_id]).collect()
        }
        Request::DescribeGroups(it) => it.groups.iter_mut().collect(),
        Request::ConsumerGroupDescribe(it) => it.group_ids.iter_mut().collect(),
        Request::ShareGroupDescribe(it) => it.group_ids.iter_mut().collect(),
        Request::DescribeShareGroupOffsets(it) => {
            it.groups.iter_mut().map(|it| &mut it.group_id).collect()
        }
        Request::DescribeConfigs(it) => {
            let groups = it
                .resources
                .iter_mut()
                .filter(|it| it.resource_type == GROUP_RESOURCE);
            groups.map(|it| &mut it.resource_name).collect()
        }
        _ => return Ok(()),
    };
    for id in ids {
        let ("", name) = group_id::split(id) else {
            let message = "a broker of the source serves only the groups of its default namespace; finish its upgrade";
            return Err(SourceError::Failed(message.to_owned()));
        };
        *id = name.into();
    }
    Ok(())
}

/// Turns a response's plain group ids into qualified ones. Every group is put into the default
/// namespace, even if its id has a slash.
pub(crate) fn qualify(response: &mut Response) {
    let ids: Vec<&mut Str> = match response {
        Response::ListGroups(it) => it.groups.iter_mut().map(|it| &mut it.group_id).collect(),
        Response::FindCoordinator(it) => it.coordinators.iter_mut().map(|it| &mut it.key).collect(),
        Response::OffsetFetch(it) => it.groups.iter_mut().map(|it| &mut it.group_id).collect(),
        Response::DescribeGroups(it) => it.groups.iter_mut().map(|it| &mut it.group_id).collect(),
        Response::ConsumerGroupDescribe(it) => {
            it.groups.iter_mut().map(|it| &mut it.group_id).collect()
        }
        Response::ShareGroupDescribe(it) => {
            it.groups.iter_mut().map(|it| &mut it.group_id).collect()
        }
        Response::DescribeShareGroupOffsets(it) => {
            it.groups.iter_mut().map(|it| &mut it.group_id).collect()
        }
        Response::DescribeConfigs(it) => {
            let groups = it
                .results
                .iter_mut()
                .filter(|it| it.resource_type == GROUP_RESOURCE);
            groups.map(|it| &mut it.resource_name).collect()
        }
        _ => return,
    };
    for id in ids {
        *id = group_id::qualify("", id).into();
    }
}
