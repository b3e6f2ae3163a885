//! Logins, `user`, `security` and `doctor` against a broker that requires authentication.

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt as _;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use headwater_test_support::cli::{AuthenticatedBroker, Run, SECRET, run_to_completion};
use headwater_test_support::free_port;
use serde_json::{Value, json};

const ALICE: &str = "--user alice --password-file alice.pw";
const CAROL: &str = "--client-cert clients/carol.crt --client-key clients/carol.key";
const TRUST_CLIENTS: &str = "tls.client_ca_file=clients/ca.crt";

fn json(run: Run) -> Value {
    serde_json::from_str(&run.stdout).unwrap_or_else(|_| panic!("{}{}", run.stdout, run.stderr))
}

/// Asserts that `step` is the only one that fails, and that its detail or remedy contains `cause`.
#[track_caller]
fn assert_doctor_fails(broker: &AuthenticatedBroker, flags: &str, step: &str, cause: &str) {
    let run = broker.run(&format!("doctor -o json {flags}")).exits(1);
    let report = json(run.stderr_contains(&format!("step {step} failed")));
    let checks = report["checks"].as_array().unwrap();
    let failed: Vec<_> = checks.iter().filter(|it| it["ok"] == false).collect();
    let is_named =
        matches!(failed[..], [it] if it["step"] == step && it.to_string().contains(cause));
    assert!(is_named, "{flags}: {report:#}");
}

#[test]
fn doctor_names_the_step_that_fails() {
    let broker = AuthenticatedBroker::start(&[TRUST_CLIENTS]);
    broker.generate_password(
        "alice.pw",
        "user create alice --role produce --topic orders",
    );
    broker.run("tls client carol --dir foreign").exits(0);
    let unused = format!("--endpoint 127.0.0.1:{}", free_port());
    let by_name = format!("--endpoint localhost:{} --ca-file tls/ca.crt", broker.port);
    let internal = format!("--endpoint 127.0.0.1:{} {ALICE}", broker.internal_port);
    let foreign = CAROL.replace("clients/", "foreign/");
    let cases = [
        (&*unused, "tcp", "refused"),
        (
            "--ca-file foreign/ca.crt",
            "tls",
            "not signed by a trusted CA",
        ),
        (&by_name, "host name", "only valid for"),
        (&broker.anonymously(), "login", "requires a login"),
        ("--password-file alice.pw", "login", "password is wrong"),
        ("--password-file missing", "login", "missing: No such file"),
        ("--user alice", "login", "--user with --password-file"),
        ("--secret-file secret", "login", "the internal port"),
        (&internal, "login", "the port for clients"),
        ("--client-cert clients/carol.crt", "login", "--client-key"),
        (&foreign, "login", "tls.client_ca_file"),
        (
            &format!("{ALICE} --produce payroll"),
            "rule",
            "write on topic payroll is denied",
        ),
        (
            &format!("{ALICE} --produce orders --consume orders"),
            "rule",
            "read on topic orders is denied",
        ),
        (
            &format!("{CAROL} --group billing"),
            "rule",
            "read on group billing is denied",
        ),
    ];
    for (flags, step, cause) in cases {
        assert_doctor_fails(&broker, flags, step, cause);
    }
    for (flags, last_step) in [
        ("--context main", "clean up"),
        (ALICE, "rule"),
        (&format!("{ALICE} --produce orders"), "rule"),
        (&broker.as_root(), "health"),
    ] {
        let steps = broker
            .run(&format!("doctor -o name {flags}"))
            .exits(0)
            .stdout;
        assert!(steps.contains("tcp\ntls\nhost name\nlogin\n"), "{steps}");
        assert_eq!(steps.lines().last(), Some(last_step));
    }
}

#[test]
fn doctor_tells_that_the_broker_takes_no_client_certificates() {
    let broker = AuthenticatedBroker::start(&[]);
    assert_doctor_fails(
        &broker,
        CAROL,
        "login",
        "has not requested a client certificate",
    );
}

