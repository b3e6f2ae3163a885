//! Several tenants on one broker process.

mod identities;
mod loads;
#[cfg(target_os = "linux")]
mod memory;
mod names;
mod pools;

use futures::{StreamExt as _, stream};
use headwater_test_support::{BrokerOptions, free_port};
use headwater_tls::{Connector, Pem, Stream};
use v1::security_change::Change;

use super::process::{Process, SECRET, with_secret};
use super::*;

const PASSWORD: &str = "password";
const ADMIN: Login = Login::Plain("admin", PASSWORD);
const SHOP: Login = Login::Plain("shop/app", PASSWORD);
const BANK: Login = Login::Plain("bank/app", PASSWORD);
/// A user without any rules.
const GUEST: Login = Login::Plain("guest", PASSWORD);

/// A broker with TLS, whose users `shop/app` and `bank/app` administer their namespaces.
struct Site {
    process: Process,
    files: Files,
    key: SigningKey,
    connector: Connector,
    web: SocketAddr,
}

/// Returns a rule for all actions. `pattern` has the form `[NAMESPACE/]NAME[*]`.
fn all_actions(kind: ResourceKind, pattern: &str, deny: bool) -> v1::Rule {
    let (namespace, name) = pattern.split_once('/').unwrap_or(("", pattern));
    message!(Rule {
        kind: kind as i32,
        namespace,
        name: name.trim_end_matches('*'),
        prefix: name.ends_with('*'),
        action: v1::Action::All,
        deny
    })
}

fn grant(kind: ResourceKind, pattern: &str) -> Change {
    Change::AddRule(all_actions(kind, pattern, false))
}

fn forbid(kind: ResourceKind, pattern: &str) -> Change {
    Change::AddRule(all_actions(kind, pattern, true))
}

fn limit(kind: v1::QuotaKind, limit: i64) -> Change {
    Change::SetQuota(message!(Quota { kind, limit }))
}

impl Site {
    async fn start(settings: &[(&str, &str)]) -> Site {
        Site::start_with(BrokerOptions::default(), settings).await
    }

    async fn start_with(options: BrokerOptions, settings: &[(&str, &str)]) -> Site {
        let files = Files::new();
        let web = format!("127.0.0.1:{}", free_port());
        let settings = [settings, &[("listen.web", &*web)]].concat();
        let ca = Pem::read(files.path("ca.crt").as_ref()).unwrap();
        let site = Site {
            process: Process::start_with(options, &files, &settings),
            files,
            key: SigningKey::new("key"),
            connector: Connector::from_pem(Some(&ca), None).unwrap(),
            web: web.parse().unwrap(),
        };
        let password = create_admin_request("", PASSWORD)
            .changes
            .pop()
            .unwrap()
            .change;
        for user in ["admin", "shop/app", "bank/app", "guest"] {
            site.change(user, password.clone()).await;
        }
        site.change("admin", [Cluster, Topic, Group].map(|it| grant(it, "*")))
            .await;
        for tenant in ["shop", "bank"] {
            let own = [Topic, Group, Producer].map(|it| grant(it, &format!("{tenant}/*")));
            let ids = [Group, Producer].map(|it| grant(it, &format!("{tenant}.*")));
            site.change(&format!("{tenant}/app"), own.into_iter().chain(ids))
                .await;
        }
        site.change("", [site.issuer()]).await;
        site
    }

    fn issuer(&self) -> Change {
        Change::SetIssuer(message!(Issuer {
            name: "corp",
            kind: v1::IssuerKind::Static,
            url: ISSUER_URL,
            audience: AUDIENCE,
            groups_claim: "groups",
            key_set: key_set(&[&self.key])
        }))
    }

    async fn internal(&self) -> Channel {
        channel(Box::new(tcp(self.process.internal).await)).await
    }

    async fn change(&self, principal: &str, changes: impl IntoIterator<Item = Change>) {
        let changes = Vec::from_iter(
            changes
                .into_iter()
                .map(|change| message!(SecurityChange { principal, change })),
        );
        let request = with_secret(SECRET, message!(ChangeSecurityRequest { changes }));
        SecurityServiceClient::new(self.internal().await)
            .change_security(request)
            .await
            .unwrap();
    }

    async fn set_options(&self, options: v1::SecurityOptions) {
        let changes = message!(ChangeSecurityRequest {
            changes: [message!(SecurityChange {
                change: self.issuer()
            })]
        });
        let request = with_secret(
            SECRET,
            message!(ChangeSecurityOptionsRequest { changes, options }),
        );
        SecurityServiceClient::new(self.internal().await)
            .change_security_options(request)
            .await
            .unwrap();
    }

    async fn create(&self, name: &str, partitions: i32) {
        let request = message!(CreateTopicRequest {
            topic: message!(Topic { name, partitions })
        });
        TopicServiceClient::new(self.internal().await)
            .create_topic(with_secret(SECRET, request))
            .await
            .unwrap();
    }

    /// Returns the messages about tenants that near a limit.
    async fn warnings(&self) -> String {
        let mut cluster = ClusterServiceClient::new(self.internal().await);
        let health = cluster
            .get_health(with_secret(SECRET, Default::default()))
            .await;
        let findings = health.unwrap().into_inner().findings.into_iter();
        findings
            .filter(|it| it.reason == "TENANT_NEAR_LIMIT")
            .map(|it| it.message)
            .collect()
    }

    fn audit_log(&self) -> String {
        std::fs::read_to_string(self.files.path("audit.log")).unwrap()
    }

    /// Connects with TLS. Before a login, the broker can tell tenants apart only by their IP
    /// addresses. So `bank` connects from its own address, as a pod would.
    async fn tls(&self, address: SocketAddr, login: &Login) -> Option<Box<dyn Stream>> {
        let socket = tokio::net::TcpSocket::new_v4().unwrap();
        if cfg!(target_os = "linux") && matches!(login, Login::Plain("bank/app", _)) {
            socket.bind("127.0.0.2:0".parse().unwrap()).unwrap();
        }
        socket.set_nodelay(true).unwrap();
        let stream = socket.connect(address).await.ok()?;
        self.connector.connect("127.0.0.1:1", stream).await.ok()
    }

    /// Returns `None` if the broker refuses the connection.
    async fn try_kafka(&self, login: &Login) -> Option<Kafka> {
        let mut client = Kafka::new(self.tls(self.process.kafka, login).await?);
        client.log_in(login).await.ok().map(|_| client)
    }

    async fn kafka(&self, login: &Login) -> Kafka {
        self.try_kafka(login).await.expect("the login succeeds")
    }

    async fn try_grpc(&self, login: &Login) -> Option<Channel> {
        let channel = super::clients::try_channel(self.tls(self.process.grpc, login).await?)
            .await
            .ok()?;
        let mut security = SecurityServiceClient::new(channel.clone());
        security
            .get_identity(login.request(Default::default()))
            .await
            .ok()
            .map(|_| channel)
    }

    async fn grpc(&self, login: &Login) -> Channel {
        self.try_grpc(login).await.expect("the login succeeds")
    }

    /// Returns the head of the console's response, and the open connection.
    async fn web(&self, path: &str, header: &str) -> (String, TcpStream) {
        let mut stream = tcp(self.web).await;
        let mut head = String::new();
        let request = format!("GET {path} HTTP/1.1\r\nhost: localhost\r\n{header}\r\n\r\n");
        stream.write_all(request.as_bytes()).await.unwrap();
        while !head.ends_with("\r\n\r\n") {
            head.push(stream.read_u8().await.unwrap().into());
        }
        (head, stream)
    }
}
