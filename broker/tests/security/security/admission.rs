//! The time and the memory that a connection can take before it has logged in.

use headwater_broker::runtime::limits::ADMISSION_TIMEOUT;
use headwater_tls::Stream;

use super::process::Process;
use super::*;

const HTTP2_PREFACE: &[u8] = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0";

fn http2_frame(length: usize, kind: u8, flags: u8, stream: u32) -> Vec<u8> {
    [
        &(length as u32).to_be_bytes()[1..],
        &[kind, flags],
        &stream.to_be_bytes(),
    ]
    .concat()
}

/// Returns the frame that starts a call. Its headers are literals without compression.
fn http2_call(stream: u32, path: &str) -> Vec<u8> {
    let block = [b"\x83\x86\x04", &[path.len() as u8][..], path.as_bytes()].concat();
    [http2_frame(block.len(), 1, 4, stream), block].concat()
}

/// Returns the start of gRPC connections that never complete a login.
fn grpc_openings() -> Vec<(&'static str, Vec<u8>)> {
    let large_message = |path| {
        let mut bytes = [HTTP2_PREFACE, &http2_call(1, path)].concat();
        for _ in 0..16 {
            bytes.extend(http2_frame(16_000, 0, 0, 1));
            bytes.extend([0, 0, 0x30, 0, 0].iter().cycle().take(16_000));
        }
        bytes
    };
    let many_calls = |path| {
        let calls = (0..1_000).flat_map(|number| http2_call(2 * number + 1, path));
        HTTP2_PREFACE.iter().copied().chain(calls).collect()
    };
    let (health, produce) = (
        "/grpc.health.v1.Health/Check",
        "/headwater.v1.ProducerService/Produce",
    );
    vec![
        (
            "a large frame",
            [
                HTTP2_PREFACE,
                &http2_frame(1 << 18, 1, 4, 1),
                &vec![0; (1 << 18) - 1],
            ]
            .concat(),
        ),
        ("a large health check", large_message(health)),
        ("a large produce request", large_message(produce)),
        ("many health checks", many_calls(health)),
        ("many produce requests", many_calls(produce)),
    ]
}

fn kafka_openings() -> Vec<(&'static str, Vec<u8>)> {
    let frame = |length: i32, api: i16, sent: usize| {
        [
            &length.to_be_bytes()[..],
            &api.to_be_bytes(),
            &vec![0; sent],
        ]
        .concat()
    };
    vec![
        ("a large produce request", frame(1 << 20, 0, 1 << 18)),
        ("a large SASL message", frame(1 << 20, 36, 1 << 18)),
        ("an incomplete SASL message", frame(16_000, 36, 15_000)),
    ]
}

/// Sends as much as the broker and the socket's buffers accept at once.
async fn open(files: &Files, address: SocketAddr, is_tls: bool, bytes: &[u8]) -> Box<dyn Stream> {
    use futures::FutureExt as _;
    let mut stream = if is_tls {
        files.tls(address, None).await
    } else {
        Box::new(tcp(address).await)
    };
    drop(tokio::task::unconstrained(stream.write_all(bytes)).now_or_never());
    stream
}

#[tokio::test]
async fn a_connection_without_a_login_is_closed_at_the_deadline() {
    let cluster = TestCluster::authenticated(1, &[]).await;
    let broker = &cluster.brokers[0].broker;
    let (grpc, kafka, external) = (
        broker.client_address(),
        broker.kafka_address().unwrap(),
        broker.external_address().unwrap(),
    );
    let mut logged_in = cluster.kafka(0, &cluster.token("bob")).await;
    let api_versions = vec![0, 0, 0, 10, 0, 18, 0, 0, 0, 0, 0, 77, 255, 255];
    let idle = [
        ("nothing", Vec::new()),
        ("half a handshake", vec![0x16, 3, 1]),
    ];
    let mut cases = Vec::new();
    for (address, is_tls) in [
        (grpc, false),
        (grpc, true),
        (kafka, false),
        (kafka, true),
        (external, true),
        (external, false),
    ] {
        let mut openings = Vec::from(idle.clone());
        if address != kafka {
            openings.extend(grpc_openings());
        }
        if address != grpc {
            openings.extend(kafka_openings());
            openings.push(("ApiVersions", api_versions.clone()));
        }
        cases.extend(openings.into_iter().map(|it| (address, is_tls, it)));
    }
    // Open the connections one at a time. Concurrent TLS handshakes could be so slow that the
    // broker times them out.
    let mut streams = Vec::new();
    for (address, is_tls, (_, bytes)) in &cases {
        streams.push(open(&cluster.files, *address, *is_tls, bytes).await);
    }
    join_all(
        cases
            .iter()
            .zip(streams)
            .map(async |((address, is_tls, (name, _)), mut stream)| {
                // This wait is shorter than the broker's other timeouts, so only the admission
                // timeout can have closed the connection.
                let closed = timeout(2 * ADMISSION_TIMEOUT, closed(&mut stream)).await;
                assert!(closed.is_ok(), "{name} on {address}, TLS {is_tls}");
            }),
    )
    .await;
    assert_eq!(logged_in.topics().await, Some(Vec::new()));
}

