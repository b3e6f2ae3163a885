//! Pure steps that replace a cluster's secret, which has travelled in plain text before the move to
//! TLS. At every step, each broker accepts the secret that any other one presents.

use headwater_proto::internal::v1::GetBrokerResponse;
use headwater_tls::fingerprint;
use serde_json::{Value, json};

use crate::cluster::dereference::InternalSecret;
use crate::secrets;

/// The key of the Secret that records the progress. Deleting it starts a rotation.
pub(in crate::cluster) const PROGRESS_KEY: &str = "rotation";
/// The key of the Secret that brokers accept but do not present.
pub(in crate::cluster) const ACCEPTED_KEY: &str = "accepted";
const STAGED: &str = "staged";
const SWAPPED: &str = "swapped";
pub(in crate::cluster) const DONE: &str = "done";

#[derive(PartialEq)]
pub(super) enum Step {
    /// Sets these keys of the Secret.
    Write(Value),
    /// Some broker has not read the last change yet.
    Wait,
    Done,
}

/// `brokers` must be all brokers of the cluster.
pub(super) fn next_step<'a>(
    secret: &InternalSecret,
    mut brokers: impl Iterator<Item = &'a GetBrokerResponse>,
) -> Step {
    let secrets = [&secret.secret].into_iter().chain(&secret.accepted);
    let expected: Vec<String> = secrets.map(|it| fingerprint(it.as_bytes())).collect();
    if !brokers.all(|it| it.secret_fingerprints == expected) {
        return Step::Wait;
    }
    Step::Write(match (secret.rotation.as_deref(), &secret.accepted) {
        (Some(DONE), _) => return Step::Done,
        (Some(STAGED), Some(new)) => {
            json!({"secret": new, ACCEPTED_KEY: secret.secret, PROGRESS_KEY: SWAPPED})
        }
        (Some(SWAPPED), _) => json!({ACCEPTED_KEY: "", PROGRESS_KEY: DONE}),
        _ => json!({ACCEPTED_KEY: secrets::generate(), PROGRESS_KEY: STAGED}),
    })
}
