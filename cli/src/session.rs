//! The context of a command: global flags, stderr output, and the connection to the cluster.

use std::net::SocketAddr;
use std::time::Duration;

use headwater_client::{Admin, Client, ClientConfig, Error, RACK_ENV};
use headwater_settings::shell_word;

use crate::contexts::{Contexts, Selection, Target};
use crate::failure::{Failure, Outcome};
use crate::global::Global;
use crate::kubernetes::Tunnel;
use crate::location::Location;
use crate::ui::Ui;

/// Maximum time to connect. A shorter `--timeout` also applies.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);

/// Upper bound of the delivery timeout, equal to the SDK's default.
const DELIVERY_TIMEOUT_MAX: Duration = Duration::from_secs(120);

/// State shared by all commands.
#[derive(Clone, Debug)]
pub(crate) struct Session {
    /// Prints notes, prompts and progress to stderr.
    pub(crate) ui: Ui,
    /// Timeout of each request.
    pub(crate) timeout: Duration,
    /// Verbosity, from 0 to 2.
    pub(crate) verbose: u8,
    flags: Selection,
    /// The tunnel to the cluster, used if it is in Kubernetes.
    tunnel: Tunnel,
    /// Minimum lifetime of the token with which a Cluster in Kubernetes is called.
    token_lifetime: Duration,
    rack: Option<String>,
}

impl Session {
    pub(crate) fn new(global: Global) -> Session {
        Session {
            ui: Ui::new(global.color, global.quiet),
            timeout: global.timeout,
            verbose: global.verbose,
            flags: Selection {
                context: global.context,
                endpoint: global.endpoint,
                namespace: global.namespace,
                ca_file: global.ca_file,
                login: global.login,
            },
            tunnel: Tunnel::default(),
            token_lifetime: Duration::ZERO,
            rack: std::env::var(RACK_ENV).ok(),
        }
    }

    pub(crate) fn with_token_lifetime(&self, token_lifetime: Duration) -> Session {
        Session {
            token_lifetime,
            ..self.clone()
        }
    }

    /// Returns a session that uses `rack`, if given, instead of the rack from the environment.
    pub(crate) fn with_rack(&self, rack: Option<&str>) -> Session {
        Session {
            rack: rack.or(self.rack.as_deref()).map(str::to_owned),
            ..self.clone()
        }
    }

    /// Returns a session for a second cluster. The address and the login come from `context`,
    /// because the connection flags describe the first cluster.
    pub(crate) fn with_context(&self, context: &str) -> Session {
        Session {
            flags: Selection {
                context: Some(context.to_owned()),
                ..Selection::default()
            },
            tunnel: Tunnel::default(),
            ..self.clone()
        }
    }

    /// Forwards a local port to `port` of the pod that the open tunnel leads to, until the command exits.
    pub(crate) async fn forward_to_same_pod(&self, port: u16) -> Outcome<SocketAddr> {
        self.tunnel.forward(port, self).await
    }

    /// Resolves the cluster to connect to.
    pub(crate) fn target(&self) -> Outcome<Target> {
        let needs_file = self.flags.endpoint.is_none();
        let contexts = if needs_file {
            Contexts::path().and_then(|path| Contexts::load_anchored(&path))
        } else {
            Ok(Contexts::default())
        };
        let env = Selection::from_env();
        // Without a home directory the contexts file cannot be located. That is an error only if a
        // context was requested.
        let needs_context = self.flags.context.is_some() || env.context.is_some();
        let contexts = match contexts {
            Err(failure) if needs_context || Contexts::path().is_ok() => return Err(failure),
            contexts => contexts.unwrap_or_default(),
        };
        Target::resolve(&self.flags, &env, &contexts)
    }

    /// Adds the current connection flags to each command that `remedy` suggests. Without them,
    /// those commands would act on the default cluster.
    pub(crate) fn with_connection_flags(&self, remedy: &str) -> String {
        let ca_file = self.flags.ca_file.as_ref();
        let cluster = [
            ("--endpoint", self.flags.endpoint.clone()),
            ("--context", self.flags.context.clone()),
            ("--ca-file", ca_file.map(|path| path.display().to_string())),
        ];
        let flags: String = cluster
            .into_iter()
            .chain(self.flags.login.flags())
            .filter_map(|(flag, value)| Some(format!(" {flag} {}", shell_word(&value?))))
            .collect();
        let complete = |part: &str| {
            let is_command = part.starts_with("headwater ");
            part.to_owned() + if is_command { &flags } else { "" }
        };
        Vec::from_iter(remedy.split('`').map(complete)).join("`")
    }

