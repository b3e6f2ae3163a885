//! The Rust SDK's worker against a real broker.

use headwater_client::{Client, ClientConfig, Error, Job};
use headwater_proto::v1::PullRequest;
use headwater_proto::v1::queue_service_client::QueueServiceClient;
use headwater_test_support::cli::Broker;

use crate::queues::queue;

fn client(broker: &Broker) -> Client {
    Client::connect_lazy(ClientConfig::new(&broker.endpoint)).unwrap()
}

fn offset_and_count(job: &Job) -> (u64, u32) {
    (job.record().offset, job.delivery_count())
}

#[tokio::test]
async fn a_held_job_outlasts_its_first_lock_and_its_worker() {
    let (broker, _) = queue(2, "--lock-duration 4s --backoff 1ms");
    let builder = client(&broker).worker("jobs").prefetch(0);
    let mut worker = builder.clone().build().await.unwrap();
    let held = worker.next().await.unwrap();
    worker.close().await.unwrap();

    // Lock the second record, never renew that lock, and wait until it expires. The lock on `held`
    // is older, so by then it would have expired too if the SDK had not renewed it.
    let service = QueueServiceClient::connect(format!("http://{}", broker.endpoint));
    let request = PullRequest {
        queue: "jobs".to_owned(),
        ..PullRequest::default()
    };
    service.await.unwrap().pull(request).await.unwrap();
    let mut other = builder.build().await.unwrap();
    let expired = other.next().await.unwrap();
    assert_eq!(offset_and_count(&expired), (1, 2));
    held.accept().await.unwrap();

    expired.return_unstarted().await.unwrap();
    assert_eq!(offset_and_count(&other.next().await.unwrap()), (1, 2));
    assert_eq!(offset_and_count(&other.next().await.unwrap()), (1, 3));
}

#[tokio::test]
async fn a_worker_survives_a_reset_and_ends_with_its_queue() {
    let (broker, sh) = queue(1, "");
    let builder = client(&broker).worker("jobs").prefetch(0);
    let mut worker = builder.build().await.unwrap();
    let job = worker.next().await.unwrap();
    sh.out("headwater group reset jobs --to begin -y");
    let error = job.accept().await.unwrap_err();
    assert!(matches!(error, Error::LockLost { .. }), "{error}");
    worker.next().await.unwrap().accept().await.unwrap();
    sh.out("headwater queue delete jobs -y");
    assert_eq!(worker.next().await.unwrap_err().reason(), "GROUP_NOT_FOUND");
}
