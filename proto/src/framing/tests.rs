use std::collections::VecDeque;
use std::pin::Pin;
use std::task::{Context, Poll};

use bytes::{Bytes, BytesMut};
use futures::executor::block_on;
use futures::{StreamExt as _, future, stream};
use http_body::{Body as _, Frame};
use prost::Message as _;
use tonic::body::Body;
use tonic::{Code, Status};

use super::{LARGE_BYTES, Receiving, Sending};
use crate::v1::{ProduceStreamBatch, ProduceStreamRequest, produce_stream_request};

const MESSAGE_BYTES_MAX: usize = 1 << 20;

fn message(request_seq: i64, batch: Bytes) -> ProduceStreamRequest {
    let batch = ProduceStreamBatch {
        request_seq,
        topic: "orders".to_owned(),
        batch,
        ..ProduceStreamBatch::default()
    };
    ProduceStreamRequest {
        message: Some(produce_stream_request::Message::Batch(batch)),
    }
}

fn batch_of(message: &ProduceStreamRequest) -> &Bytes {
    match &message.message {
        Some(produce_stream_request::Message::Batch(batch)) => &batch.batch,
        other => panic!("{other:?}"),
    }
}

/// Builds messages with sizes around `LARGE_BYTES`.
fn messages() -> Vec<ProduceStreamRequest> {
    let sizes = [
        0,
        1,
        100,
        LARGE_BYTES - 1,
        LARGE_BYTES,
        5,
        3 * LARGE_BYTES,
        0,
    ];
    let sized =
        |(seq, size): (usize, usize)| message(seq as i64, Bytes::from(vec![seq as u8; size]));
    sizes.into_iter().enumerate().map(sized).collect()
}

/// Collects a body's data frames and the status in its trailers.
fn collect_frames(
    mut body: impl http_body::Body<Data = Bytes, Error = Status> + Unpin,
) -> (Vec<Bytes>, Option<Status>) {
    let mut data = Vec::new();
    loop {
        match block_on(future::poll_fn(|context| {
            Pin::new(&mut body).poll_frame(context)
        })) {
            None => return (data, None),
            Some(frame) => match frame.unwrap().into_data() {
                Ok(piece) => data.push(piece),
                Err(trailers) => {
                    return (
                        data,
                        Status::from_header_map(trailers.trailers_ref().unwrap()),
                    );
                }
            },
        }
    }
}

/// A body that yields these frames.
struct Frames(VecDeque<Bytes>);

impl http_body::Body for Frames {
    type Data = Bytes;
    type Error = Status;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        _: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, Status>>> {
        Poll::Ready(self.0.pop_front().map(|frame| Ok(Frame::data(frame))))
    }
}

fn receive_all(
    frames: impl IntoIterator<Item = Bytes>,
) -> Vec<Result<ProduceStreamRequest, Status>> {
    let body = Body::new(Frames(frames.into_iter().collect()));
    block_on(Receiving::new(body, MESSAGE_BYTES_MAX).collect())
}

#[test]
fn messages_round_trip_however_the_frames_are_split() {
    let sent = messages();
    let (frames, _) = collect_frames(Sending::request(stream::iter(
        sent.clone().into_iter().map(Ok),
    )));
    let all_bytes: Bytes = frames
        .iter()
        .flatten()
        .copied()
        .collect::<BytesMut>()
        .freeze();
    let mut splits = vec![frames];
    for size in [1, 7, 1000, LARGE_BYTES, usize::MAX] {
        let split = all_bytes.chunks(size.min(all_bytes.len()));
        splits.push(split.map(Bytes::copy_from_slice).collect());
    }
    for split in splits {
        let received: Vec<_> = receive_all(split).into_iter().map(Result::unwrap).collect();
        assert_eq!(received, sent);
    }
}

#[test]
fn the_length_of_a_message_is_known_before_its_body_is_read() {
    let sent = message(1, Bytes::from(vec![7; 100]));
    let encoded = Bytes::from(sent.encode_to_vec());
    let length = encoded.len();
    let prefix = Bytes::from(vec![0, 0, 0, 0, length as u8]);
    let receive = |frames: &[Bytes]| {
        let body = Body::new(Frames(frames.iter().cloned().collect()));
        Receiving::<ProduceStreamRequest>::new(body, MESSAGE_BYTES_MAX)
    };
    let mut truncated = receive(&[prefix.slice(..2), prefix.slice(2..)]);
    assert_eq!(block_on(truncated.peek_length()).unwrap(), Some(length));
    assert!(block_on(truncated.message()).is_err());

    let mut whole = receive(&[prefix, encoded]);
    assert_eq!(block_on(whole.peek_length()).unwrap(), Some(length));
    assert_eq!(block_on(whole.message()).unwrap(), Some(sent));
    assert_eq!(block_on(whole.peek_length()).unwrap(), None);
}

