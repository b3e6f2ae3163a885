//! A mock Kubernetes API server that serves scripted objects and opens port-forward tunnels like a
//! kubelet.

use std::collections::HashMap;
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::{Shutdown, SocketAddr, TcpListener, TcpStream};
use std::path::PathBuf;
use std::process::Command;
use std::sync::{Arc, Mutex};

use headwater_test_support::cli::{Run, program, run_to_completion};
use serde_json::Value;
use tungstenite::protocol::Role;
use tungstenite::{Message, WebSocket};

/// A callback that returns the object at a request path. `None` gives a 404 response, as for an
/// unknown kind. A JSON string is sent as plain text.
type ObjectLookup = dyn Fn(&str) -> Option<Value> + Send + Sync;

/// The mock server, and a kubeconfig that points to it.
pub(crate) struct MockApiServer {
    dir: tempfile::TempDir,
    state: Arc<State>,
}

struct State {
    objects: Box<ObjectLookup>,
    requests: Mutex<Vec<String>>,
    /// The backend address of each `POD:PORT`.
    backends: Mutex<HashMap<String, SocketAddr>>,
    tunnels: Mutex<Vec<TcpStream>>,
}

impl MockApiServer {
    /// Starts a server that runs until the test process exits.
    pub(crate) fn start(
        objects: impl Fn(&str) -> Option<Value> + Send + Sync + 'static,
    ) -> MockApiServer {
        let state = Arc::new(State {
            objects: Box::new(objects),
            requests: Mutex::default(),
            backends: Mutex::default(),
            tunnels: Mutex::default(),
        });
        let shared = Arc::clone(&state);
        let address = spawn_server(move |stream| shared.serve(stream));
        let dir = tempfile::tempdir().expect("a directory");
        let kubeconfig = format!(
            "current-context: here\n\
             contexts: [{{name: here, context: {{cluster: c, user: u, namespace: shop}}}}]\n\
             clusters: [{{name: c, cluster: {{server: 'http://{address}'}}}}]\n\
             users: [{{name: u, user: {{}}}}]\n"
        );
        std::fs::write(dir.path().join("kubeconfig"), kubeconfig).expect("it can be written");
        MockApiServer { dir, state }
    }

    pub(crate) fn kubeconfig(&self) -> PathBuf {
        self.dir.path().join("kubeconfig")
    }

    /// The CLI command, with this kubeconfig and its own contexts file.
    pub(crate) fn command(&self) -> Command {
        let mut command = program();
        command.env("KUBECONFIG", self.kubeconfig());
        command.env("HEADWATER_CONTEXTS", self.dir.path().join("contexts.yaml"));
        command
    }

    /// Runs the CLI to completion.
    pub(crate) fn run(&self, args: &[&str]) -> Run {
        run_to_completion(self.command().args(args))
    }

    /// Returns every request so far: method, path with query, and body.
    pub(crate) fn requests(&self) -> Vec<String> {
        self.state.requests.lock().expect("no panic").clone()
    }

    /// Sets the backend of tunnels to `POD:PORT`. Tunnels to other targets are forbidden.
    pub(crate) fn set_backend(&self, target: &str, address: SocketAddr) {
        let mut backends = self.state.backends.lock().expect("no panic");
        backends.insert(target.to_owned(), address);
    }

    /// Closes all tunnels, as when their pod dies.
    pub(crate) fn close_tunnels(&self) {
        for tunnel in self.state.tunnels.lock().expect("no panic").drain(..) {
            // It may already be closed.
            let _ = tunnel.shutdown(Shutdown::Both);
        }
    }
}

