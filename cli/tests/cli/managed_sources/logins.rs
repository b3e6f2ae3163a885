//! The server sides of MSK's IAM login and of Confluent Cloud's OAuth login.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use headwater_kafka::ErrorCode;
use headwater_tls::Stream;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use ring::{digest, hmac};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};

use super::proxy::{Login, Verdict};

pub(super) const SECRET: &str = "hunter2";
pub(super) const SESSION_TOKEN: &str = "a+b/c=";

/// Verifies logins as the README of `aws/aws-msk-iam-auth` describes them. Every access key has
/// [`SECRET`]. One whose id starts with `ASIA` is temporary, and needs [`SESSION_TOKEN`].
#[derive(Default)]
pub(super) struct Iam {
    pub(super) used_keys: Mutex<BTreeSet<String>>,
    pub(super) revoked_key: Mutex<&'static str>,
}

impl Iam {
    fn verify(&self, message: &str) -> Option<()> {
        let fields: BTreeMap<String, String> = serde_json::from_str(message).ok()?;
        let field = |name: &str| fields.get(&name.to_lowercase()).map(String::as_str);
        let time = field("x-amz-date")?;
        let scope = format!("{}/eu-west-1/kafka-cluster/aws4_request", time.get(..8)?);
        let key_id = field("x-amz-credential")?.strip_suffix(&format!("/{scope}"))?;
        let names = "Action X-Amz-Algorithm X-Amz-Credential X-Amz-Date X-Amz-Expires \
                     X-Amz-Security-Token X-Amz-SignedHeaders";
        let query = names.split(' ').filter_map(|name| {
            let value = utf8_percent_encode(field(name)?, NON_ALPHANUMERIC).to_string();
            let value = value.replace("%2D", "-").replace("%5F", "_");
            Some(format!("{name}={value}"))
        });
        let query = Vec::from_iter(query).join("&");
        let request = format!("GET\n/\n{query}\nhost:127.0.0.1\n\nhost\n{}", sha256(""));
        let text = format!("AWS4-HMAC-SHA256\n{time}\n{scope}\n{}", sha256(&request));
        let mut key = format!("AWS4{SECRET}").into_bytes();
        for part in scope.split('/').chain([text.as_str()]) {
            let tag = hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, &key), part.as_bytes());
            key = tag.as_ref().to_vec();
        }
        let is_valid = field("x-amz-signature")? == hex(&key)
            && field("version")? == "2020_10_22"
            && field("host")? == "127.0.0.1"
            && field("action")? == "kafka-cluster:Connect"
            && field("x-amz-security-token") == key_id.starts_with("ASIA").then_some(SESSION_TOKEN)
            && key_id != *self.revoked_key.lock().unwrap();
        is_valid.then(|| self.used_keys.lock().unwrap().extend([key_id.to_owned()]))
    }
}

impl Login for Iam {
    fn mechanism(&self) -> &'static str {
        "AWS_MSK_IAM"
    }

    fn check(&self, message: &str) -> Verdict {
        match self.verify(message) {
            Some(()) => Verdict {
                is_accepted: true,
                code: ErrorCode::None,
                reply: r#"{"version": "2020_10_22", "request-id": "1"}"#,
            },
            None => Verdict {
                is_accepted: false,
                code: ErrorCode::SaslAuthenticationFailed,
                reply: "",
            },
        }
    }
}

fn sha256(text: &str) -> String {
    hex(digest::digest(&digest::SHA256, text.as_bytes()).as_ref())
}

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|it| format!("{it:02x}")).collect()
}

/// A token endpoint for the client `mirror`, and a listener that needs its tokens with Confluent
/// Cloud's two extensions.
#[derive(Default)]
pub(super) struct OAuth {
    issued_count: AtomicUsize,
    pub(super) used_tokens: Mutex<BTreeSet<usize>>,
}

impl OAuth {
    pub(super) async fn issue(self: Arc<Self>, mut client: Box<dyn Stream>) -> io::Result<()> {
        let mut request = String::new();
        while !request.ends_with("\r\n\r\ngrant_type=client_credentials&scope=kafka") {
            request.push(client.read_u8().await?.into());
        }
        let authorization = format!("Basic {}\r\n", STANDARD.encode(format!("mirror:{SECRET}")));
        let response = if request.starts_with("POST /token ") && request.contains(&authorization) {
            let number = self.issued_count.fetch_add(1, Ordering::Relaxed);
            format!("200 OK\r\n\r\n{{\"access_token\": \"{number}\", \"expires_in\": 4}}")
        } else {
            let body = serde_json::json!({"error": "invalid_client", "error_description": request});
            format!("401 Unauthorized\r\n\r\n{body}")
        };
        client
            .write_all(format!("HTTP/1.0 {response}").as_bytes())
            .await?;
        client.shutdown().await
    }

    fn verify(&self, message: &str) -> Option<()> {
        let pairs = message.strip_prefix("n,,\x01")?.strip_suffix("\x01\x01")?;
        let pairs = BTreeMap::from_iter(pairs.split('\x01').filter_map(|it| it.split_once('=')));
        let number: usize = pairs.get("auth")?.strip_prefix("Bearer ")?.parse().ok()?;
        let is_valid = number < self.issued_count.load(Ordering::Relaxed)
            && pairs.get("logicalCluster") == Some(&"lkc-1")
            && pairs.get("identityPoolId") == Some(&"pool-1");
        is_valid.then(|| self.used_tokens.lock().unwrap().extend([number]))
    }
}

impl Login for OAuth {
    fn mechanism(&self) -> &'static str {
        "OAUTHBEARER"
    }

    fn check(&self, message: &str) -> Verdict {
        let is_accepted = self.verify(message).is_some();
        Verdict {
            is_accepted,
            code: ErrorCode::None,
            reply: if is_accepted {
                ""
            } else {
                r#"{"status":"invalid_token"}"#
            },
        }
    }
}