#[test]
fn rules_decide_what_a_user_reads_writes_and_sees() {
    let broker = AuthenticatedBroker::start(&[]);
    let as_alice = |line: &str| broker.run(&format!("{line} {ALICE}"));
    broker.write("records", "one\n");
    for topic in ["orders", "payroll", "shop/carts"] {
        broker.run(&format!("topic create {topic}")).exits(0);
    }
    broker.generate_password(
        "alice.pw",
        "user create alice --role produce --topic orders",
    );
    as_alice("produce orders --file records").exits(0);
    as_alice("produce payroll --file records")
        .exits(1)
        .stderr_contains("headwater user allow alice");
    as_alice("consume orders --from begin")
        .exits(1)
        .stderr_contains("no read permission");
    as_alice("user allow alice --role admin --all")
        .exits(1)
        .stderr_contains("DENIED");
    assert_eq!(
        as_alice("topic list -o name").exits(0).stdout,
        "default/orders\n"
    );

    broker
        .run("user allow alice --role consume --topic ord*")
        .exits(0);
    assert_eq!(
        as_alice("consume orders --from begin").exits(0).stdout,
        "one\n"
    );
    broker
        .run("user deny alice --action read --topic orders")
        .exits(0);
    as_alice("consume orders --from begin").exits(1);
    let denied = broker
        .run("user can read --topic orders --as alice")
        .exits(1)
        .stdout;
    assert_eq!(denied, "no (alice: deny read on topic orders)\n");
    let revoke = "user revoke alice --deny --action read --topic orders";
    broker.run(revoke).exits(0);
    broker.run(revoke).exits(3).stderr_contains("no such rule");
    as_alice("user can read --topic orders").exits(0);

    broker
        .run("user allow alice -n shop --role admin --all")
        .exits(2)
        .stderr_contains("every namespace");
    broker
        .run("user allow alice -n shop --role admin --topic *")
        .exits(0);
    as_alice("produce shop/carts --file records").exits(0);
    as_alice("produce payroll --file records").exits(1);
    broker
        .run("user deny alice --role view --topic orders")
        .exits(2);
    broker.run("user allow alice --role view").exits(2);
}

#[test]
fn a_user_is_created_limited_given_new_passwords_and_deleted() {
    let broker = AuthenticatedBroker::start(&[]);
    let whoami = |file: &str| {
        broker.run(&format!(
            "user whoami -o name --user alice --password-file {file}"
        ))
    };
    broker.generate_password("first", "user create alice");
    broker
        .run("user create alice")
        .exits(1)
        .stderr_contains("exists already");
    assert_eq!(whoami("first").exits(0).stdout, "alice\n");
    broker.generate_password("second", "user password alice --keep-previous 1d");
    whoami("first").exits(0);
    whoami("second").exits(0);
    broker.write("third", "\u{feff}pä ss:word\r\n");
    assert_eq!(
        broker
            .run("user password alice --new-password-file third")
            .exits(0)
            .stdout,
        ""
    );
    whoami("third").exits(0);
    for file in ["first", "second"] {
        whoami(file).exits(1).stderr_contains("LOGIN_FAILED");
    }

    broker
        .run("user quota alice --produce-bytes 1MiB --connections 5")
        .exits(0);
    broker.run("user quota alice --connections none").exits(0);
    let alice = json(broker.run("user describe alice -o json"));
    assert_eq!(alice["quotas"], json!({"produce-bytes": 1 << 20}));
    assert_eq!(broker.run("user list -o name").stdout, "admin\nalice\n");
    broker
        .run("user delete alice")
        .exits(2)
        .stderr_contains("--yes");
    broker.run("user delete alice --yes").exits(0);
    whoami("third").exits(1);
    for line in ["describe alice", "password alice", "delete alice --yes"] {
        broker.run(&format!("user {line}")).exits(3);
    }
}