#[test]
fn the_encoding_is_standard_grpc_framing() {
    let sent = messages();
    let (frames, _) = collect_frames(Sending::request(stream::iter(
        sent.clone().into_iter().map(Ok),
    )));
    let mut all_bytes = frames.into_iter().flatten().collect::<VecDeque<u8>>();
    for message in sent {
        let encoded = message.encode_to_vec();
        let prefix: Vec<u8> = all_bytes.drain(..5).collect();
        assert_eq!(prefix[0], 0);
        assert_eq!(prefix[1..], (encoded.len() as u32).to_be_bytes());
        assert!(all_bytes.drain(..encoded.len()).eq(encoded));
    }
    assert!(all_bytes.is_empty());
}

#[test]
fn a_large_batch_is_never_copied() {
    let batch = Bytes::from(vec![7; LARGE_BYTES]);
    let (frames, _) = collect_frames(Sending::request(stream::iter([Ok(message(
        1,
        batch.clone(),
    ))])));
    assert!(frames.iter().any(|frame| frame.as_ptr() == batch.as_ptr()));
    let received = receive_all(frames).pop().unwrap().unwrap();
    assert_eq!(batch_of(&received).as_ptr(), batch.as_ptr());
}

#[test]
fn small_messages_are_coalesced_and_large_ones_are_pulled_on_demand() {
    let small = (0..10).map(|seq| Ok(message(seq, Bytes::from_static(b"small"))));
    assert_eq!(
        collect_frames(Sending::request(stream::iter(small)))
            .0
            .len(),
        1
    );

    let mut pulled = 0;
    let large = stream::iter(0..10).map(|seq| {
        pulled += 1;
        Ok(message(seq, Bytes::from(vec![0; LARGE_BYTES])))
    });
    let mut body = Sending::request(large);
    block_on(future::poll_fn(|context| {
        Pin::new(&mut body).poll_frame(context)
    }))
    .unwrap()
    .unwrap();
    drop(body);
    assert_eq!(pulled, 1);
}

#[test]
fn a_status_follows_the_responses_and_ends_the_stream() {
    let end = |last: Vec<Result<ProduceStreamRequest, Status>>| {
        let (frames, status) = collect_frames(Sending::answer(stream::iter(last)));
        (frames.len(), status.unwrap().code())
    };
    assert_eq!(end(vec![]), (0, Code::Ok));
    assert_eq!(end(vec![Ok(message(1, Bytes::new()))]), (1, Code::Ok));
    let failed = Err(Status::not_found("no topic"));
    let after_error = Ok(message(2, Bytes::new()));
    assert_eq!(
        end(vec![Ok(message(1, Bytes::new())), failed, after_error]),
        (1, Code::NotFound)
    );
}

#[test]
fn the_peers_status_arrives_after_its_messages() {
    let responses = [
        Ok(message(1, Bytes::new())),
        Err(Status::not_found("no topic")),
    ];
    let body = Body::new(Sending::answer(stream::iter(responses)));
    let mut received = Receiving::<ProduceStreamRequest>::new(body, MESSAGE_BYTES_MAX);
    assert!(block_on(received.message()).unwrap().is_some());
    assert_eq!(
        block_on(received.message()).unwrap_err().code(),
        Code::NotFound
    );
    assert!(
        block_on(received.message()).unwrap().is_none(),
        "it has ended"
    );
}

#[test]
fn invalid_frames_are_rejected_before_memory_is_allocated() {
    let rejected = |bytes: &[u8]| {
        let received = receive_all([Bytes::copy_from_slice(bytes)]);
        let [Err(status)] = &received[..] else {
            panic!("{received:?}");
        };
        status.code()
    };
    assert_eq!(rejected(&[0, 0xff, 0xff, 0xff, 0xff]), Code::OutOfRange);
    assert_eq!(rejected(&[1, 0, 0, 0, 1, 0]), Code::Unimplemented);
    assert_eq!(
        rejected(&[0, 0, 0, 0, 2, 0xff, 0xff]),
        Code::Internal,
        "no such message"
    );
    assert_eq!(
        rejected(&[0, 0, 0, 0, 2, 0]),
        Code::Internal,
        "half a message"
    );
    assert_eq!(rejected(&[0, 0, 0, 0, 2]), Code::Internal, "a prefix alone");
    assert_eq!(rejected(&[0, 0]), Code::Internal, "half a prefix");
}