#[tokio::test]
#[ignore = "needs Linux, and a broker process for each case"]
async fn exhaustive_a_connection_without_a_login_holds_at_most_64_kib_beside_its_tls_buffers() {
    const CONNECTIONS: usize = 100;
    // rustls holds a record of up to 16 KiB twice: as it was received, and decrypted.
    const TLS_BUFFERS_KIB: usize = 32;
    let files = Files::new();
    let client_hello = [
        &[0x16, 3, 1, 0x3f, 0, 1, 0, 0xff, 0xff][..],
        &[0; 0x3f00 - 4],
    ]
    .concat();
    let handshake = ("a large handshake", client_hello.repeat(4));
    let (grpc, kafka) = (grpc_openings(), kafka_openings());
    let mut cases = vec![("grpc", &handshake)];
    cases.extend(grpc.iter().map(|it| ("grpc", it)));
    cases.extend(kafka.iter().map(|it| ("kafka", it)));
    cases.extend([&grpc[0], &grpc[3], &kafka[2]].map(|it| ("external", it)));
    let mut costs = Vec::new();
    for (listener, (name, bytes)) in cases {
        // A new process has no freed memory to reuse.
        let process = Process::start(&files, &[("log.level", "error")]);
        let peak_kib = || {
            let status = std::fs::read_to_string(format!("/proc/{}/status", process.broker.pid()));
            let status = status.unwrap();
            let mut words = status.split_once("VmHWM:").unwrap().1.split_whitespace();
            words.next().unwrap().parse::<usize>().unwrap()
        };
        let address = match listener {
            "grpc" => process.grpc,
            "kafka" => process.kafka,
            _ => process.external,
        };
        // The first connections load code and fill caches, so only the later ones count.
        let (mut streams, mut peaks) = (Vec::new(), Vec::new());
        for count in [10, CONNECTIONS] {
            for _ in 0..count {
                streams.push(open(&files, address, listener == "external", bytes).await);
            }
            // A rejected login takes a tenth of a second, in which the broker reads the rest.
            let probe = channel(Box::new(tcp(process.grpc).await)).await;
            assert_eq!(Login::None.principal(&probe).await, "LOGIN_REQUIRED");
            peaks.push(peak_kib());
        }
        costs.push((
            listener,
            name,
            peaks[1].saturating_sub(peaks[0]) / CONNECTIONS,
        ));
    }
    for (listener, _, kib) in &costs {
        let tls_kib = if *listener == "external" {
            TLS_BUFFERS_KIB
        } else {
            0
        };
        assert!(*kib <= 64 + tls_kib, "{costs:?}");
    }
}

#[tokio::test]
async fn a_new_connection_serves_many_large_calls_and_many_failed_logins() {
    let mut cluster = TestCluster::authenticated(1, &[]).await;
    cluster.create("t").await;
    cluster.change(allow_all("oidc:corp/bob")).await;
    let (login, address) = (
        cluster.token("bob"),
        cluster.brokers[0].broker.external_address(),
    );
    let channel = channel(cluster.files.tls(address.unwrap(), None).await).await;
    let failures = join_all([(); 5].map(|()| Login::None.principal(&channel))).await;
    assert_eq!(failures, ["LOGIN_REQUIRED"; 5]);
    let produce = async |()| {
        let request = message!(ProduceRequest {
            topic: "t",
            records: [record(&"x".repeat(200_000))]
        });
        let mut producer = ProducerServiceClient::new(channel.clone());
        grpc_errors(producer.produce(login.request(request)).await)
    };
    assert_eq!(join_all([(); 20].map(produce)).await, [""; 20]);
}
