//! The `sasl.*` keys.

use std::collections::BTreeMap;
use std::path::Path;

use headwater_auth::Mechanism;

use super::properties::{Properties, escaped};
use super::{MskIam, OAuth};

const JAAS_FORM: &str = r#"sasl.jaas.config must have the form MODULE required NAME="VALUE" ...; or use the keys that start with sasl."#;
const MECHANISMS: &str = "PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER or AWS_MSK_IAM";

/// SASL credentials. They have no `Debug`, because they are secret.
pub enum Login {
    Password(Password),
    OAuth(OAuth),
    MskIam(MskIam),
}

/// A login with PLAIN or SCRAM.
pub struct Password {
    /// The SCRAM mechanism, or `None` for PLAIN.
    pub(crate) scram: Option<Mechanism>,
    pub username: String,
    pub(crate) password: String,
}

/// The keys of a file, and the options of its `sasl.jaas.config`.
pub(super) struct Options<'a> {
    pub(super) properties: &'a Properties,
    pub(super) jaas: BTreeMap<String, String>,
}

impl Options<'_> {
    /// Returns the value of the first name that is set, as a key or as a JAAS option.
    pub(super) fn first(&self, names: &[&str]) -> Option<&str> {
        names.iter().find_map(|name| {
            let option = self.jaas.get(*name).map(String::as_str);
            let option = option.filter(|it| !it.is_empty());
            self.properties.get(name).or(option)
        })
    }
}

impl Login {
    pub(super) fn read(properties: &Properties, directory: &Path) -> Result<Login, String> {
        let jaas = properties.get("sasl.jaas.config");
        let jaas = jaas.map(|it| jaas_options(it).ok_or(JAAS_FORM));
        let jaas = jaas.transpose()?.unwrap_or_default();
        let options = Options { properties, jaas };
        let password = |scram| Password::parse(&options, scram).map(Login::Password);
        let name = options.first(&["sasl.mechanism", "sasl.mechanisms"]);
        match name.unwrap_or_default().to_ascii_uppercase().as_str() {
            "PLAIN" => password(None),
            "SCRAM-SHA-256" => password(Some(Mechanism::Sha256)),
            "SCRAM-SHA-512" => password(Some(Mechanism::Sha512)),
            "OAUTHBEARER" if !has_iam_handler(properties) => {
                OAuth::read(&options, directory).map(Login::OAuth)
            }
            // MSK's IAM listeners offer both mechanisms. A bearer token is valid in a whole
            // region, but an AWS_MSK_IAM signature only at one host, so the latter is always used.
            "AWS_MSK_IAM" | "OAUTHBEARER" => MskIam::parse(&options).map(Login::MskIam),
            "GSSAPI" => Err(format!(
                "sasl.mechanism: Kerberos is not supported; use a listener of the source with \
                 client certificates, {MECHANISMS}"
            )),
            _ => Err(format!("set sasl.mechanism to {MECHANISMS}")),
        }
    }

    /// Returns the SASL name.
    pub fn mechanism(&self) -> &'static str {
        match self {
            Login::Password(login) => login.scram.map_or("PLAIN", Mechanism::name),
            Login::OAuth(_) => "OAUTHBEARER",
            Login::MskIam(_) => "AWS_MSK_IAM",
        }
    }
}

fn has_iam_handler(properties: &Properties) -> bool {
    let handler = properties.get("sasl.login.callback.handler.class");
    handler.is_some_and(|it| it.ends_with(".IAMOAuthBearerLoginCallbackHandler"))
}

impl Password {
    fn parse(options: &Options, scram: Option<Mechanism>) -> Result<Password, String> {
        let Options { properties, jaas } = options;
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
        Ok(Password {
            scram,
            username: option("username")?,
            password: option("password")?,
        })
    }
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
