//! The keys of Amazon MSK's IAM login.

use super::login::Options;
use crate::sasl::AwsCredentials;

const KEY_ID: &str = "sasl.aws.access.key.id";
const SECRET_KEY: &str = "sasl.aws.secret.access.key";

/// A login that is signed with AWS credentials.
pub struct MskIam {
    /// By default, the region is taken from each broker's host name.
    pub region: Option<String>,
    /// Without keys, the identity of this process is used.
    pub keys: Option<AwsCredentials>,
    pub(crate) profile: Option<String>,
    /// The hosts outside MSK's domains that may see the identity of this process.
    trusted_hosts: Vec<String>,
}

impl MskIam {
    pub(super) fn parse(options: &Options) -> Result<MskIam, String> {
        let owned = |names: &[&str]| options.first(names).map(str::to_owned);
        // Ignoring the role would log in as another identity than the file names.
        if owned(&["awsRoleArn", "sasl.aws.role.arn"]).is_some() {
            return Err(
                "awsRoleArn and sasl.aws.role.arn are not supported; run the broker with \
                        that role, or allow its own role in the MSK cluster's policy"
                    .into(),
            );
        }
        // An empty key is usually a template's mistake. It must not select the process's identity.
        let is_named = |key| options.properties.exact(key).is_some();
        let keys = match (owned(&[KEY_ID]), owned(&[SECRET_KEY])) {
            (Some(access_key_id), Some(secret_access_key)) => Some(AwsCredentials {
                access_key_id,
                secret_access_key,
                session_token: owned(&["sasl.aws.security.token"]),
                expiry: None,
            }),
            _ if !is_named(KEY_ID) && !is_named(SECRET_KEY) => None,
            _ => return Err(format!("set both {KEY_ID} and {SECRET_KEY}, or neither")),
        };
        let region = owned(&["sasl.aws.region"]);
        if region.as_deref().is_some_and(|it| !is_region(it)) {
            return Err("set sasl.aws.region to a region such as eu-west-1".into());
        }
        let hosts = options.first(&["sasl.aws.trusted.hosts"]);
        let hosts = hosts.into_iter().flat_map(|it| it.split(','));
        Ok(MskIam {
            region,
            keys,
            profile: owned(&["awsProfileName"]),
            trusted_hosts: hosts.map(|it| it.trim().to_ascii_lowercase()).collect(),
        })
    }

    /// Returns the region for which a login at `host` is signed.
    ///
    /// Fails if the host may not see the login. The author of a `Mirror` resource chooses the
    /// bootstrap servers, and those advertise further hosts. So the identity of this process goes
    /// only to MSK, or to hosts that the file lists, which that resource cannot do.
    pub(crate) fn region_at(&self, host: &str) -> Result<String, String> {
        let host = host.to_ascii_lowercase();
        let msk_region = msk_region(&host);
        if self.keys.is_none() && msk_region.is_none() && !self.trusted_hosts.contains(&host) {
            return Err(format!(
                "{host} is not a host of Amazon MSK, so it does not get this process's AWS \
                 identity; give the source its own access key, or list the host in \
                 sasl.aws.trusted.hosts"
            ));
        }
        let region = self.region.as_deref().or(msk_region).map(str::to_owned);
        region.ok_or_else(|| format!("{host} names no AWS region; set sasl.aws.region"))
    }
}

/// Parses a name such as `b-1.shop.a1b2c3.c2.kafka.eu-west-1.amazonaws.com`.
fn msk_region(host: &str) -> Option<&str> {
    let host = host.strip_suffix(".cn").unwrap_or(host);
    let (rest, region) = host.strip_suffix(".amazonaws.com")?.rsplit_once('.')?;
    let is_msk = rest.ends_with(".kafka") || rest.ends_with(".kafka-serverless");
    (is_msk && is_region(region)).then_some(region)
}

/// A region is words and a number. That excludes `s3-eu-west-1`, below which customers choose names.
fn is_region(text: &str) -> bool {
    text.rsplit_once('-').is_some_and(|(words, number)| {
        let is_letter = |it: u8| it.is_ascii_lowercase() || it == b'-';
        words.contains('-') && words.bytes().all(is_letter) && number.parse::<u8>().is_ok()
    })
}
