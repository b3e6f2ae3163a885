//! The `sasl.*` keys.

use std::collections::BTreeMap;

use headwater_auth::Mechanism;

use super::properties::{Properties, escaped};

const JAAS_FORM: &str = r#"sasl.jaas.config must have the form MODULE required username="NAME" password="PASSWORD"; or set sasl.username and sasl.password"#;

/// SASL credentials. It has no `Debug`, because the password is secret.
#[derive(Clone)]
pub struct Login {
    /// The SCRAM mechanism, or `None` for PLAIN.
    pub(crate) scram: Option<Mechanism>,
    pub username: String,
    pub(crate) password: String,
}

impl Login {
    pub(super) fn parse(properties: &Properties) -> Result<Login, String> {
        let scram = mechanism(properties)?;
        let jaas = properties.get("sasl.jaas.config");
        let jaas = jaas.map(|it| jaas_options(it).ok_or(JAAS_FORM));
        let jaas = jaas.transpose()?.unwrap_or_default();
        if jaas.get("tokenauth").is_some_and(|it| it == "true") {
            return Err("sasl.jaas.config: delegation tokens are not supported; create a SCRAM user for the mirror".into());
        }
        let option = |name: &str| {
            let plain = properties.exact(&format!("sasl.{name}"));
            match plain.or(jaas.get(name).map(String::as_str)) {
                None | Some("") => Err(format!(
                    "the {name} is missing; set sasl.{name}, or {name} in sasl.jaas.config"
                )),
                Some(value) if value.contains('\0') => {
                    Err(format!("the {name} has a NUL character; remove it"))
                }
                Some(value) => Ok(value.to_owned()),
            }
        };
        Ok(Login {
            scram,
            username: option("username")?,
            password: option("password")?,
        })
    }

    /// Returns the SASL name.
    pub fn mechanism(&self) -> &'static str {
        self.scram.map_or("PLAIN", Mechanism::name)
    }
}

fn mechanism(properties: &Properties) -> Result<Option<Mechanism>, String> {
    let name = properties.get("sasl.mechanism");
    let name = name.or(properties.get("sasl.mechanisms"));
    let unsupported = match name.unwrap_or_default().to_ascii_uppercase().as_str() {
        "PLAIN" => return Ok(None),
        "SCRAM-SHA-256" => return Ok(Some(Mechanism::Sha256)),
        "SCRAM-SHA-512" => return Ok(Some(Mechanism::Sha512)),
        "GSSAPI" => "Kerberos",
        "OAUTHBEARER" => "OAuth",
        "AWS_MSK_IAM" => "MSK IAM",
        _ => return Err("set sasl.mechanism to PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512".into()),
    };
    Err(format!(
        "sasl.mechanism: {unsupported} is not supported; use a listener of the source with \
         SCRAM-SHA-512, SCRAM-SHA-256, PLAIN or client certificates"
    ))
}

/// Parses `MODULE FLAG key="value" ...;`.
fn jaas_options(text: &str) -> Option<BTreeMap<String, String>> {
    let (_module, rest) = token(text)?;
    let (_flag, mut rest) = token(rest)?;
    let mut options = BTreeMap::new();
    while !matches!(rest, "" | ";") {
        let (key, after_key) = token(rest)?;
        let (value, after_value) = token(after_key.strip_prefix('=')?.trim_start())?;
        options.insert(key, value);
        rest = after_value;
    }
    Some(options)
}

/// Splits off a word or a quoted string, and the blanks after it.
fn token(text: &str) -> Option<(String, &str)> {
    let mut chars = text.chars();
    let quote @ ('"' | '\'') = chars.next()? else {
        let end = text.find(|it: char| it.is_whitespace() || it == '=' || it == ';');
        let (word, rest) = text.split_at(end.unwrap_or(text.len()));
        return (!word.is_empty()).then(|| (word.to_owned(), rest.trim_start()));
    };
    let mut value = String::new();
    loop {
        match chars.next()? {
            '\\' => value.push(escaped(chars.next()?)),
            end if end == quote => return Some((value, chars.as_str().trim_start())),
            other => value.push(other),
        }
    }
}
