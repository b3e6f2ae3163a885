//! `headwater security`: the login switch, the anonymous clients, and the issuers of tokens.

use std::path::{Path, PathBuf};

use headwater_client::Admin;
use headwater_client::types::{GetSecurityResponse, Issuer, IssuerKind, SecurityChangeKind};
use serde::Serialize;

use super::user::{apply, change};
use crate::failure::{Exit, Failure, Outcome};
use crate::output::{OutputArgs, Printable, columns, key_values, print};
use crate::session::Session;
use crate::timestamp::format_utc;
use crate::units::pluralize;

/// Anonymous clients that have called within this time are named before the cluster is closed.
const RECENT_MS: i64 = 3_600_000;

/// Require logins, and trust issuers of tokens
#[derive(Debug, clap::Subcommand)]
pub(crate) enum Command {
    /// Show whether logins are required, the issuers, and the clients that have not logged in
    Status(#[command(flatten)] OutputArgs),
    /// Require logins, or make them optional again
    #[command(after_help = "\
No broker restarts. required disconnects anonymous clients, and deletes the users, allow rules and
quotas that they added. Only an administrator who has logged in, or --secret-file, can change this.
On Kubernetes, set spec.security.login instead.")]
    Login {
        /// The new state
        mode: Mode,
        /// Skip confirmation
        #[arg(short, long)]
        yes: bool,
    },
    /// Add or update an OpenID Connect provider whose tokens log in
    AddIssuer(IssuerArgs),
    /// Remove an issuer, and end the sessions of its tokens
    RemoveIssuer {
        /// Issuer name
        name: String,
    },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub(crate) enum Mode {
    Required,
    Optional,
}

#[derive(Debug, clap::Args)]
pub(crate) struct IssuerArgs {
    /// Name in its principals, oidc:NAME/SUBJECT and group:NAME/GROUP
    name: String,
    /// The exact iss claim of its tokens
    #[arg(long)]
    url: String,
    /// A required value of the aud claim
    #[arg(long)]
    audience: String,
    /// Claim that lists a token's groups
    #[arg(long, value_name = "CLAIM")]
    groups_claim: Option<String>,
    /// PEM file with the provider's private CA
    #[arg(long, value_name = "FILE", conflicts_with = "keys_file")]
    issuer_ca_file: Option<PathBuf>,
    /// JSON Web Key Set to use, instead of the keys that the brokers discover at --url
    #[arg(long, value_name = "FILE")]
    keys_file: Option<PathBuf>,
}

pub(crate) async fn run(command: Command, session: &Session) -> Outcome {
    let (admin, _) = session.admin("manage security").await?;
    let (action, kind, note) = match command {
        Command::Status(args) => {
            return print(args.output, &StatusView::from(status(&admin).await?));
        }
        Command::Login {
            mode: Mode::Required,
            yes,
        } => {
            let since_ms = jiff::Timestamp::now().as_millisecond() - RECENT_MS;
            let clients = status(&admin).await?.anonymous_clients;
            let recent = pluralize(
                clients
                    .iter()
                    .filter(|it| it.last_call_time_ms > since_ms)
                    .count(),
                "client",
            );
            session.ui.confirm(
                &format!("{recent} called without a login in the last hour; require logins?"),
                yes,
            )?;
            (
                "require logins",
                SecurityChangeKind::RequireLogin(true),
                "logins are required".to_owned(),
            )
        }
        Command::Login {
            mode: Mode::Optional,
            yes,
        } => {
            session.ui.confirm(
                "let any client read and delete all topics without a login?",
                yes,
            )?;
            (
                "reopen the cluster",
                SecurityChangeKind::RequireLogin(false),
                "logins are optional".to_owned(),
            )
        }
        Command::AddIssuer(args) => {
            let note = format!(
                "issuer {} is trusted; `headwater security status` shows its keys",
                args.name
            );
            (
                "add the issuer",
                SecurityChangeKind::SetIssuer(issuer(args)?),
                note,
            )
        }
        Command::RemoveIssuer { name } => {
            if !status(&admin)
                .await?
                .issuers
                .iter()
                .any(|it| it.name == name)
            {
                return Err(Failure::new(format!("there is no issuer {name}")).exit(Exit::NotFound));
            }
            let note = format!("issuer {name} removed");
            (
                "remove the issuer",
                SecurityChangeKind::DeleteIssuer(name),
                note,
            )
        }
    };
    apply(&admin, action, vec![change("", kind)]).await?;
    session.ui.note(note);
    Ok(())
}

async fn status(admin: &Admin) -> Outcome<GetSecurityResponse> {
    let status = admin.security().await;
    status.map_err(|error| Failure::from_client("read the security status", &error))
}

fn issuer(args: IssuerArgs) -> Outcome<Issuer> {
    let read = |path: &Path| {
        let text = headwater_settings::yaml::read(path);
        text.map_err(|error| {
            Failure::usage(format!("cannot read {}", path.display())).why(error.to_string())
        })
    };
    let kind = if args.keys_file.is_some() {
        IssuerKind::Static
    } else {
        IssuerKind::Oidc
    };
    Ok(Issuer {
        name: args.name,
        kind: kind.into(),
        url: args.url,
        audience: args.audience,
        groups_claim: args.groups_claim.unwrap_or_default(),
        ca: args
            .issuer_ca_file
            .as_deref()
            .map(read)
            .transpose()?
            .unwrap_or_default(),
        key_set: args
            .keys_file
            .as_deref()
            .map(read)
            .transpose()?
            .unwrap_or_default(),
        ..Issuer::default()
    })
}

#[derive(Serialize)]
struct StatusView {
    login_required: bool,
    issuers: Vec<IssuerView>,
    anonymous_clients: Vec<ClientView>,
    /// The brokers whose clients are missing.
    unanswered: Vec<i32>,
}

#[derive(Serialize)]
struct IssuerView {
    name: String,
    url: String,
    audience: String,
    key_ids: Vec<String>,
}

#[derive(Serialize)]
struct ClientView {
    address: String,
    client_id: String,
    topics: Vec<String>,
    last_call_time_ms: i64,
}

impl From<GetSecurityResponse> for StatusView {
    fn from(status: GetSecurityResponse) -> StatusView {
        let issuers = status.issuers.into_iter().map(|it| IssuerView {
            name: it.name,
            url: it.url,
            audience: it.audience,
            key_ids: it.key_ids,
        });
        let clients = status.anonymous_clients.into_iter().map(|it| ClientView {
            address: it.address,
            client_id: it.client_id,
            topics: it.topics,
            last_call_time_ms: it.last_call_time_ms,
        });
        StatusView {
            login_required: status.login_required,
            issuers: issuers.collect(),
            anonymous_clients: clients.collect(),
            unanswered: status.unanswered.iter().map(|it| it.broker_id).collect(),
        }
    }
}

impl Printable for StatusView {
    fn table(&self) -> String {
        let login = if self.login_required {
            "required"
        } else {
            "optional"
        };
        let mut pairs = vec![("login", login.to_owned())];
        pairs.extend(self.issuers.iter().map(|it| {
            let keys = pluralize(it.key_ids.len(), "key");
            (
                "issuer",
                format!("{}: {}, audience {}, {keys}", it.name, it.url, it.audience),
            )
        }));
        pairs.extend(
            self.unanswered
                .iter()
                .map(|id| ("incomplete", format!("broker {id} did not respond"))),
        );
        if self.anonymous_clients.is_empty() {
            pairs.push((
                "anonymous",
                "no client since the brokers started".to_owned(),
            ));
            return key_values(&pairs);
        }
        // A client chooses its id, which must not control the terminal.
        let row = |it: &ClientView| {
            vec![
                it.address.clone(),
                it.client_id.escape_debug().to_string(),
                format_utc(it.last_call_time_ms),
                it.topics.join(","),
            ]
        };
        let header = ["anonymous client", "client id", "last call", "topics"];
        format!(
            "{}\n\n{}",
            key_values(&pairs),
            columns(&header, &[], self.anonymous_clients.iter().map(row))
        )
    }

    fn names(&self) -> Vec<String> {
        self.anonymous_clients
            .iter()
            .map(|it| it.address.clone())
            .collect()
    }
}
