//! Tests the parser with realistic properties files.

use std::path::Path;

use proptest::prelude::*;

use super::assert_fails;
use crate::{Login, SourceConfig};

const BASE: &str = "bootstrap.servers=a:1\nsecurity.protocol=sasl_plaintext \n\
                    sasl.mechanism=PLAIN\nsasl.username=u\n";

fn parse(lines: impl AsRef<[u8]>) -> Result<SourceConfig, String> {
    SourceConfig::parse(&[BASE.as_bytes(), lines.as_ref()].concat(), Path::new(""))
}

#[test]
fn values_follow_the_syntax_of_java() {
    for (lines, password) in [
        (&b"  sasl.password : a=b#c "[..], "a=b#c "),
        (b"sasl.password a\\\r\n   #b\rx=y", "a#b"),
        (
            b"# comment \\\nsasl.password=a\\\\\n!sasl.password=b",
            "a\\",
        ),
        (br"sasl\.password=\ \t\u00e9\ud83d\ude00\", " \té😀"),
        (b"sasl.password=\xe9", "é"),
        (
            br#"sasl.jaas.config=a.B required password = "a \\"; b" x=y ;"#,
            "a \"; b",
        ),
        (b"sasl.jaas.config=B required \\\n password='a\"b';", "a\"b"),
    ] {
        let Some(Login::Password(login)) = parse(lines).unwrap().login else {
            panic!("another login");
        };
        assert_eq!(login.password, password);
    }
    let text = "\u{feff}bootstrap.servers = SSL://a:1, [::1]:2,\r\n";
    let config = SourceConfig::parse(text.as_bytes(), Path::new("")).unwrap();
    assert_eq!(config.bootstrap_servers, ["a:1", "[::1]:2"]);
}

#[test]
fn errors_have_a_remedy_and_no_secret() {
    for (lines, remedy) in [
        ("", "set sasl.password"),
        (
            "bootstrap.servers=a:1,u:hunter2@b:2",
            "entry 2 as HOST:PORT",
        ),
        ("bootstrap.servers=a:65536", "HOST:PORT"),
        ("security.protocol=", "set security.protocol"),
        (
            "sasl.mechanism=\\\nsasl.password=hunter2",
            "set sasl.mechanism",
        ),
        ("sasl.mechanism=GSSAPI", "Kerberos is not supported; use"),
        ("sasl.mechanism=OAUTHBEARER", "token.endpoint.url"),
        ("sasl.mechanism=AWS_MSK_IAM", "needs TLS"),
        (r"sasl.password=hunter2\user", "line 5"),
        ("sasl.jaas.config=B required password=\"hunter2", "the form"),
        ("sasl.jaas.config=B required tokenauth=true;", "SCRAM user"),
        (
            "security.protocol=SSL\nssl.truststore.location=a.jks",
            "keytool",
        ),
        (
            "security.protocol=SSL\nssl.key.location=hunter2",
            "no readable file",
        ),
        ("security.protocol=SSL\nssl.key.pem=hunter2", "set both"),
        (
            "security.protocol=SSL\nssl.ca.pem=hunter2",
            "BEGIN CERTIFICATE",
        ),
    ] {
        assert_fails(parse(lines), remedy);
    }
    let directory = tempfile::tempdir().unwrap();
    assert_fails(SourceConfig::read(directory.path()), "regular file");
    let file = directory.path().join("source");
    for (bytes, remedy) in [(vec![0xff, 0xfe], "UTF-8"), (vec![0; 2 << 20], "1 MiB")] {
        std::fs::write(&file, bytes).unwrap();
        assert_fails(SourceConfig::read(&file), remedy);
    }
}

proptest! {
    #[test]
    fn no_error_quotes_a_malformed_login(text in r#"([\\"'=; \nué0]|hunter2|password){0,20}"#) {
        let error = parse(format!("sasl.jaas.config=B required {text}")).err();
        prop_assert!(!error.unwrap_or_default().contains("hunter2"));
    }
}
