//! Sends a worker's job outcomes and lock renewals to the broker, batched into `Acknowledge` calls.

use std::pin::pin;

use futures::StreamExt as _;
use futures::stream::FuturesUnordered;
use headwater_proto::v1;
use tokio::time::{Instant, sleep};

use super::state::Pending;
use super::task::Shared;
use crate::backoff::Backoff;
use crate::clock::BootTime;
use crate::error::Error;
use crate::limits;

/// Runs until the worker is closed and its last job has ended.
pub(super) async fn run(shared: &Shared, mut backoff: Backoff) {
    let mut calls = FuturesUnordered::new();
    let mut check = pin!(sleep(limits::LOCK_CHECK_INTERVAL));
    let mut retry_at = Instant::now();
    loop {
        let now = Instant::now();
        let is_check_due = now >= check.deadline();
        let is_idle = {
            let mut state = shared.state.lock();
            if is_check_due {
                state.check_locks(BootTime::now());
                check.as_mut().reset(now + limits::LOCK_CHECK_INTERVAL);
            }
            if now >= retry_at {
                // When the lock check is due, send even if a call is in flight, so that a slow call
                // cannot delay renewals.
                while let Some(call) = state.start_call(is_check_due) {
                    calls.push(send(shared, call));
                }
            }
            if state.is_isolated() {
                shared.wake_app.notify_one();
            }
            if state.is_closed() && state.is_flushed() {
                shared.wake_app.notify_one();
                if state.is_idle() {
                    return;
                }
            }
            state.is_idle()
        };
        tokio::select! {
            Some((call, response)) = calls.next() => {
                if shared.state.lock().end_call(call, response, BootTime::now()) {
                    retry_at = Instant::now() + backoff.next_delay();
                    shared.suspect_broker.notify_one();
                } else {
                    backoff.reset();
                }
            }
            () = shared.wake_acknowledger.notified() => {}
            () = &mut check, if !is_idle => {}
        }
    }
}

async fn send(
    shared: &Shared,
    call: Vec<Pending>,
) -> (Vec<Pending>, Result<v1::AcknowledgeResponse, Error>) {
    let transport = shared.admin.transport();
    let request = transport.unary_request(v1::AcknowledgeRequest {
        namespace: shared.namespace.clone(),
        queue: shared.queue.clone(),
        acknowledgements: call.iter().map(|it| it.message.clone()).collect(),
    });
    let response = transport.queue_service().acknowledge(request).await;
    (call, shared.admin.unwrap_response(response))
}
