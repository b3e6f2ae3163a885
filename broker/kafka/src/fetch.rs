//! `Fetch`: opens, continues and closes the connection's fetch session.

mod batches;
mod fillers;
mod full;
mod incremental;
mod session;

use headwater_kafka::messages::{FetchRequest, FetchResponse};
use headwater_kafka::{ErrorCode, Response};

pub(super) use self::fillers::FillerRuns;
pub(super) use self::full::{isolation, parse_epoch};
pub(super) use self::incremental::FetchSession;
use headwater_broker_service::runtime::limits::REQUEST_PARTITIONS_MAX;
use headwater_broker_service::runtime::memory::ResponseMemory;

use super::Caller;
use super::reply::HeldResponse;

/// The session epoch of a full fetch that requests a session.
const INITIAL_EPOCH: i32 = 0;
/// The session epoch of a full fetch that requests none.
const FINAL_EPOCH: i32 = -1;

/// Fetches batches, waiting for more if there are too few.
pub(super) async fn fetch(
    caller: &Caller,
    version: i16,
    mut request: FetchRequest,
) -> HeldResponse {
    full::keep_last_of_each_partition(&mut request.topics);
    if full::partition_count(&request) > REQUEST_PARTITIONS_MAX {
        return Response::Fetch(full::error_response(request, ErrorCode::InvalidRequest)).into();
    }
    let mut slot = caller.fetch_session.lock().await;
    let (response, memory) = match request.session_epoch {
        FINAL_EPOCH => {
            slot.take_if(|session| session.id == request.session_id);
            full::fetch(caller, version, request).await
        }
        INITIAL_EPOCH => {
            // The new session may need the old one's memory.
            *slot = None;
            match FetchSession::open(caller, version, &request) {
                Some(session) => slot.insert(session).fetch(caller, version, request).await,
                None => full::fetch(caller, version, request).await,
            }
        }
        _ => match fetch_incremental(caller, &mut slot, version, request).await {
            Ok(fetched) => fetched,
            Err(code) => {
                let response = FetchResponse {
                    error_code: code.into(),
                    ..Default::default()
                };
                (response, ResponseMemory::default())
            }
        },
    };
    let response = Response::Fetch(response);
    HeldResponse { response, memory }
}

/// After an error, clients start again with a full fetch.
async fn fetch_incremental(
    caller: &Caller,
    slot: &mut Option<FetchSession>,
    version: i16,
    request: FetchRequest,
) -> Result<(FetchResponse, ResponseMemory), ErrorCode> {
    let session = slot.as_mut().filter(|it| it.id == request.session_id);
    let session = session.ok_or(ErrorCode::FetchSessionIdNotFound)?;
    session.check(version, &request)?;
    if !session.update(caller, &request) {
        *slot = None;
        return Err(ErrorCode::FetchSessionIdNotFound);
    }
    if session.is_empty() {
        *slot = None;
        return Ok(Default::default());
    }
    Ok(session.fetch(caller, version, request).await)
}
