//! Reads and writes the Secrets with a Cluster's certificates.

use std::time::SystemTime;

use headwater_crds::{Cluster, Readiness, Reason, TlsSpec};
use headwater_tls::{ClientAuthorities, ServerCertificate, TlsError};
use k8s_openapi::api::core::v1::Secret;
use kube::ResourceExt as _;
use kube::api::{Api, Patch, PatchParams, PostParams};
use serde_json::json;

use super::authority::Authorities;
use super::certificates::{self, Bundle, Certificates, read_pem};
use super::lost_ca::{self, PENDING_KEY, Step};
use super::rollout::InternalTls;
use crate::cluster::dereference::ObservedState;
use crate::cluster::{Error, build, children};
use crate::context::Context;
use crate::{events, secrets};

/// Returns the name of the Secret that the brokers mount.
pub(in crate::cluster) fn published_secret_name(cluster: &str) -> String {
    format!("{cluster}-internal-tls")
}

/// Returns the name of the Secret with the CA's key. No pod mounts it.
pub(in crate::cluster) fn authority_secret_name(cluster: &str) -> String {
    format!("{cluster}-internal-ca")
}

/// Why the certificates were not published.
enum Failure {
    Unusable(String),
    Blocked(Readiness),
    Kubernetes(kube::Error),
}

impl From<TlsError> for Failure {
    fn from(error: TlsError) -> Failure {
        Failure::Unusable(error.to_string())
    }
}

impl From<kube::Error> for Failure {
    fn from(error: kube::Error) -> Failure {
        Failure::Kubernetes(error)
    }
}

pub(in crate::cluster) async fn read_certificates(
    api: &Api<Secret>,
    cluster: &Cluster,
) -> kube::Result<Certificates> {
    let name = cluster.name_any();
    let (published, authority) = (published_secret_name(&name), authority_secret_name(&name));
    let (published, authority_secret) =
        futures::try_join!(api.get_opt(&published), api.get_opt(&authority))?;
    Ok(Certificates {
        published: published.and_then(|it| Bundle::read(&it).ok()),
        authority_secret,
        external_ca: read_external_ca(api, cluster).await?,
    })
}

async fn read_external_ca(api: &Api<Secret>, cluster: &Cluster) -> kube::Result<Option<String>> {
    let external = cluster.spec.external.as_ref();
    let Some(name) = external.and_then(|external| external.tls_secret.as_ref()) else {
        return Ok(None);
    };
    Ok(match api.get_opt(name).await? {
        Some(secret) => {
            let ca = read_pem(&secret, "ca.crt")
                .ok()
                .filter(|ca| ca.fingerprints().is_ok());
            ca.map(|ca| certificates::only_certificates(&ca))
        }
        // The Secret is gone. Keep the last known CA, because the brokers still present the
        // certificate that they have mounted.
        None => cluster
            .status
            .as_ref()
            .and_then(|status| status.external_ca.clone()),
    })
}

/// Publishes the brokers' certificate, and checks the other Secrets that their pods mount. Needs no
/// running broker. The inner error blocks the spec.
pub(in crate::cluster) async fn ensure_certificates(
    context: &Context,
    cluster: &Cluster,
    observed: &ObservedState,
) -> Result<Result<(), Readiness>, Error> {
    let Some(security) = &cluster.spec.security else {
        return Ok(Ok(()));
    };
    let api: Api<Secret> = Api::namespaced(
        context.client.clone(),
        &cluster.namespace().unwrap_or_default(),
    );
    let tls = security.tls.clone().unwrap_or_default();
    let result = match next_bundle(context, &api, cluster, &tls, observed).await {
        Ok((bundle, blocker)) => {
            let secret = build::owned_secret(
                cluster,
                &published_secret_name(&cluster.name_any()),
                bundle.data(),
            );
            if let Err(readiness) =
                children::ensure(context, cluster, &serde_json::to_value(secret)?).await?
            {
                return Ok(Err(readiness));
            }
            match blocker {
                Some(readiness) => Err(Failure::Blocked(readiness)),
                None => check_mounted_secrets(&api, cluster, &tls).await,
            }
        }
        Err(failure) => Err(failure),
    };
    match result {
        Ok(()) => Ok(Ok(())),
        Err(Failure::Unusable(message)) => Ok(Err(Readiness::Reconciling {
            reason: Reason::CertificateUnusable,
            message,
        })),
        Err(Failure::Blocked(readiness)) => Ok(Err(readiness)),
        Err(Failure::Kubernetes(error)) => Err(error.into()),
    }
}

