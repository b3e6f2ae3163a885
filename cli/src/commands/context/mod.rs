//! `headwater context`: named clusters.

#[cfg(feature = "kubernetes")]
mod import;

use std::path::{Path, PathBuf};

use headwater_tls::Connector;
use serde::Serialize;

use crate::contexts::{Contexts, Target};
use crate::failure::{Exit, Failure, Outcome};
#[cfg(not(feature = "kubernetes"))]
use crate::kubernetes as import;
use crate::location::{Context, KubernetesCluster, Location};
use crate::login::Login;
use crate::output::{OutputArgs, Printable, columns, key_values, print};
use crate::session::Session;

/// Manage named clusters
#[derive(Debug, clap::Subcommand)]
pub(crate) enum Command {
    /// Add or update a context for --endpoint
    Add {
        /// Context name
        name: String,
        /// Do not switch to it
        #[arg(long)]
        no_use: bool,
    },
    /// Add a context that tunnels to a Cluster in Kubernetes
    Import(import::Args),
    /// Switch to a context
    Use {
        /// Context name
        name: String,
    },
    /// List contexts
    #[command(visible_alias = "ls")]
    List(#[command(flatten)] OutputArgs),
    /// Show the selected cluster and where the selection comes from
    Show(#[command(flatten)] OutputArgs),
    /// Remove a context
    #[command(visible_alias = "rm")]
    Remove {
        /// Context name
        name: String,
    },
}

pub(crate) async fn run(command: Command, session: &Session) -> Outcome {
    let path = Contexts::path()?;
    let mut contexts = Contexts::load(&path)?;
    match command {
        Command::Add { name, no_use } => {
            let Some(endpoint) = session.endpoint_flag() else {
                return Err(Failure::usage("a context needs an address")
                    .fix(format!("headwater context add {name} --endpoint HOST:PORT")));
            };
            let mut config = session.client_config(endpoint);
            let Target {
                ca_file, mut login, ..
            } = session.target()?;
            login.anchor(&std::env::current_dir().unwrap_or_default());
            login.apply(&mut config)?;
            config.ca_file = ca_file.as_deref().map(check_ca_file).transpose()?;
            config.address().map_err(|error| {
                Failure::from_client(&format!("add context {name}"), &error).exit(Exit::Usage)
            })?;
            let context = Context {
                name: name.clone(),
                location: Location::Endpoint(endpoint.to_owned()),
                namespace: session.namespace_flag().map(str::to_owned),
                ca_file: config.ca_file,
                login,
            };
            contexts.put(context, !no_use);
            contexts.save(&path)?;
            let suffix = if no_use { "" } else { ", now in use" };
            session
                .ui
                .note(format!("context {name} is {endpoint}{suffix}"));
        }
        Command::Import(args) => {
            let (context, activate) = import::resolve(args, session).await?;
            let Context {
                name,
                location,
                namespace,
                ..
            } = &context;
            let suffix = if activate { ", now in use" } else { "" };
            let namespace = namespace.as_deref().unwrap_or_default();
            let note = format!(
                "context {name} is {location}{suffix}; commands see the topics of namespace {namespace}, -n names another"
            );
            contexts.put(context, activate);
            contexts.save(&path)?;
            session.ui.note(note);
        }
        Command::Use { name } => {
            let location = contexts.get(&name)?.location.clone();
            contexts.current = Some(name.clone());
            contexts.save(&path)?;
            session
                .ui
                .note(format!("context {name} ({location}) is in use"));
        }
        Command::Remove { name } => {
            contexts.get(&name)?;
            contexts.contexts.retain(|context| context.name != name);
            if contexts.current.as_ref() == Some(&name) {
                contexts.current = None;
            }
            contexts.save(&path)?;
            session.ui.note(format!("context {name} removed"));
        }
        Command::List(args) => return print(args.output, &contexts),
        Command::Show(args) => return print(args.output, &TargetView::from(session.target()?)),
    }
    Ok(())
}

/// Checks that the CA file is usable, and returns its absolute path.
fn check_ca_file(path: &Path) -> Outcome<PathBuf> {
    let failed = |why: String| Failure::usage("the CA file is unusable").why(why);
    Connector::new(Some(path)).map_err(|error| failed(error.to_string()))?;
    std::path::absolute(path).map_err(|error| failed(error.to_string()))
}

impl Printable for Contexts {
    fn table(&self) -> String {
        let row = |context: &Context| {
            let current = self.current.as_ref() == Some(&context.name);
            vec![
                if current { "*" } else { " " }.to_owned(),
                context.name.clone(),
                context.location.to_string(),
                context.namespace.clone().unwrap_or_default(),
            ]
        };
        columns(
            &["", "name", "endpoint", "namespace"],
            &[],
            self.contexts.iter().map(row),
        )
    }

    fn names(&self) -> Vec<String> {
        self.contexts
            .iter()
            .map(|context| context.name.clone())
            .collect()
    }
}

/// The cluster that commands would connect to.
#[derive(Serialize)]
struct TargetView {
    #[serde(skip_serializing_if = "Option::is_none")]
    endpoint: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    kubernetes: Option<KubernetesCluster>,
    #[serde(skip_serializing_if = "Option::is_none")]
    ca_file: Option<PathBuf>,
    #[serde(skip_serializing_if = "Login::is_empty")]
    login: Login,
    origin: String,
    namespace: Option<String>,
}

impl From<Target> for TargetView {
    fn from(target: Target) -> TargetView {
        let (endpoint, kubernetes) = match target.location {
            Location::Endpoint(endpoint) => (Some(endpoint), None),
            Location::Kubernetes(kubernetes) => (None, Some(kubernetes)),
        };
        TargetView {
            endpoint,
            kubernetes,
            ca_file: target.ca_file,
            login: target.login,
            origin: target.origin,
            namespace: target.namespace,
        }
    }
}

impl TargetView {
    fn name(&self) -> String {
        match (&self.endpoint, &self.kubernetes) {
            (
                None,
                Some(KubernetesCluster {
                    namespace, cluster, ..
                }),
            ) => {
                format!("{namespace}/{cluster}")
            }
            (endpoint, _) => endpoint.clone().unwrap_or_default(),
        }
    }
}

impl Printable for TargetView {
    fn table(&self) -> String {
        let mut rows = match &self.kubernetes {
            None => vec![("endpoint", self.name())],
            Some(kubernetes) => {
                let or_default =
                    |text: Option<String>| text.unwrap_or_else(|| "the default".to_owned());
                let kubeconfig = kubernetes.kubeconfig.as_ref();
                vec![
                    ("cluster", self.name()),
                    ("kube context", or_default(kubernetes.context.clone())),
                    (
                        "kubeconfig",
                        or_default(kubeconfig.map(|file| file.display().to_string())),
                    ),
                ]
            }
        };
        let namespace = self.namespace.clone();
        rows.extend(
            self.ca_file
                .iter()
                .map(|it| ("CA file", it.display().to_string())),
        );
        rows.extend(self.login.describe().map(|it| ("login", it)));
        rows.push(("from", self.origin.clone()));
        rows.push((
            "namespace",
            namespace.unwrap_or_else(|| "the cluster's default".to_owned()),
        ));
        key_values(&rows)
    }

    fn names(&self) -> Vec<String> {
        vec![self.name()]
    }
}
