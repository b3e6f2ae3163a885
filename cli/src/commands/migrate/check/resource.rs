//! Generates the `Mirror` resource for a source. It refers to Secrets by name, and contains no
//! credentials.

use headwater_kafka_client::{Login, SourceConfig};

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
        text += &login_fields(login);
    }
    for (key, filter) in [("topics", &scope.topics), ("groups", &scope.groups)] {
        let include = list(&filter.include);
        let exclude = list(&filter.exclude);
        text += &format!("  {key}: {{include: {include}, exclude: {exclude}}}\n");
    }
    text
}

fn login_fields(login: &Login) -> String {
    let field = |name: &str, value: &str| format!("      {name}: {}\n", quote(value));
    let mut text = String::new();
    match login {
        Login::Password(user) => {
            text += &format!("    sasl:\n      mechanism: {}\n", login.mechanism());
            text += &field("username", &user.username);
            text +=
                "      passwordSecret: {name: kafka-login}  # create it with the key password\n";
        }
        Login::OAuth(client) => {
            text += "    oauth:\n";
            text += &field("tokenUrl", client.token_endpoint.as_str());
            text += &field("clientId", &client.client_id);
            text += "      clientSecret: {name: kafka-login}  # create it with the key password\n";
            text.extend(client.scope.iter().map(|it| field("scope", it)));
            if !client.extensions.is_empty() {
                text += &format!(
                    "      extensions: {}\n",
                    serde_json::json!(client.extensions)
                );
            }
            if client.ca.is_some() {
                text += "      caSecret: issuer-ca  # create it with ca.crt\n";
            }
        }
        Login::MskIam(iam) => {
            text += "    mskIam:\n";
            text.extend(iam.region.iter().map(|it| field("region", it)));
            text += if iam.keys.is_some() {
                "      credentialsSecret: kafka-login  # create it with access_key_id and secret_access_key\n"
            } else {
                "      useBrokerIdentity: true  # give the brokers' ServiceAccount a role\n"
            };
        }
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