#[test]
fn the_secret_repairs_a_lock_out() {
    let broker = AuthenticatedBroker::start(&[]);
    broker.run("user delete admin --yes").exits(0);
    broker
        .run("user list")
        .exits(1)
        .stderr_contains("LOGIN_FAILED");
    let create = format!("user create admin --role admin --all {}", broker.as_root());
    broker.generate_password("admin.pw", &create);
    broker.run("user list").exits(0);
}

#[test]
fn only_an_administrator_changes_the_login_switch_and_the_issuers() {
    let broker = AuthenticatedBroker::start(&[]);
    let anonymously = |line: &str| broker.run(&format!("{line} {}", broker.anonymously()));
    let status = || json(broker.run("security status -o json"));
    assert_eq!(status()["login_required"], true);
    anonymously("topic list")
        .exits(1)
        .stderr_contains("LOGIN_REQUIRED");
    broker
        .run("security login optional")
        .exits(2)
        .stderr_contains("--yes");
    broker.run("security login optional --yes").exits(0);
    anonymously("topic list").exits(0);
    anonymously("security login required --yes").exits(1);
    anonymously("user create planted --role admin --all").exits(0);
    assert_eq!(
        status()["anonymous_clients"][0]["client_id"],
        "headwater-cli"
    );
    broker
        .run("security login required")
        .exits(2)
        .stderr_contains("1 client called without a login");
    broker.run("security login required --yes").exits(0);
    anonymously("topic list").exits(1);
    assert_eq!(broker.run("user list -o name").stdout, "admin\n");

    let key = json!({"kty": "OKP", "crv": "Ed25519", "kid": "one", "x": "A".repeat(43)});
    broker.write("keys", &json!({"keys": [key]}).to_string());
    let add = "security add-issuer corp --url https://id.example.com --audience headwater";
    broker.run(&format!("{add} --keys-file admin.pw")).exits(1);
    broker.run(&format!("{add} --keys-file keys")).exits(0);
    assert_eq!(status()["issuers"][0]["key_ids"], json!(["one"]));
    broker.run("security remove-issuer corp").exits(0);
    broker.run("security remove-issuer corp").exits(3);
    assert!(!broker.transcript().contains(broker.read("admin.pw").trim()));
}

#[test]
fn a_context_stores_the_paths_of_a_login_in_a_private_file() {
    let broker = AuthenticatedBroker::start(&[TRUST_CLIENTS]);
    let mode = |name: &str| {
        fs::metadata(broker.path(name))
            .unwrap()
            .permissions()
            .mode()
            & 0o777
    };
    for name in [
        "config/contexts.yaml",
        "tls/ca.key",
        "tls/tls.key",
        "clients/carol.key",
    ] {
        assert_eq!(mode(name), 0o600, "{name}");
    }
    fs::set_permissions(
        broker.path("config/contexts.yaml"),
        Permissions::from_mode(0o644),
    )
    .unwrap();
    broker
        .run(&format!(
            "context add carol {} {CAROL}",
            broker.anonymously()
        ))
        .exits(0);
    assert_eq!(mode("config/contexts.yaml"), 0o600);

    let whoami = |flags: &str, variables: &[(&str, &str)]| {
        let mut command = broker.command(&format!("user whoami -o name{flags}"));
        command
            .current_dir(broker.path("tls"))
            .envs(variables.iter().copied());
        run_to_completion(&mut command).exits(0).stdout
    };
    assert_eq!(whoami("", &[]), "cert:carol\n");
    assert_eq!(whoami(" --context main", &[]), "admin\n");
    let variables = [
        ("HEADWATER_USER", "admin"),
        ("HEADWATER_PASSWORD_FILE", "../admin.pw"),
    ];
    assert_eq!(whoami("", &variables), "admin\n");
}

