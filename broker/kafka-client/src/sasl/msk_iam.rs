//! The message of AWS_MSK_IAM: the parameters of a URL that is presigned with Signature Version 4.
//!
//! The tier's signer cannot produce it. That one presigns `UNSIGNED-PAYLOAD`, as S3 requires, but
//! MSK requires the hash of an empty payload.

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use ring::{digest, hmac};
use serde_json::{Value, json};

use super::AwsCredentials;

/// The validity that AWS recommends. It limits the time until the login, and not the session.
pub(super) const VALIDITY_SECONDS: u32 = 900;

const ALGORITHM: &str = "AWS4-HMAC-SHA256";
const RESERVED: &AsciiSet = &NON_ALPHANUMERIC
    .remove(b'-')
    .remove(b'.')
    .remove(b'_')
    .remove(b'~');

pub(super) struct Request<'a> {
    pub(super) credentials: &'a AwsCredentials,
    pub(super) host: &'a str,
    pub(super) region: &'a str,
    pub(super) time: jiff::Timestamp,
    pub(super) validity_seconds: u32,
}

impl Request<'_> {
    pub(super) fn message(&self) -> String {
        let time = self.time.strftime("%Y%m%dT%H%M%SZ").to_string();
        let day = self.time.strftime("%Y%m%d");
        let scope = format!("{day}/{}/kafka-cluster/aws4_request", self.region);
        let credential = format!("{}/{scope}", self.credentials.access_key_id);
        let validity = self.validity_seconds.to_string();
        // The signature needs the parameters in this order, which is that of their names.
        let mut parameters = vec![
            ("Action", "kafka-cluster:Connect"),
            ("X-Amz-Algorithm", ALGORITHM),
            ("X-Amz-Credential", &credential),
            ("X-Amz-Date", &time),
            ("X-Amz-Expires", &validity),
        ];
        if let Some(token) = &self.credentials.session_token {
            parameters.push(("X-Amz-Security-Token", token));
        }
        parameters.push(("X-Amz-SignedHeaders", "host"));

        let request_hash = sha256(&self.canonical_request(&parameters));
        let signed = format!("{ALGORITHM}\n{time}\n{scope}\n{request_hash}");
        let secret = format!("AWS4{}", self.credentials.secret_access_key);
        let key = scope.split('/').fold(secret.into_bytes(), sign);
        let fields = [
            ("version", "2020_10_22"),
            (
                "user-agent",
                concat!("headwater/", env!("CARGO_PKG_VERSION")),
            ),
            ("host", self.host),
            ("x-amz-signature", &hex(&sign(key, &signed))),
        ];
        let fields = fields.iter().chain(&parameters);
        let fields = fields.map(|(name, value)| (name.to_ascii_lowercase(), json!(value)));
        Value::Object(fields.collect()).to_string()
    }

    fn canonical_request(&self, parameters: &[(&str, &str)]) -> String {
        let pairs = parameters
            .iter()
            .map(|(name, value)| format!("{name}={}", utf8_percent_encode(value, RESERVED)));
        let query = Vec::from_iter(pairs).join("&");
        format!(
            "GET\n/\n{query}\nhost:{}\n\nhost\n{}",
            self.host,
            sha256("")
        )
    }
}

fn sign(key: Vec<u8>, text: &str) -> Vec<u8> {
    let key = hmac::Key::new(hmac::HMAC_SHA256, &key);
    hmac::sign(&key, text.as_bytes()).as_ref().to_vec()
}

fn sha256(text: &str) -> String {
    hex(digest::digest(&digest::SHA256, text.as_bytes()).as_ref())
}

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|it| format!("{it:02x}")).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn signature(session_token: Option<&str>) -> Value {
        let request = Request {
            credentials: &AwsCredentials {
                access_key_id: "ACCESS_KEY".into(),
                secret_access_key: "SECRET_KEY".into(),
                session_token: session_token.map(str::to_owned),
                expiry: None,
            },
            host: "localhost",
            region: "us-east-1",
            time: "2021-10-14T13:05:00Z".parse().unwrap(),
            validity_seconds: 300,
        };
        serde_json::from_str::<Value>(&request.message()).unwrap()["x-amz-signature"].take()
    }

    #[test]
    fn signatures_equal_those_of_amazons_sdks() {
        // Published in the tests of segmentio/kafka-go, which signs with the SDK for Go.
        let published = "6b8d25f9b45b9c7db9da855a49112d80379224153a27fd279c305a5b7940d1a7";
        assert_eq!(signature(None), published);
        // Computed with `SigV4QueryAuth` of botocore.
        let computed = "2d7e4f52c3717631063f58d8c406db204abf357c003607961f23f2d576ab9587";
        assert_eq!(signature(Some("a+b/c= d~")), computed);
    }
}