    /// Returns the value of `--namespace`, ignoring the environment and the context. Used by
    /// `context add` and `k8s`.
    pub(crate) fn namespace_flag(&self) -> Option<&str> {
        self.flags.namespace.as_deref()
    }

    /// Returns the value of `--endpoint`, ignoring the environment and the context. Used by
    /// `context add`.
    pub(crate) fn endpoint_flag(&self) -> Option<&str> {
        self.flags.endpoint.as_deref()
    }

    /// Returns the value of `--ca-file`, ignoring the environment and the context.
    #[cfg(feature = "kubernetes")]
    pub(crate) fn ca_file_flag(&self) -> Option<&std::path::Path> {
        self.flags.ca_file.as_deref()
    }

    #[cfg(feature = "kubernetes")]
    pub(crate) fn has_login_flag(&self) -> bool {
        !self.flags.login.is_empty()
    }

    /// Returns the value of `--context`, ignoring the environment. Used by commands that reject the
    /// flag.
    #[cfg(feature = "kubernetes")]
    pub(crate) fn context_flag(&self) -> Option<&str> {
        self.flags.context.as_deref()
    }

    /// Returns the address to connect to: the configured endpoint, or the local end of a tunnel for
    /// a Cluster in Kubernetes.
    pub(crate) async fn endpoint(&self, location: &Location) -> Outcome<String> {
        match location {
            Location::Endpoint(endpoint) => Ok(endpoint.clone()),
            Location::Kubernetes(cluster) => self.tunnel.address(cluster, self).await,
        }
    }

    /// Returns the SDK configuration for `endpoint`.
    pub(crate) fn client_config(&self, endpoint: &str) -> ClientConfig {
        ClientConfig::new(endpoint)
            .client_id("headwater-cli")
            .connect_timeout(self.timeout.min(CONNECT_TIMEOUT))
            .request_timeout(self.timeout)
    }

    /// Like `client_config`, with the target's CA file and login. Without a login of its own, a
    /// Cluster in Kubernetes is called as its administrator.
    pub(crate) async fn target_config(
        &self,
        target: &Target,
        endpoint: &str,
    ) -> Outcome<ClientConfig> {
        let mut config = self.client_config(endpoint);
        config.rack.clone_from(&self.rack);
        config.ca_file.clone_from(&target.ca_file);
        target.login.apply(&mut config)?;
        if target.login.is_empty() {
            config.credentials = self.tunnel.admin_credentials(self.token_lifetime).await?;
        }
        Ok(config)
    }

    /// Maximum time for a record to be stored.
    pub(crate) fn delivery_timeout(&self) -> Duration {
        self.timeout.min(DELIVERY_TIMEOUT_MAX)
    }

    /// Connects to the target cluster. `action` completes "cannot …" in errors.
    pub(crate) async fn connect(&self, action: &str) -> Outcome<(Client, Target)> {
        let target = self.target()?;
        let endpoint = self.endpoint(&target.location).await?;
        let config = self.target_config(&target, &endpoint).await?;
        let uses_tls = config.uses_tls();
        let client = Client::connect(config).await.map_err(|error| {
            let mut failure = Failure::from_client(action, &error);
            let is_about_a_file =
                matches!(&error, Error::InvalidConfig { message } if !message.contains("endpoint"));
            if let Some(why) = failure.why.as_mut().filter(|_| !is_about_a_file) {
                why.push_str(&format!(" (the address is from {})", target.origin));
            }
            match error {
                Error::Connect { .. } if uses_tls => failure.fix(
                    "check --endpoint and --ca-file; `headwater doctor` names the step that fails",
                ),
                Error::Connect { .. } if !Failure::needs_tls(&error) => failure.fix(
                    "start a broker with `headwater quickstart`, or name another address with \
                     --endpoint HOST:PORT; `headwater doctor` diagnoses the connection",
                ),
                _ => failure,
            }
        })?;
        if self.verbose > 0 {
            self.ui.note(format!(
                "connected to {} ({})",
                target.location, target.origin
            ));
        }
        Ok((client, target))
    }

    /// Like `connect`, but returns the admin client.
    pub(crate) async fn admin(&self, action: &str) -> Outcome<(Admin, Target)> {
        let (client, target) = self.connect(action).await?;
        Ok((client.admin(), target))
    }
}