/// Returns the certificate bundle to publish now. If the user must confirm a step before the next
/// bundle, also returns a `Readiness` that asks for that confirmation.
async fn next_bundle(
    context: &Context,
    api: &Api<Secret>,
    cluster: &Cluster,
    tls: &TlsSpec,
    observed: &ObservedState,
) -> Result<(Bundle, Option<Readiness>), Failure> {
    let (published, now) = (observed.certificates.published.as_ref(), SystemTime::now());
    let desired = if let Some(name) = &tls.secret {
        let bundle = Bundle::read(&get(api, "spec.security.tls.secret", name).await?)?;
        let hosts = certificates::required_hosts(cluster);
        bundle.verify(&hosts).map_err(|error| {
            Failure::Unusable(format!(
                "Secret {name} needs a certificate for {}: {error}",
                hosts.join(", ")
            ))
        })?;
        bundle
    } else {
        let step = lost_ca::next_step(cluster, observed);
        if let Step::Stall(readiness) = step {
            return Err(Failure::Blocked(readiness));
        }
        let authorities = ensure_authorities(context, api, cluster, observed, now).await?;
        match (step, published) {
            (Step::Sign, _) => {}
            (Step::Activate, _) => set_pending(api, cluster, None).await?,
            (Step::Stage, _) => {
                set_pending(api, cluster, authorities.signing.fingerprint()).await?;
                let reason = Reason::Securing;
                let message = "publishing a new CA".to_owned();
                return Err(Failure::Blocked(Readiness::Reconciling { reason, message }));
            }
            (Step::Publish(readiness), Some(published)) => {
                let bundle = published
                    .clone()
                    .also_trusting(&authorities.signing.certificate)?;
                return Ok((bundle, Some(readiness)));
            }
            (Step::Publish(readiness) | Step::Stall(readiness), _) => {
                return Err(Failure::Blocked(readiness));
            }
        }
        authorities.bundle(published, &certificates::issued_hosts(cluster), now)?
    };
    let slots = observed.slots.iter().filter(|slot| slot.endpoint.is_some());
    let slots = slots.filter(|slot| {
        slot.pod
            .as_ref()
            .is_some_and(|pod| InternalTls::of(&pod.metadata).is_some())
    });
    let brokers: Vec<_> = slots.map(|slot| slot.broker.as_ref()).collect();
    let bundle = certificates::next_bundle(published, desired, &brokers, now)?;
    Ok((bundle, None))
}

async fn set_pending(
    api: &Api<Secret>,
    cluster: &Cluster,
    fingerprint: Option<String>,
) -> kube::Result<()> {
    let data = secrets::data([(PENDING_KEY, fingerprint.unwrap_or_default())]);
    let name = authority_secret_name(&cluster.name_any());
    let patch = Patch::Merge(json!({"data": data}));
    api.patch(&name, &PatchParams::default(), &patch)
        .await
        .map(drop)
}

async fn ensure_authorities(
    context: &Context,
    api: &Api<Secret>,
    cluster: &Cluster,
    observed: &ObservedState,
    now: SystemTime,
) -> Result<Authorities, Failure> {
    let name = authority_secret_name(&cluster.name_any());
    let Some(secret) = &observed.certificates.authority_secret else {
        let created = Authorities::generate(now)?;
        api.create(
            &PostParams::default(),
            &build::retained_secret(cluster, &name, created.data()),
        )
        .await?;
        events::normal(
            context,
            cluster,
            "CaCreated",
            format!("created a CA in Secret {name}"),
        )
        .await;
        return Ok(created);
    };
    let old = Authorities::read(secret)?;
    let new = old.advance(cluster.annotations(), now)?;
    if new != old {
        let patch = json!({"metadata": {"resourceVersion": secret.resource_version()}, "data": secrets::data(new.data())});
        api.patch(&name, &PatchParams::default(), &Patch::Merge(patch))
            .await?;
        let (reason, note) = match new.next {
            Some(_) => (
                "CaPublished",
                "published the next CA; restart the applications so that they trust it",
            ),
            None => (
                "CaActivated",
                "the next CA now signs the brokers' certificate",
            ),
        };
        events::normal(context, cluster, reason, note.to_owned()).await;
    }
    Ok(new)
}

async fn check_mounted_secrets(
    api: &Api<Secret>,
    cluster: &Cluster,
    tls: &TlsSpec,
) -> Result<(), Failure> {
    if let Some(name) = &tls.client_ca_secret {
        let secret = get(api, "spec.security.tls.clientCASecret", name).await?;
        ClientAuthorities::new(read_pem(&secret, "ca.crt")?)?;
    }
    if let Some(name) = cluster
        .spec
        .external
        .as_ref()
        .and_then(|it| it.tls_secret.as_ref())
    {
        let secret = get(api, "spec.external.tlsSecret", name).await?;
        ServerCertificate::new(
            &read_pem(&secret, "tls.crt")?,
            &read_pem(&secret, "tls.key")?,
        )?;
    }
    Ok(())
}

async fn get(api: &Api<Secret>, field: &str, name: &str) -> Result<Secret, Failure> {
    let missing = || {
        Failure::Unusable(format!(
            "there is no Secret {name}, which {field} names; create it"
        ))
    };
    api.get_opt(name).await?.ok_or_else(missing)
}
