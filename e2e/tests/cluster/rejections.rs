//! A batch that follows a rejected one must get a retryable error. After
//! `OUT_OF_ORDER_SEQUENCE_NUMBER`, librdkafka starts a new producer epoch and duplicates records.

use std::io::{Read as _, Write as _};
use std::net::TcpStream;

use bytes::BufMut as _;
use headwater_e2e::free_port;
use headwater_record::{BatchBuilder, Compression, ProducerIdentity, Record};

use crate::fixture::{WAIT, run, start, wait_until_live};
use crate::no_loss::wait_for_isr;

const NOT_ENOUGH_REPLICAS: i16 = 19;

/// Sends one batch to partition 0 of `t` with Produce v3 and acks=all, and returns the error code.
fn produce(kafka: &mut TcpStream, base_sequence: i32) -> i16 {
    let producer = ProducerIdentity {
        id: 7,
        epoch: 0,
        base_sequence,
    };
    let mut builder = BatchBuilder::new(Compression::None).producer(producer);
    builder.push(&Record::default()).unwrap();
    let batch = builder.build().unwrap().bytes().clone();
    // API key, version, correlation id, no client id, no transactional id, acks.
    let mut request = [0, 3, 0, 0, -1, -1, -1].map(i16::to_be_bytes).concat();
    request.put_i32(10_000);
    request.put_i32(1);
    request.put_slice(b"\0\x01t");
    request.put_slice(&[1, 0, batch.len() as i32].map(i32::to_be_bytes).concat());
    request.put_slice(&batch);
    kafka
        .write_all(&[&(request.len() as i32).to_be_bytes(), &request[..]].concat())
        .unwrap();

    let mut length = [0; 4];
    kafka.read_exact(&mut length).unwrap();
    let mut response = vec![0; u32::from_be_bytes(length) as usize];
    kafka.read_exact(&mut response).unwrap();
    // The error code comes after the correlation id, the topic count and name, and the partition
    // count and index.
    i16::from_be_bytes([response[19], response[20]])
}

#[test]
#[ignore = "needs three broker processes, and is slow"]
fn batch_after_a_rejected_one_is_retriable_once_the_cause_is_gone() {
    let (mut brokers, _secret) = start(3, &[]);
    let address = format!("127.0.0.1:{}", free_port());
    brokers[0].stop();
    brokers[0].set(&format!("listen.kafka={address}"));
    brokers[0].restart();
    wait_until_live(&brokers[0], 3);
    run(
        &brokers[0],
        "topic create t --partitions 1 --replication-factor 2 --min-in-sync-replicas 2",
    );
    run(&brokers[0], "cluster move t 0 --to 1,3 --yes --wait");
    let mut kafka = TcpStream::connect(address).unwrap();
    WAIT.until_blocking("the leader accepts records", || produce(&mut kafka, 0) == 0);

    brokers[2].stop();
    wait_for_isr(&brokers[0], &[1]);
    assert_eq!(produce(&mut kafka, 1), NOT_ENOUGH_REPLICAS);
    brokers[2].restart();
    wait_for_isr(&brokers[0], &[1, 3]);
    crate::no_loss::produce(&brokers[0], "any", 1, "");
    assert_eq!(produce(&mut kafka, 2), NOT_ENOUGH_REPLICAS);
    assert_eq!([1, 2].map(|it| produce(&mut kafka, it)), [0, 0]);
}
