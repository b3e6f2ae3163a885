//! `QueueService`. Unless a test says otherwise, the queue `jobs` reads the topic `jobs`.

mod admin;
mod deliveries;
mod monitoring;
mod redrive;

use headwater_api_tests::queues::{
    acknowledge_request, dead_letters_in, declare_request, receive_requests,
};
use headwater_proto::v1::DeliveryOutcome::{Accept, Reject, Release, Renew, Return};
use headwater_wait::{Wait, observe};
use tokio::sync::mpsc;

use super::*;

const WAIT: Wait = Wait::seconds(60).every_ms(10);

/// Returns each delivery's offset and delivery count.
fn counts(deliveries: &[v1::Delivery]) -> Vec<(i64, i32)> {
    deliveries
        .iter()
        .map(|it| (it.record.as_ref().unwrap().offset, it.delivery_count))
        .collect()
}

#[track_caller]
fn assert_rejected(result: Result<impl std::fmt::Debug, Status>, expected: &str, text: &str) {
    let status = result.unwrap_err();
    assert!(
        reason(&status) == expected && status.message().contains(text),
        "{}: {}",
        reason(&status),
        status.message()
    );
}
