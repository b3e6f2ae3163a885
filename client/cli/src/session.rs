//! What a command runs with: the flags, the voice, and the way to the cluster.

use std::time::Duration;

use headwater_client::{Admin, Client, ClientConfig, Error};

use crate::contexts::{Choice, Contexts, Target};
use crate::failure::{Failure, Outcome};
use crate::global::Global;
use crate::kubernetes::Tunnel;
use crate::place::Place;
use crate::talk::Talk;

/// A connection that has not come about by then will not; a shorter `--timeout` bounds it too.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);

/// The SDK's bound of a record's time on its way.
const DELIVERY_TIMEOUT_MAX: Duration = Duration::from_secs(120);

/// What a command runs with.
#[derive(Clone, Debug)]
pub(crate) struct Session {
    /// The voice.
    pub(crate) talk: Talk,
    /// How long one request may take.
    pub(crate) timeout: Duration,
    /// How much to say, 0 to 2.
    pub(crate) verbose: u8,
    flags: Choice,
    /// The way into Kubernetes, if the cluster is there.
    tunnel: Tunnel,
}

impl Session {
    /// From the global flags.
    pub(crate) fn new(global: Global) -> Session {
        Session {
            talk: Talk::new(global.color, global.quiet),
            timeout: global.timeout,
            verbose: global.verbose,
            flags: Choice {
                context: global.context,
                endpoint: global.endpoint,
                namespace: global.namespace,
            },
            tunnel: Tunnel::default(),
        }
    }

    /// Which cluster to talk to.
    pub(crate) fn target(&self) -> Outcome<Target> {
        let needs_file = self.flags.endpoint.is_none();
        let contexts = match needs_file {
            true => Contexts::path().and_then(|path| Contexts::load(&path)),
            false => Ok(Contexts::default()),
        };
        let env = Choice::from_env();
        // Without a home directory there are no contexts, which is fine unless one is asked for.
        let asks = self.flags.context.is_some() || env.context.is_some();
        let contexts = match contexts {
            Err(failure) if asks || Contexts::path().is_ok() => return Err(failure),
            contexts => contexts.unwrap_or_default(),
        };
        Target::resolve(&self.flags, &env, &contexts)
    }

    /// Namespace from the flags alone, for `context add` and `k8s`.
    pub(crate) fn namespace_flag(&self) -> Option<&str> {
        self.flags.namespace.as_deref()
    }

    /// Endpoint from the flags alone, for `context add`.
    pub(crate) fn endpoint_flag(&self) -> Option<&str> {
        self.flags.endpoint.as_deref()
    }

    /// Context from the flags alone, for those who know no contexts.
    #[cfg(feature = "kubernetes")]
    pub(crate) fn context_flag(&self) -> Option<&str> {
        self.flags.context.as_deref()
    }

    /// Where to connect to: the cluster's address, or this end of a tunnel to it.
    pub(crate) async fn endpoint(&self, place: &Place) -> Outcome<String> {
        match place {
            Place::Endpoint(endpoint) => Ok(endpoint.clone()),
            Place::Kubernetes(cluster) => self.tunnel.address(cluster, self).await,
        }
    }

    /// How the cluster at `endpoint` is talked to.
    pub(crate) fn client_config(&self, endpoint: &str) -> ClientConfig {
        ClientConfig::new(endpoint)
            .client_id("headwater-cli")
            .connect_timeout(self.timeout.min(CONNECT_TIMEOUT))
            .request_timeout(self.timeout)
    }

    /// How long a record may take until it is stored.
    pub(crate) fn delivery_timeout(&self) -> Duration {
        self.timeout.min(DELIVERY_TIMEOUT_MAX)
    }

    /// A connection to the cluster, for `doing`.
    pub(crate) async fn connect(&self, doing: &str) -> Outcome<(Client, Target)> {
        let target = self.target()?;
        let endpoint = self.endpoint(&target.place).await?;
        let client = Client::connect(self.client_config(&endpoint)).await;
        let client = client.map_err(|error| {
            let mut failure = Failure::from_client(doing, &error);
            if let Some(why) = &mut failure.why {
                why.push_str(&format!(" (the address is from {})", target.origin));
            }
            match error {
                Error::Connect { .. } => failure.fix(
                    "start a broker with `headwater quickstart`, or name another address with \
                     --endpoint HOST:PORT; `headwater doctor` diagnoses the connection",
                ),
                _ => failure,
            }
        })?;
        if self.verbose > 0 {
            self.talk
                .note(format!("connected to {} ({})", target.place, target.origin));
        }
        Ok((client, target))
    }

    /// The same, for administration.
    pub(crate) async fn admin(&self, doing: &str) -> Outcome<(Admin, Target)> {
        let (client, target) = self.connect(doing).await?;
        Ok((client.admin(), target))
    }
}
