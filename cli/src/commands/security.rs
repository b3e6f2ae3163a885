//! `headwater security`: the login switch, the anonymous clients, and the issuers of tokens.

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use headwater_client::types::{GetSecurityResponse, Issuer, IssuerKind, SecurityChangeKind};
use headwater_client::{Admin, ClaimMapping, SecurityOptions};
use serde::Serialize;

use super::user::{apply, change};
use crate::failure::{Exit, Failure, Outcome};
use crate::output::{OutputArgs, Printable, columns, key_values, print};
use crate::session::Session;
use crate::timestamp::format_utc;
use crate::units::pluralize;

/// Before logins become required, the command lists the anonymous clients that have called within
/// this time.
const RECENT_MS: i64 = 3_600_000;
/// Time to wait for the brokers to fetch a new issuer's keys. It is slightly longer than the
/// brokers' own timeout for that fetch.
const KEYS_TIMEOUT: Duration = Duration::from_secs(6);
const KEYS_POLL_INTERVAL: Duration = Duration::from_millis(100);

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
    /// An accepted value of the aud claim; repeat it for several
    #[arg(long, required = true)]
    audience: Vec<String>,
    /// Claim to check in place of aud, such as client_id
    #[arg(long, value_name = "CLAIM")]
    audience_claim: Option<String>,
    /// Claim that names the principal in place of sub, such as email
    #[arg(long, value_name = "CLAIM")]
    name_claim: Option<String>,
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
            let status = status(&admin).await?;
            let options = admin.security_options().await;
            let options =
                options.map_err(|error| Failure::from_client("read the issuers", &error))?;
            return print(args.output, &StatusView::new(status, options));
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
            warn_of_anonymous_denials(&admin, session).await?;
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
                "make logins optional",
                SecurityChangeKind::RequireLogin(false),
                "logins are optional".to_owned(),
            )
        }
        Command::AddIssuer(args) => return add_issuer(&admin, args, session).await,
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

async fn warn_of_anonymous_denials(admin: &Admin, session: &Session) -> Outcome {
    let principals = admin.list_principals(None).await;
    for principal in principals.map_err(|error| Failure::from_client("list users", &error))? {
        if principal
            .rules
            .iter()
            .any(|it| it.deny && it.owner == "anonymous")
        {
            session.ui.note(format!("{} keeps deny rules that a client without a login has added; `headwater user describe` shows them", principal.name));
        }
    }
    Ok(())
}

async fn add_issuer(admin: &Admin, args: IssuerArgs, session: &Session) -> Outcome {
    let name = args.name.clone();
    let mut mapping = ClaimMapping::default();
    let mut options = SecurityOptions::default();
    mapping.extra_audiences = args.audience[1..].to_vec();
    mapping.audience_claim = args.audience_claim.clone().unwrap_or_default();
    mapping.name_claim = args.name_claim.clone().unwrap_or_default();
    if mapping != ClaimMapping::default() {
        options.claim_mappings.insert(name.clone(), mapping);
    }
    let changes = vec![change("", SecurityChangeKind::SetIssuer(issuer(args)?))];
    let added = admin.change_security_options(changes, options).await;
    added.map_err(|error| Failure::from_client("add the issuer", &error))?;
    let deadline = Instant::now() + KEYS_TIMEOUT;
    let state = loop {
        if status(admin)
            .await?
            .issuers
            .iter()
            .any(|it| it.name == name && !it.key_ids.is_empty())
        {
            break "is trusted; `headwater security status` shows its keys";
        }
        if Instant::now() >= deadline {
            break "is stored, but its keys could not be fetched, so no token logs in yet; `headwater cluster health` shows the cause";
        }
        tokio::time::sleep(KEYS_POLL_INTERVAL).await;
    };
    session.ui.note(format!("issuer {name} {state}"));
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
        audience: args.audience[0].clone(),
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
    /// The brokers that did not respond. Their clients are missing from `anonymous_clients`.
    unanswered: Vec<i32>,
}

#[derive(Serialize)]
struct IssuerView {
    name: String,
    url: String,
    audience: String,
    extra_audiences: Vec<String>,
    audience_claim: String,
    name_claim: String,
    key_ids: Vec<String>,
}

#[derive(Serialize)]
struct ClientView {
    address: String,
    client_id: String,
    topics: Vec<String>,
    last_call_time_ms: i64,
}

impl StatusView {
    fn new(status: GetSecurityResponse, mut options: SecurityOptions) -> StatusView {
        let issuers = status.issuers.into_iter().map(|it| {
            (
                options.claim_mappings.remove(&it.name).unwrap_or_default(),
                it,
            )
        });
        let issuers = issuers.map(|(mapping, it)| IssuerView {
            extra_audiences: mapping.extra_audiences,
            audience_claim: mapping.audience_claim,
            name_claim: mapping.name_claim,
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
            let extra = it.extra_audiences.iter().map(|it| (" or ", it));
            let details =
                extra.chain([(" in ", &it.audience_claim), (", name in ", &it.name_claim)]);
            let details: String = details
                .filter(|(_, it)| !it.is_empty())
                .flat_map(|(label, it)| [label, it])
                .collect();
            (
                "issuer",
                format!(
                    "{}: {}, audience {}{details}, {keys}",
                    it.name, it.url, it.audience
                ),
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
        let row = |it: &ClientView| {
            vec![
                it.address.clone(),
                it.client_id.clone(),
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
