//! Generates the `Mirror` resource for a source. It refers to Secrets by name, and contains no
//! credentials.

use headwater_kafka_client::SourceConfig;

use super::survey::Scope;

const HEAD: &str = "\
# On Kubernetes, set the Cluster's name and apply this in its namespace.
apiVersion: headwater.dev/v1alpha1
kind: Mirror
metadata: {name: kafka}
spec:
  clusterRef: {name: demo}
  source:
";

pub(super) fn mirror(config: &SourceConfig, scope: &Scope) -> String {
    let servers = list(&config.bootstrap_servers);
    let mut text = format!("{HEAD}    bootstrapServers: {servers}\n");
    if let Some(tls) = &config.tls {
        let has_secrets = tls.has_ca || tls.has_client_certificate;
        text += if has_secrets {
            "    tls:\n"
        } else {
            "    tls: {}\n"
        };
        if tls.has_ca {
            text += "      caSecret: kafka-ca  # create it with ca.crt\n";
        }
        if tls.has_client_certificate {
            text += "      certificateSecret: kafka-client  # create it with tls.crt and tls.key\n";
        }
    }
    if let Some(login) = &config.login {
        text += &format!("    sasl:\n      mechanism: {}\n", login.mechanism());
        text += &format!("      username: {}\n", quote(&login.username));
        text += "      passwordSecret: {name: kafka-login}  # create it with the key password\n";
    }
    for (key, filter) in [("topics", &scope.topics), ("groups", &scope.groups)] {
        let include = list(&filter.include);
        let exclude = list(&filter.exclude);
        text += &format!("  {key}: {{include: {include}, exclude: {exclude}}}\n");
    }
    text
}

fn list(items: &[String]) -> String {
    let items = items.iter().filter(|it| !it.is_empty()).map(|it| quote(it));
    format!("[{}]", Vec::from_iter(items).join(", "))
}

/// Quotes `text` for YAML. A JSON string is valid YAML once the line separators that JSON permits
/// are escaped too.
fn quote(text: &str) -> String {
    crate::terminal::inline(&serde_json::Value::from(text).to_string())
}
