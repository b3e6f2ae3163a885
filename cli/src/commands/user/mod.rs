//! `headwater user`: passwords, rules and quotas.

mod quota;
mod revoke;
mod rules;
mod views;

use std::path::PathBuf;
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use headwater_client::types::{Principal, SecurityChange, SecurityChangeKind};
use headwater_client::{Admin, Credentials, SecurityOptions};

use self::rules::{ActionName, Grant, Resources, with_kafka_ids};
pub(crate) use self::rules::{action_name, kind_name};
use crate::contexts::Target;
use crate::failure::{Exit, Failure, Outcome};
use crate::output::{OutputArgs, print, print_line};
use crate::session::Session;
use crate::units::parse_duration;

const PRINCIPALS: &str = "\
A principal is a user's name, sa:NAMESPACE/ACCOUNT, oidc:ISSUER/SUBJECT, group:ISSUER/NAME,
cert:NAME, anonymous, or * for all. A name that ends in * is a prefix. A name without a namespace
is the one that Kafka clients see, unless -n or the context sets a namespace.

  headwater user allow alice --role consume --topic orders --group 'billing*'
  headwater user allow group:corp/platform --role admin --all";

/// Manage users, permissions and quotas
#[derive(Debug, clap::Subcommand)]
pub(crate) enum Command {
    /// Create a user, and print its generated password
    Create {
        /// User name
        name: String,
        #[command(flatten)]
        password: NewPassword,
        #[command(flatten)]
        grant: Grant,
    },
    /// Replace a user's password, and print the generated one
    Password {
        /// User name
        name: String,
        #[command(flatten)]
        password: NewPassword,
        /// Keep accepting the previous password for this long, such as 1d
        #[arg(long, value_name = "TIME", value_parser = parse_duration)]
        keep_previous: Option<Duration>,
    },
    /// Delete a principal's password, rules and quotas
    #[command(visible_alias = "rm")]
    Delete {
        /// User name or other principal
        principal: String,
        /// Skip confirmation
        #[arg(short, long)]
        yes: bool,
    },
    /// List the principals that have a password, a rule or a quota
    #[command(visible_alias = "ls")]
    List(#[command(flatten)] OutputArgs),
    /// Show a principal's rules and quotas
    Describe {
        /// User name or other principal
        principal: String,
        #[command(flatten)]
        output: OutputArgs,
    },
    /// Add rules that allow actions
    #[command(after_help = PRINCIPALS)]
    Allow(RuleArgs),
    /// Add rules that deny actions; they win over all that allow
    #[command(after_help = PRINCIPALS)]
    Deny(RuleArgs),
    /// Remove rules
    Revoke {
        #[command(flatten)]
        rules: RuleArgs,
        /// Remove deny rules instead of allow rules
        #[arg(long)]
        deny: bool,
    },
    /// Set or remove limits
    Quota(quota::Args),
    /// Tell whether an action is allowed, and by which rule; exit code 1 if it is not
    Can {
        /// The action
        action: ActionName,
        #[command(flatten)]
        resources: Resources,
        /// Principal to check, without its groups [default: the one logged in]
        #[arg(long = "as", value_name = "PRINCIPAL")]
        principal: Option<String>,
    },
    /// Show the principal that is logged in
    Whoami(#[command(flatten)] OutputArgs),
}

#[derive(Debug, clap::Args)]
pub(crate) struct NewPassword {
    /// Take the password from this file instead of generating one
    #[arg(long, value_name = "FILE")]
    new_password_file: Option<PathBuf>,
}

#[derive(Debug, clap::Args)]
pub(crate) struct RuleArgs {
    /// User name or other principal
    principal: String,
    #[command(flatten)]
    grant: Grant,
}

pub(crate) async fn run(command: Command, session: &Session) -> Outcome {
    if let Command::Create { grant, .. } | Command::Allow(RuleArgs { grant, .. }) = &command
        && grant.all
        && session.namespace_flag().is_some()
    {
        return Err(
            Failure::usage("--all covers every namespace, whatever -n says")
                .fix("for one namespace, use --topic '*' --group '*' --producer '*'"),
        );
    }
    let (admin, target) = session.admin("manage users").await?;
    match command {
        Command::Create {
            name,
            password,
            grant,
        } => {
            if has_password(&admin, &name).await? {
                return Err(
                    Failure::new(format!("user {name} exists already")).fix(format!(
                        "`headwater user password {name}` replaces its password"
                    )),
                );
            }
            let rules = if grant.is_empty() {
                Vec::new()
            } else {
                with_kafka_ids(
                    grant.rules(&target, false)?,
                    &default_namespace(&admin).await?,
                )
            };
            let note = if rules.is_empty() {
                "; `headwater user allow` gives it permissions"
            } else {
                ""
            };
            let changes = rules
                .into_iter()
                .map(|it| change(&name, SecurityChangeKind::AddRule(it)));
            set_password(&admin, &name, password, Duration::ZERO, changes.collect()).await?;
            session.ui.note(format!("user {name} created{note}"));
        }
        Command::Password {
            name,
            password,
            keep_previous,
        } => {
            if !has_password(&admin, &name).await? {
                return Err(not_found(&name));
            }
            set_password(
                &admin,
                &name,
                password,
                keep_previous.unwrap_or_default(),
                Vec::new(),
            )
            .await?;
            session.ui.note(format!("user {name} has a new password"));
        }
        Command::Delete { principal, yes } => {
            find(&admin, &principal)
                .await?
                .ok_or_else(|| not_found(&principal))?;
            session.ui.confirm(
                &format!("delete {principal} with its rules and quotas?"),
                yes,
            )?;
            let delete = change(&principal, SecurityChangeKind::DeletePrincipal(true));
            apply(&admin, &format!("delete {principal}"), vec![delete]).await?;
            session.ui.note(format!("{principal} deleted"));
        }
        Command::List(args) => {
            let principals = admin.list_principals(None).await;
            let principals =
                principals.map_err(|error| Failure::from_client("list users", &error))?;
            let options = options_of(&admin, &principals).await?;
            print(
                args.output,
                &views::PrincipalList::new(principals, &options),
            )?;
        }
        Command::Describe { principal, output } => {
            let found = find(&admin, &principal)
                .await?
                .ok_or_else(|| not_found(&principal))?;
            let options = options_of(&admin, std::slice::from_ref(&found)).await?;
            print(output.output, &views::PrincipalView::new(found, &options))?;
        }
        Command::Allow(args) => add_rules(&admin, &target, &args, false, session).await?,
        Command::Deny(args) => add_rules(&admin, &target, &args, true, session).await?,
        Command::Revoke {
            rules: RuleArgs { principal, grant },
            deny,
        } => {
            revoke::run(&admin, &principal, grant.rules(&target, deny)?, session).await?;
        }
        Command::Quota(args) => quota::run(&admin, args, session).await?,
        Command::Can {
            action,
            resources,
            principal,
        } => {
            rules::check(&admin, &target, principal.as_deref(), action, &resources).await?;
        }
        Command::Whoami(args) => {
            let identity = admin.identity().await;
            let identity = identity.map_err(|error| Failure::from_client("log in", &error))?;
            print(args.output, &views::IdentityView::from(identity))?;
        }
    }
    Ok(())
}

pub(super) fn change(principal: &str, kind: SecurityChangeKind) -> SecurityChange {
    SecurityChange {
        principal: principal.to_owned(),
        change: Some(kind),
    }
}

/// Returns whether anything changed.
pub(super) async fn apply(
    admin: &Admin,
    action: &str,
    changes: Vec<SecurityChange>,
) -> Outcome<bool> {
    let changed = admin.change_security(changes).await;
    changed.map_err(|error| Failure::from_client(action, &error))
}

async fn find(admin: &Admin, name: &str) -> Outcome<Option<Principal>> {
    let found = admin.list_principals(Some(name)).await;
    let found = found.map_err(|error| Failure::from_client(&format!("look up {name}"), &error))?;
    Ok(found.into_iter().find(|it| it.name == name))
}

async fn default_namespace(admin: &Admin) -> Outcome<String> {
    let cluster = admin.cluster().await;
    Ok(cluster
        .map_err(|error| Failure::from_client("look up the cluster", &error))?
        .default_namespace)
}

/// Returns the cluster's security options, which hold the storage quotas of namespaces. Reading
/// them needs a permission on the cluster. So they are requested only if `principals` includes a
/// namespace.
async fn options_of(admin: &Admin, principals: &[Principal]) -> Outcome<SecurityOptions> {
    if !principals
        .iter()
        .any(|it| it.name.starts_with("namespace:"))
    {
        return Ok(SecurityOptions::default());
    }
    let options = admin.security_options().await;
    options.map_err(|error| Failure::from_client("read the storage quotas", &error))
}

async fn has_password(admin: &Admin, name: &str) -> Outcome<bool> {
    Ok(find(admin, name)
        .await?
        .is_some_and(|it| !it.verifiers.is_empty()))
}

fn not_found(name: &str) -> Failure {
    Failure::new(format!("there is no user {name}"))
        .exit(Exit::NotFound)
        .fix("`headwater user list` lists them")
}

async fn set_password(
    admin: &Admin,
    name: &str,
    source: NewPassword,
    keep_previous: Duration,
    mut changes: Vec<SecurityChange>,
) -> Outcome {
    let action = format!("set the password of {name}");
    let failed = |error| Failure::from_client(&action, &error);
    let password = match &source.new_password_file {
        Some(path) => Credentials::read_secret(path).map_err(failed)?,
        None => URL_SAFE_NO_PAD.encode(rand::random::<[u8; 32]>()),
    };
    changes.push(
        admin
            .password_change(name, &password, keep_previous)
            .await
            .map_err(failed)?,
    );
    apply(admin, &action, changes).await?;
    match source.new_password_file {
        Some(_) => Ok(()),
        None => print_line(&password),
    }
}

async fn add_rules(
    admin: &Admin,
    target: &Target,
    args: &RuleArgs,
    deny: bool,
    session: &Session,
) -> Outcome {
    let rules = with_kafka_ids(
        args.grant.rules(target, deny)?,
        &default_namespace(admin).await?,
    )
    .into_iter();
    let changes = rules.map(|it| change(&args.principal, SecurityChangeKind::AddRule(it)));
    let is_changed = apply(admin, "add the rules", changes.collect()).await?;
    let outcome = if is_changed { "added" } else { "exist already" };
    session
        .ui
        .note(format!("rules of {} {outcome}", args.principal));
    Ok(())
}