#[test]
fn no_secret_appears_in_output_errors_or_logs() {
    let broker = AuthenticatedBroker::start(&[TRUST_CLIENTS]);
    broker.write("wrong", "hunter2-wrong");
    broker.write("lines", "hunter2-first\nhunter2-second\n");
    broker.write("token", "aHVudGVyMg.hunter2-claims.hunter2-signature");
    broker.write("accent", "hunter2-\u{7f}ä");
    broker.write("chosen", "hunter2-chosen");
    broker
        .run("user create alice --new-password-file chosen -vv")
        .exits(0);
    let mut logins = vec![
        "--context main".to_owned(),
        broker.as_root(),
        CAROL.to_owned(),
    ];
    for file in [
        "wrong",
        "lines",
        "token",
        "accent",
        "secret",
        "admin.pw",
        "tls/tls.key",
    ] {
        let flags = [
            "--password-file",
            "--token-file",
            "--client-cert",
            "--ca-file",
        ];
        logins.extend(flags.map(|flag| format!("{flag} {file}")));
        logins.push(
            broker
                .as_root()
                .replace("file secret", &format!("file {file}")),
        );
    }
    for login in &logins {
        broker.run(&format!("user describe alice -o json -vv {login}"));
    }
    for line in [
        "doctor",
        "context show",
        "context list -o json",
        "user list",
        "security status",
    ] {
        broker.run(&format!("{line} -vv")).exits(0);
    }

    let (password, key) = (broker.read("admin.pw"), broker.read("tls/tls.key"));
    let header = STANDARD.encode(format!("admin:{}", password.trim()));
    let text = broker.transcript() + &broker.read("config/contexts.yaml");
    assert!(text.contains("LOGIN_FAILED") && text.contains("\"audit\":\"login\""));
    for secret in [
        "hunter2",
        SECRET,
        password.trim(),
        &header,
        key.lines().nth(2).unwrap(),
    ] {
        assert_eq!(text.lines().find(|it| it.contains(secret)), None);
    }
}

#[test]
fn revoke_removes_each_named_rule_or_nothing() {
    let broker = AuthenticatedBroker::start(&[]);
    broker.generate_password(
        "alice.pw",
        "user create alice --role consume --topic shop/orders --topic plain --group shop/*",
    );
    let can = |line: &str| broker.run(&format!("user can {line} {ALICE}"));
    can("read --group shop.billing").exits(0);
    broker
        .run("user allow alice --role produce --topic plain")
        .exits(0);
    broker
        .run("user revoke alice --role consume --topic plain --topic typo")
        .stderr_contains("read on topic typo, so nothing was removed");
    can("read --topic plain").exits(0);
    broker
        .run("user revoke alice --role consume --topic shop.orders --topic plain --group shop/*")
        .exits(0);
    for revoked in [
        "read --topic plain",
        "describe --topic shop/orders",
        "read --group shop.billing",
    ] {
        can(revoked).exits(1);
    }
    can("describe-configs --topic plain").exits(0);
    broker
        .run("user allow alice --role produce --topic pl*")
        .exits(0);
    broker
        .run("user revoke alice --role produce --topic plain")
        .stderr_contains("write on topic plain is still allowed");
    assert!(
        broker
            .run(&format!("user describe alice {ALICE}"))
            .exits(0)
            .stdout
            .contains("pl*")
    );
    broker
        .run("user deny alice --action all --topic plain")
        .exits(0);
    broker
        .run(&format!("topic describe plain {ALICE}"))
        .stderr_contains("revoke --deny");
}

#[test]
fn storage_quotas_and_claim_mappings_are_set_and_shown() {
    let broker = AuthenticatedBroker::start(&[]);
    broker.run("user quota alice --storage 1GiB").exits(2);
    broker
        .run("user quota namespace:shop --storage 1GiB")
        .exits(0);
    assert_eq!(
        json(broker.run("user describe namespace:shop -o json"))["quotas"],
        json!({"storage": 1 << 30})
    );
    let url = format!("http://127.0.0.1:{}", free_port());
    broker
        .run(&format!(
            "security add-issuer corp --url {url} --audience a --audience b --name-claim email"
        ))
        .exits(0)
        .stderr_contains("no token logs in yet");
    assert!(
        broker
            .run("security status")
            .stdout
            .contains("audience a or b, name in email")
    );
}
