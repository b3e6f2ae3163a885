//! The steps `login` and `rule` of `headwater doctor`.

use std::time::Instant;

use headwater_client::types::{Action, ResourceKind};
use headwater_client::{Client, ClientConfig, Code, Error};

use super::Report;
use crate::commands::user::{action_name, kind_name};
use crate::failure::Failure;

/// An action on a named resource.
pub(super) type Permission = (Action, ResourceKind, String);

/// Connects, and records the step `login` if the client or the cluster uses one.
pub(super) async fn check_login(config: &ClientConfig, report: &mut Report) -> Option<Client> {
    let (started, has_login) = (
        Instant::now(),
        config.credentials.is_some() || config.client_certificate.is_some(),
    );
    let failed = |error: &Error| Failure::from_client("log in", error);
    let client = match Client::connect(config.clone()).await {
        Ok(client) => client,
        Err(error) => {
            return report.record_step(
                if has_login { "login" } else { "metadata" },
                started,
                Err(failed(&error)),
            );
        }
    };
    let outcome = match client.admin().identity().await {
        Ok(identity) if identity.principal == "anonymous" && has_login => Err(certificate_ignored()),
        Err(error) if error.reason() == "LOGIN_REQUIRED" && has_login => Err(certificate_ignored()),
        Ok(identity) if has_login => Ok(((), format!("logged in as {}", identity.principal))),
        Err(error) if error.broker().is_some_and(|it| [Code::Unauthenticated, Code::ResourceExhausted].contains(&it.code)) => Err(failed(&error)),
        // With TLS 1.3, a server rejects a certificate only after the client's handshake.
        Err(error @ Error::Connection { .. }) if config.client_certificate.is_some() => {
            Err(failed(&error).fix("check that the certificate is valid, and that its CA is in the brokers' tls.client_ca_file"))
        }
        // Leave the login step out of the report in the remaining cases: the client uses no login,
        // the broker is too old to have logins, or another error has occurred. The next step
        // reports such an error.
        Ok(_) | Err(_) => return Some(client),
    };
    report
        .record_step("login", started, outcome)
        .map(|()| client)
}

fn certificate_ignored() -> Failure {
    Failure::new("the broker has not requested a client certificate")
        .fix("set tls.client_ca_file on the brokers")
}

/// Whether the login may perform `action`. Returns true if the check itself fails, so that a later
/// step runs and reports the error.
pub(super) async fn is_allowed(
    client: &Client,
    action: Action,
    kind: ResourceKind,
    name: &str,
) -> bool {
    let response = client
        .admin()
        .check_permission(None, action, kind, name)
        .await;
    response.map_or(true, |it| it.allowed)
}

pub(super) async fn check_rules(
    client: &Client,
    permissions: &[Permission],
    report: &mut Report,
) -> Option<()> {
    for (action, kind, name) in permissions {
        let (started, what) = (
            Instant::now(),
            format!("{} on {} {name}", action_name(*action), kind_name(*kind)),
        );
        let outcome = match client.admin().check_permission(None, *action, *kind, name).await {
            Ok(result) if result.allowed => Ok(((), format!("{what} is allowed ({})", result.explanation))),
            Ok(result) => Err(Failure::new(format!("{what} is denied ({})", result.explanation))
                .fix("an administrator can grant it with `headwater user allow`, or in the User resource")),
            Err(error) => Err(Failure::from_client("check a rule", &error)),
        };
        report.record_step("rule", started, outcome);
    }
    Some(())
}
