//! The Secrets that pods mount. Panics if two brokers could not reach each other.

use headwater_crds::INTERNAL_TLS_ANNOTATION;
use headwater_proto::internal::v1::GetBrokerResponse;
use headwater_proto::v1::security_change::Change;
use headwater_proto::v1::{GetSecurityResponse, SecurityChange};
use headwater_tls::{Pem, ServerCertificate, fingerprint};
use k8s_openapi::ByteString;

use super::{World, pod_path};
use crate::brokers::{BrokerEndpoint, BrokerError, Trust};

#[derive(Clone, Debug, PartialEq)]
pub(super) struct Mounted {
    pod_uid: String,
    /// 0 without TLS, then 1 to 3 for accept, prefer and require.
    step: usize,
    /// The presented one first.
    secrets: Vec<String>,
    /// Certificate, key and CAs.
    tls: Option<[String; 3]>,
}

impl Mounted {
    fn certificate(&self) -> Option<ServerCertificate> {
        let [certificate, key, _] = self.tls.as_ref()?.each_ref().map(|it| pem(it));
        Some(ServerCertificate::new(&certificate, &key).unwrap())
    }

    fn is_trusted_by(&self, ca: &str, name: &str) -> bool {
        let connector = Trust::connector(ca).unwrap();
        self.certificate()
            .is_some_and(|it| connector.verify(&it, name).is_ok())
    }
}

fn pem(text: &str) -> Pem {
    Pem::new("mounted", text.as_bytes()).unwrap()
}

pub(in crate::cluster) fn secret_path(name: &str) -> String {
    format!("/api/v1/namespaces/headwater/secrets/{name}")
}

impl World {
    pub(in crate::cluster) fn secret_value(&self, name: &str, key: &str) -> Option<String> {
        let value = self.objects.get(&secret_path(name))?["data"][key].clone();
        let ByteString(bytes) = serde_json::from_value(value).ok()?;
        String::from_utf8(bytes).ok().filter(|it| !it.is_empty())
    }

    fn mount(&self, pod: &str) -> Option<Mounted> {
        self.process(pod)?;
        let metadata = &self.objects[&pod_path(pod)]["metadata"];
        let setting = metadata["annotations"][INTERNAL_TLS_ANNOTATION].as_str();
        let step = [None, Some("accept"), Some("prefer"), Some("require")]
            .iter()
            .position(|it| *it == setting)
            .unwrap();
        let keys = &["secret", "accepted"][..=step.min(1)];
        let file = |key| self.secret_value("demo-internal-tls", key).unwrap();
        Some(Mounted {
            pod_uid: metadata["uid"].to_string(),
            step,
            secrets: keys
                .iter()
                .filter_map(|key| self.secret_value("demo-internal", key))
                .collect(),
            tls: (step > 0).then(|| ["tls.crt", "tls.key", "ca.crt"].map(file)),
        })
    }

    /// A new pod sees the current Secrets. Of the others, one per round catches up.
    pub(super) fn run_kubelets(&mut self) {
        let mut old = std::mem::take(&mut self.mounted);
        let mut has_synced = self.has_slow_kubelets;
        for pod in (0..10).map(|ordinal| format!("demo-{ordinal}")) {
            let Some(new) = self.mount(&pod) else {
                continue;
            };
            let stale = old
                .remove(&pod)
                .filter(|it| it.pod_uid == new.pod_uid && *it != new);
            let kept = stale.filter(|_| std::mem::replace(&mut has_synced, true));
            self.mounted.insert(pod, kept.unwrap_or(new));
        }
        for (from, client) in &self.mounted {
            assert!(
                client.step > 0 || !self.is_login_required,
                "{from} cannot accept logins"
            );
            for (to, server) in &self.mounted {
                assert!(
                    server.secrets.contains(&client.secrets[0]),
                    "{to} rejects the secret of {from}"
                );
                assert!(
                    client.step.abs_diff(server.step) <= 1,
                    "{from} and {to} are two steps apart"
                );
                if let Some([_, _, ca]) = client.tls.as_ref().filter(|_| client.step > 1) {
                    let name = format!("{to}.demo-brokers.headwater.svc:7651");
                    assert!(
                        server.is_trusted_by(ca, &name),
                        "{from} does not trust {to}"
                    );
                }
            }
        }
    }

    pub(super) fn check_credentials(
        &self,
        pod: &str,
        endpoint: &BrokerEndpoint,
    ) -> Result<(), BrokerError> {
        let Some(server) = self.mounted.get(pod) else {
            return Ok(());
        };
        assert_eq!(endpoint.trust.is_some(), server.step > 0, "TLS to {pod}");
        let is_trusted = endpoint
            .trust
            .as_ref()
            .is_none_or(|it| server.is_trusted_by(&it.ca, &it.name));
        if !is_trusted {
            return Err(BrokerError::Unreachable("unknown CA".to_owned()));
        }
        let reason = "SECRET_WRONG".to_owned();
        let message = String::new();
        let is_accepted = server.secrets.contains(&endpoint.secret);
        is_accepted
            .then_some(())
            .ok_or(BrokerError::Rejected { reason, message })
    }

    pub(super) fn describe_security(&self, pod: &str) -> GetBrokerResponse {
        let Some(mounted) = self.mounted.get(pod) else {
            return GetBrokerResponse::default();
        };
        GetBrokerResponse {
            secret_fingerprints: mounted
                .secrets
                .iter()
                .map(|it| fingerprint(it.as_bytes()))
                .collect(),
            certificate_fingerprint: mounted
                .certificate()
                .map(|it| it.fingerprint())
                .unwrap_or_default(),
            ca_fingerprints: mounted
                .tls
                .iter()
                .flat_map(|it| pem(&it[2]).fingerprints().unwrap())
                .collect(),
            ..GetBrokerResponse::default()
        }
    }

    pub(super) fn get_security(&self) -> GetSecurityResponse {
        GetSecurityResponse {
            login_required: self.is_login_required,
            ..GetSecurityResponse::default()
        }
    }

    pub(super) fn declare(&mut self, owner: String, changes: Vec<SecurityChange>) -> bool {
        for change in &changes {
            if let Some(Change::RequireLogin(is_required)) = change.change {
                self.is_login_required = is_required;
            }
        }
        self.declared.insert(owner, changes.clone()) != Some(changes)
    }
}
