//! All requests that the client can send, with their versions. None of them writes.

use std::ops::RangeInclusive;

use headwater_kafka::{ApiKey, Request, Response, messages};

/// `FindCoordinator` takes several groups from this version on (Kafka 3.0).
pub(crate) const BATCHED_LOOKUP: i16 = 4;
/// The versions of `Metadata` that report the login's operations on the cluster (from Kafka 2.3).
pub(crate) const CLUSTER_OPERATIONS: RangeInclusive<i16> = 8..=10;
/// `OffsetFetch` takes several groups from this version on (Kafka 3.0).
pub(crate) const BATCHED_OFFSETS: i16 = 8;
/// The oldest version of `Fetch` that the client sends. A mirror must see the fillers of a
/// Headwater source (batches that cover offsets without records), and older versions hide them.
pub(crate) const FETCH_MIN: i16 = 11;

/// A request with the type of its response.
pub(crate) trait Call: Send + Sync {
    type Response: Send;
    const API: ApiKey;

    /// Returns the API versions in which this request can be sent. They depend on which of its
    /// fields are set.
    fn versions(&self) -> RangeInclusive<i16>;

    fn to_request(&self) -> Request;

    /// Returns the body and its throttle time in milliseconds.
    fn unpack(response: Response) -> (Self::Response, i32);
}

macro_rules! calls {
    ($($api:ident: $request:ident, $response:ident $(.$throttle:ident)?, |$it:pat_param| $versions:expr;)*) => {
        $(impl Call for messages::$request {
            type Response = messages::$response;
            const API: ApiKey = ApiKey::$api;

            fn versions(&self) -> RangeInclusive<i16> {
                let $it = self;
                $versions
            }

            fn to_request(&self) -> Request {
                Request::$api(self.clone())
            }

            fn unpack(response: Response) -> (Self::Response, i32) {
                let Response::$api(body) = response else {
                    unreachable!("a response is decoded with the API of its request");
                };
                let throttle_ms = 0_i32 $(.max(body.$throttle))?;
                (body, throttle_ms)
            }
        })*
    };
}

calls! {
    // Every broker accepts version 0, and later ones add nothing that is needed.
    ApiVersions: ApiVersionsRequest, ApiVersionsResponse, |_| 0..=0;
    SaslHandshake: SaslHandshakeRequest, SaslHandshakeResponse, |_| 1..=1;
    SaslAuthenticate: SaslAuthenticateRequest, SaslAuthenticateResponse, |_| 1..=2;
    // Versions before 4 cannot turn off the automatic creation of topics.
    Metadata: MetadataRequest, MetadataResponse.throttle_time_ms,
        |it| if it.include_cluster_authorized_operations { CLUSTER_OPERATIONS } else { 4..=12 };
    // From version 13 on, a fetch names its topics by id. Stop at 12 if a topic's id is unknown.
    Fetch: FetchRequest, FetchResponse.throttle_time_ms,
        |it| FETCH_MIN..=if it.topics.iter().any(|it| it.topic_id.is_nil()) { 12 } else { 15 };
    // Redpanda long offered only version 4. `source/stale_ends.rs` checks its responses.
    ListOffsets: ListOffsetsRequest, ListOffsetsResponse.throttle_time_ms, |_| 4..=7;
    DescribeConfigs: DescribeConfigsRequest, DescribeConfigsResponse.throttle_time_ms, |_| 1..=4;
    DescribeAcls: DescribeAclsRequest, DescribeAclsResponse.throttle_time_ms, |_| 1..=3;
    ListGroups: ListGroupsRequest, ListGroupsResponse.throttle_time_ms, |_| 1..=5;
    FindCoordinator: FindCoordinatorRequest, FindCoordinatorResponse.throttle_time_ms,
        |it| if it.coordinator_keys.is_empty() { 1..=3 } else { BATCHED_LOOKUP..=4 };
    // Stop at version 9, because version 10 names topics by id instead of by name.
    OffsetFetch: OffsetFetchRequest, OffsetFetchResponse.throttle_time_ms,
        |it| if it.groups.is_empty() { 3..=7 } else { BATCHED_OFFSETS..=9 };
    // Stop at version 5. Up to that version, the broker reports a group that does not use the
    // classic protocol as `Dead`. Later versions return an error for it.
    DescribeGroups: DescribeGroupsRequest, DescribeGroupsResponse.throttle_time_ms, |_| 1..=5;
    ConsumerGroupDescribe: ConsumerGroupDescribeRequest,
        ConsumerGroupDescribeResponse.throttle_time_ms, |_| 0..=1;
    // Version 0 belongs to the early access of Kafka 4.0.
    ShareGroupDescribe: ShareGroupDescribeRequest,
        ShareGroupDescribeResponse.throttle_time_ms, |_| 1..=1;
    // Version 1 adds the lag, which costs the source a lookup in each partition.
    DescribeShareGroupOffsets: DescribeShareGroupOffsetsRequest,
        DescribeShareGroupOffsetsResponse.throttle_time_ms, |_| 0..=0;
    DescribeLogDirs: DescribeLogDirsRequest, DescribeLogDirsResponse.throttle_time_ms, |_| 1..=4;
    DescribeProducers: DescribeProducersRequest,
        DescribeProducersResponse.throttle_time_ms, |_| 0..=0;
    DescribeClientQuotas: DescribeClientQuotasRequest,
        DescribeClientQuotasResponse.throttle_time_ms, |_| 0..=1;
    DescribeUserScramCredentials: DescribeUserScramCredentialsRequest,
        DescribeUserScramCredentialsResponse.throttle_time_ms, |_| 0..=0;
}
