//! Converts a KafkaUser to a User, or to commands for the principal of its certificate.

use headwater_settings::shell_word;
use serde_json::{Value, json};

use super::acls::Rules;
use super::manifest::{Manifest, check_name};
use super::strimzi::{Authentication, Config, Resource, UserSpec};

struct ByteRate {
    /// The name of the field in a User's `quota`.
    field: &'static str,
    /// The equivalent flag of `headwater user quota`.
    flag: &'static str,
    bytes: u64,
}

pub(super) fn convert(resource: &Resource, manifest: &mut Manifest) -> Result<(), String> {
    let source: UserSpec = resource.spec()?;
    let name = &resource.metadata.name;
    check_name(name)?;
    manifest.claim("the user", name)?;
    let Some(authentication) = source.authentication else {
        manifest.note(
            resource,
            "skipped, because its principal is unknown without spec.authentication",
        );
        return Ok(());
    };
    let mut notes = Vec::new();
    let acls = source.authorization.map(|it| it.acls).unwrap_or_default();
    if acls.is_empty() {
        notes.push("it has no ACLs, so it may do nothing until it gets a role".to_owned());
    }
    if source.template.is_some() {
        notes.push("spec.template is left out".to_owned());
    }
    let mut rules = Rules::new(&acls, &mut notes)?;
    let rates = byte_rates(source.quotas.unwrap_or_default(), &mut notes)?;
    let namespace = manifest.namespace.clone();
    let principal = match authentication {
        Authentication::Password {} => {
            let grants = rules.take_grants();
            notes.push(format!("its login becomes {namespace}/{name}"));
            if grants.iter().any(|it| it.get("topics").is_none()) {
                notes.push(format!("its roles on groups and transactional ids also cover those names after `{namespace}.`"));
            }
            add_user(resource, &grants, &rates, manifest)?;
            format!("{namespace}/{name}")
        }
        Authentication::Certificate {} => {
            notes.push("it gets no User; put the ca.crt of its CA into the Cluster's spec.security.tls.clientCASecret".to_owned());
            let quota = |it: &ByteRate| {
                format!("headwater user quota cert:{name} {} {}", it.flag, it.bytes)
            };
            manifest.commands.extend(rates.iter().map(quota));
            format!("cert:{name}")
        }
    };
    manifest
        .commands
        .extend(rules.commands(&principal, &namespace));
    notes.iter().for_each(|note| manifest.note(resource, note));
    Ok(())
}

/// Adds a `User`, which needs two Secrets: a copy of the password, and the Secret that the operator
/// generates. Both need new names, because Strimzi's own Secret is named after the user, and is
/// deleted with the KafkaUser.
fn add_user(
    resource: &Resource,
    grants: &[Value],
    rates: &[ByteRate],
    manifest: &mut Manifest,
) -> Result<(), String> {
    let name = &resource.metadata.name;
    let original = resource.status["secret"].as_str().unwrap_or(name);
    let copy = format!("{name}-password");
    let generated = format!("{name}-headwater");
    check_name(original)?;
    check_name(&generated)?;
    let from = resource
        .metadata
        .namespace
        .as_ref()
        .map(|it| format!(" -n {}", shell_word(it)));
    manifest.commands.push(format!(
        "kubectl get secret {original}{} -o 'go-template={{{{.data.password | base64decode}}}}' | \
         kubectl create secret generic {copy} -n {} --from-file=password=/dev/stdin",
        from.unwrap_or_default(),
        manifest.namespace
    ));
    let mut spec =
        json!({"allow": grants, "passwordSecret": {"name": copy}, "secretName": generated});
    for rate in rates {
        spec["quota"][rate.field] = json!(rate.bytes.to_string());
    }
    manifest.add("User", name, &spec)
}

fn byte_rates(quotas: Config, notes: &mut Vec<String>) -> Result<Vec<ByteRate>, String> {
    let mut rates = Vec::new();
    for (key, value) in quotas {
        let (field, flag) = match key.as_str() {
            "producerByteRate" => ("produceBytesPerSecond", "--produce-bytes"),
            "consumerByteRate" => ("consumeBytesPerSecond", "--consume-bytes"),
            _ => {
                notes.push(format!(
                    "spec.quotas.{key} is left out, because only byte rates have an equivalent"
                ));
                continue;
            }
        };
        let bytes = value.as_f64().filter(|it| *it >= 1.0);
        let bytes = bytes
            .ok_or_else(|| format!("spec.quotas.{key} is {value}; give a number of at least 1"))?
            as u64;
        rates.push(ByteRate { field, flag, bytes });
    }
    Ok(rates)
}
