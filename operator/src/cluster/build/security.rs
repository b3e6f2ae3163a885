//! Adds the security settings to the pod template. They are environment variables, because a pod
//! that restarts before its turn must not read settings that its volumes do not support.

use headwater_crds::{Cluster, INTERNAL_TLS_ANNOTATION};
use k8s_openapi::api::core::v1::{
    ConfigMapKeySelector, EnvVar, EnvVarSource, KeyToPath, PodTemplateSpec, SecretVolumeSource,
    Volume,
};
use kube::ResourceExt as _;

use super::pod::{INTERNAL_VOLUME, mount, port};
use super::{EXTERNAL_PORT, LOGIN_KEY};
use crate::cluster::security::published_secret_name;
use crate::cluster::security::rollout::PodSecurity;
use crate::cluster::security::rotation::ACCEPTED_KEY;
use crate::cluster::validate::SECRET_DIR;

/// A mounted Secret: its volume, its name, and the variable for each of its keys.
type Mounted = (
    &'static str,
    Option<String>,
    &'static [(&'static str, &'static str)],
);

fn mounted_secrets(cluster: &Cluster) -> [Mounted; 3] {
    let tls = cluster
        .spec
        .security
        .as_ref()
        .and_then(|it| it.tls.as_ref());
    [
        (
            "tls",
            Some(published_secret_name(&cluster.name_any())),
            &[
                ("tls.crt", "TLS_CERT_FILE"),
                ("tls.key", "TLS_KEY_FILE"),
                ("ca.crt", "TLS_CA_FILE"),
            ],
        ),
        (
            "client-ca",
            tls.and_then(|it| it.client_ca_secret.clone()),
            &[("ca.crt", "TLS_CLIENT_CA_FILE")],
        ),
        (
            "external-tls",
            cluster
                .spec
                .external
                .as_ref()
                .and_then(|it| it.tls_secret.clone()),
            &[
                ("tls.crt", "TLS_EXTERNAL_CERT_FILE"),
                ("tls.key", "TLS_EXTERNAL_KEY_FILE"),
            ],
        ),
    ]
}

pub(super) fn add(
    template: &mut PodTemplateSpec,
    cluster: &Cluster,
    security: &PodSecurity,
    listens_on_ipv6: bool,
) {
    let internal_tls = security.internal_tls.as_str();
    let annotations = template
        .metadata
        .get_or_insert_default()
        .annotations
        .get_or_insert_default();
    annotations.insert(INTERNAL_TLS_ANNOTATION.to_owned(), internal_tls.to_owned());
    let pod = template.spec.get_or_insert_default();
    let (volumes, Some(container)) = (
        pod.volumes.get_or_insert_default(),
        pod.containers.first_mut(),
    ) else {
        return;
    };
    let internal = volumes.iter_mut().find(|it| it.name == INTERNAL_VOLUME);
    if let Some(source) = internal.and_then(|it| it.secret.as_mut()) {
        source
            .items
            .get_or_insert_default()
            .push(item(ACCEPTED_KEY));
        // The key is missing until the first rotation.
        source.optional = Some(true);
    }
    let env = container.env.get_or_insert_default();
    env.extend([
        variable("INTERNAL_TLS", internal_tls),
        variable(
            "INTERNAL_ACCEPTED_SECRETS_FILE",
            &format!("{SECRET_DIR}/{ACCEPTED_KEY}"),
        ),
        login_variable(cluster),
    ]);
    for (name, secret, keys) in mounted_secrets(cluster)
        .into_iter()
        .filter(|it| it.1.is_some())
    {
        let directory = format!("/etc/headwater/{name}");
        env.extend(
            keys.iter()
                .map(|(key, setting)| variable(setting, &format!("{directory}/{key}"))),
        );
        container
            .volume_mounts
            .get_or_insert_default()
            .push(mount(name, &directory, true));
        volumes.push(Volume {
            name: name.to_owned(),
            secret: Some(SecretVolumeSource {
                secret_name: secret,
                // Only these keys: the Secret of a CA may hold its private key too.
                items: Some(keys.iter().map(|(key, _)| item(key)).collect()),
                default_mode: Some(0o440),
                optional: None,
            }),
            ..Volume::default()
        });
    }
    if let Some(external) = &cluster.spec.external {
        let ip = if listens_on_ipv6 { "[::]" } else { "0.0.0.0" };
        env.push(variable(
            "LISTEN_EXTERNAL",
            &format!("{ip}:{EXTERNAL_PORT}"),
        ));
        env.push(variable("LISTEN_EXTERNAL_ADVERTISED", &external.address));
        container
            .ports
            .get_or_insert_default()
            .push(port("external", EXTERNAL_PORT));
    }
}

fn item(key: &str) -> KeyToPath {
    KeyToPath {
        key: key.to_owned(),
        path: key.to_owned(),
        mode: None,
    }
}

fn variable(setting: &str, value: &str) -> EnvVar {
    EnvVar {
        name: format!("HEADWATER_{setting}"),
        value: Some(value.to_owned()),
        value_from: None,
    }
}

/// Returns the environment variable that makes a new cluster require authentication before it
/// serves. Its value comes from the ConfigMap, so that a change of `spec.security.login` restarts
/// no broker.
fn login_variable(cluster: &Cluster) -> EnvVar {
    let key = ConfigMapKeySelector {
        name: cluster.name_any(),
        key: LOGIN_KEY.to_owned(),
        optional: None,
    };
    EnvVar {
        name: "HEADWATER_SECURITY_LOGIN".to_owned(),
        value: None,
        value_from: Some(EnvVarSource {
            config_map_key_ref: Some(key),
            ..EnvVarSource::default()
        }),
    }
}