impl State {
    /// Serves the requests of one connection sequentially.
    fn serve(&self, stream: TcpStream) {
        let mut reader = BufReader::new(stream.try_clone().expect("a second handle"));
        let mut writer = stream;
        loop {
            let mut head = String::new();
            while !head.ends_with("\r\n\r\n") {
                if reader.read_line(&mut head).unwrap_or(0) == 0 {
                    return;
                }
            }
            let length = header(&head, "content-length").and_then(|value| value.parse().ok());
            let mut body = vec![0; length.unwrap_or(0)];
            if reader.read_exact(&mut body).is_err() {
                return;
            }
            let mut words = head.split(' ');
            let (method, target) = (words.next().unwrap_or(""), words.next().unwrap_or(""));
            let path = target.split('?').next().unwrap_or_default();
            let request = format!(
                "{method} {} {}",
                target.trim_end_matches('?'),
                String::from_utf8_lossy(&body)
            );
            let request = request.trim().to_owned();
            self.requests.lock().expect("no panic").push(request);
            if let Some(path) = path.strip_suffix("/portforward") {
                let pod = path.rsplit('/').next().unwrap_or_default();
                let (_, port) = target.split_once("ports=").expect("a port");
                return self.tunnel(writer, pod, port.parse().expect("a port"), &head);
            }
            let (status, text) = match (self.objects)(path) {
                Some(Value::String(text)) => ("200 OK", text),
                Some(value) => ("200 OK", value.to_string()),
                None => ("404 Not Found", "404 page not found\n".to_owned()),
            };
            let head = format!(
                "HTTP/1.1 {status}\r\ncontent-type: application/json\r\n\
                 content-length: {}\r\n\r\n",
                text.len()
            );
            if writer.write_all((head + &text).as_bytes()).is_err() {
                return;
            }
        }
    }

    /// Relays bytes between a websocket and the pod's backend. Channel 0 carries data and channel 1
    /// carries errors. The first message on each channel is the port number.
    fn tunnel(&self, mut client: TcpStream, pod: &str, port: u16, head: &str) {
        let backend = self
            .backends
            .lock()
            .expect("no panic")
            .get(&format!("{pod}:{port}"))
            .copied();
        let Some(backend) = backend else {
            // The client may have disconnected.
            let _ = client.write_all(
                b"HTTP/1.1 403 Forbidden\r\nconnection: close\r\ncontent-length: 0\r\n\r\n",
            );
            return;
        };
        let key = header(head, "sec-websocket-key").expect("a websocket");
        let accept = tungstenite::handshake::derive_accept_key(key.as_bytes());
        let response = format!(
            "HTTP/1.1 101 Switching Protocols\r\nupgrade: websocket\r\n\
             connection: Upgrade\r\nsec-websocket-protocol: v4.channel.k8s.io\r\n\
             sec-websocket-accept: {accept}\r\n\r\n"
        );
        client.write_all(response.as_bytes()).expect("it is open");
        let mut to_backend = TcpStream::connect(backend).expect("the backend listens");
        let mut from_backend = to_backend.try_clone().expect("a second handle");
        let handle = to_backend.try_clone().expect("a third handle");
        self.tunnels.lock().expect("no panic").push(handle);
        let writer = client.try_clone().expect("a second handle");
        let mut writer = WebSocket::from_raw_socket(writer, Role::Server, None);
        std::thread::spawn(move || {
            let port = port.to_le_bytes();
            for channel in [0, 1] {
                let first = vec![channel, port[0], port[1]];
                writer.send(Message::binary(first)).expect("it is open");
            }
            let mut buffer = [0; 32 * 1024];
            while let Ok(length @ 1..) = from_backend.read(&mut buffer) {
                let data = [&[0], &buffer[..length]].concat();
                if writer.send(Message::binary(data)).is_err() {
                    return;
                }
            }
            // The client may have disconnected first.
            let _ = writer.close(None);
        });
        let mut reader = WebSocket::from_raw_socket(client, Role::Server, None);
        while let Ok(Message::Binary(data)) = reader.read() {
            if data.first() == Some(&0) && to_backend.write_all(&data[1..]).is_err() {
                break;
            }
        }
        let _ = to_backend.shutdown(Shutdown::Both);
    }
}

/// Listens on a free loopback port, and serves each connection on a thread of its own.
pub(crate) fn spawn_server(serve: impl Fn(TcpStream) + Clone + Send + 'static) -> SocketAddr {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a free port");
    let address = listener.local_addr().expect("it is bound");
    std::thread::spawn(move || {
        for stream in listener.incoming().flatten() {
            let serve = serve.clone();
            std::thread::spawn(move || serve(stream));
        }
    });
    address
}

fn header<'a>(head: &'a str, name: &str) -> Option<&'a str> {
    head.lines().find_map(|line| {
        let (key, value) = line.split_once(": ")?;
        key.eq_ignore_ascii_case(name).then_some(value)
    })
}
