//! `headwater k8s port-forward`.

use std::io::ErrorKind;
use std::net::{Ipv4Addr, SocketAddr};

use kube::ResourceExt as _;
use tokio::net::TcpListener;

use crate::failure::{Failure, Outcome};
use crate::kubernetes::brokers::{Brokers, CLIENT_PORT, HTTP_PORT, KAFKA_PORT, ReadyPod};
use crate::kubernetes::forward::{ForwardEvent, PortForward};
use crate::kubernetes::{Kubernetes, ready_pod};
use crate::session::Session;
use crate::signal::stop_signal;

/// Forward local ports to a Cluster
#[derive(Debug, clap::Args)]
#[command(after_help = "\
Any broker serves every topic, so one port is enough. If the pod dies, the port stays open and new
connections go to another ready pod.

  headwater k8s port-forward demo -n headwater
  headwater topic list                          in another terminal

A context from `headwater context import` needs no port-forward.")]
pub(super) struct Args {
    /// The Cluster [default: the only one in the namespace]
    cluster: Option<String>,
    /// Local port for gRPC; 0 picks a free one
    #[arg(long, default_value_t = CLIENT_PORT)]
    port: u16,
    /// Also forward port 9092 for Kafka clients; the port is fixed, because brokers advertise 127.0.0.1:9092
    #[arg(long)]
    kafka: bool,
    /// Local port for a broker's metrics and health endpoints
    #[arg(long, value_name = "PORT")]
    http_port: Option<u16>,
    /// Local address to listen on
    #[arg(long, default_value = "127.0.0.1")]
    address: String,
}

/// Forwards until Ctrl-C.
pub(super) async fn run(args: Args, kubernetes: Kubernetes, session: &Session) -> Outcome {
    let (brokers, forwards, pod) =
        crate::interruptible(start_forwards(args, kubernetes, session)).await?;
    let stop = stop_signal();
    for (forward, remote_port) in &forwards {
        let protocol = protocol_suffix(*remote_port);
        session.ui.note(format!(
            "forwarding {} to pod {} of Cluster {}{protocol}; Ctrl-C ends it",
            format_address(forward.address()),
            pod.name,
            brokers.full_name(),
        ));
        if *remote_port == KAFKA_PORT && forward.address().ip() != Ipv4Addr::LOCALHOST {
            session.ui.note("warning: brokers tell Kafka clients to connect to 127.0.0.1:9092, whatever --address is");
        }
        if !forward.address().ip().is_loopback() && !pod.is_secured {
            let address = forward.address();
            session.ui.note(format!(
                "warning: anyone who reaches {address} can read and write every topic"
            ));
        }
    }
    // A stop signal is the normal exit, not an error.
    stop.await;
    session.ui.note("forwarding ended");
    Ok(())
}

/// Starts the forwards. Also returns the pod they initially connect to.
async fn start_forwards(
    args: Args,
    kubernetes: Kubernetes,
    session: &Session,
) -> Outcome<(Brokers, Vec<(PortForward, u16)>, ReadyPod)> {
    let namespace = kubernetes.namespace(session.namespace_flag());
    let cluster = kubernetes
        .cluster(&namespace, args.cluster.as_deref())
        .await?;
    let brokers = Brokers {
        kubernetes,
        namespace,
        cluster: cluster.name_any(),
    };
    let pod = ready_pod(&brokers, session).await?;
    let ports = [
        (Some(args.port), CLIENT_PORT),
        (args.kafka.then_some(KAFKA_PORT), KAFKA_PORT),
        (args.http_port, HTTP_PORT),
    ];
    let mut forwards = Vec::new();
    for (local_port, remote_port) in ports {
        let Some(local_port) = local_port else {
            continue;
        };
        let listener = listen(&args.address, local_port, remote_port).await?;
        let (ui, full_name) = (session.ui, brokers.full_name());
        let notify = move |event| ui.note(describe_event(&event, &full_name, remote_port));
        let forward =
            PortForward::start(brokers.clone(), listener, remote_port, pod.clone(), notify)?;
        forwards.push((forward, remote_port));
    }
    Ok((brokers, forwards, pod))
}

async fn listen(address: &str, port: u16, remote_port: u16) -> Outcome<TcpListener> {
    let failed = |error: std::io::Error| {
        let failure = Failure::new(format!("cannot listen on {address} port {port}"));
        let flag = match remote_port {
            CLIENT_PORT => "--port",
            _ => "--http-port",
        };
        match error.kind() {
            ErrorKind::AddrInUse if remote_port == KAFKA_PORT => failure
                .why("another program uses the port")
                .fix("stop that program, or leave --kafka out"),
            ErrorKind::AddrInUse => {
                let next = port.checked_add(1).unwrap_or(remote_port);
                failure.why("another program uses the port").fix(format!(
                    "choose another with {flag} {next}, or a free one with {flag} 0"
                ))
            }
            ErrorKind::PermissionDenied => failure.why(error.to_string()).fix(format!(
                "choose a port above 1023 with {flag} {remote_port}"
            )),
            _ => failure
                .why(error.to_string())
                .fix("choose a local address with --address, such as 127.0.0.1"),
        }
    };
    TcpListener::bind((address, port)).await.map_err(failed)
}

/// Formats an address, with `localhost` for 127.0.0.1.
fn format_address(address: SocketAddr) -> String {
    if address.ip() == Ipv4Addr::LOCALHOST {
        format!("localhost:{}", address.port())
    } else {
        address.to_string()
    }
}

/// Returns a suffix naming the port's protocol, empty for the gRPC port.
fn protocol_suffix(remote_port: u16) -> &'static str {
    match remote_port {
        CLIENT_PORT => "",
        KAFKA_PORT => " (Kafka)",
        _ => " (HTTP)",
    }
}

fn describe_event(event: &ForwardEvent, cluster: &str, remote_port: u16) -> String {
    let port = protocol_suffix(remote_port);
    match (event, event.error_message()) {
        (_, Some(problem)) => problem,
        (
            ForwardEvent::PodChanged {
                pod,
                replaced: true,
            },
            None,
        ) => {
            format!("forwarding to the new pod {pod} of Cluster {cluster} now{port}")
        }
        (ForwardEvent::PodChanged { pod, .. }, None) => {
            format!("forwarding to pod {pod} of Cluster {cluster} now{port}")
        }
        (other, None) => format!("{other:?}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn port_in_use_error_suggests_a_fix() {
        let taken = TcpListener::bind(("127.0.0.1", 0)).await.unwrap();
        let port = taken.local_addr().unwrap().port();
        let failure = listen("127.0.0.1", port, CLIENT_PORT).await.unwrap_err();
        assert_eq!(
            failure.why.as_deref(),
            Some("another program uses the port")
        );
        assert!(failure.fix.unwrap().contains("--port 0"));
        let failure = listen("127.0.0.1", port, KAFKA_PORT).await.unwrap_err();
        assert!(failure.fix.unwrap().contains("leave --kafka out"));
        let failure = listen("127.0.0.1", port, HTTP_PORT).await.unwrap_err();
        assert!(failure.fix.unwrap().contains("--http-port 0"));
    }

    #[test]
    fn loopback_address_is_formatted_as_localhost() {
        assert_eq!(
            format_address(([127, 0, 0, 1], 7650).into()),
            "localhost:7650"
        );
        assert_eq!(format_address(([0, 0, 0, 0], 7650).into()), "0.0.0.0:7650");
    }
}
