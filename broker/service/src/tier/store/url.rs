//! Parses `tier.url`, which selects the store and the location within it.

use std::path::PathBuf;

use anyhow::{anyhow, bail, ensure};
use headwater_settings::expand_home;
use url::{Position, Url, form_urlencoded};

const FORMS: &str = "fs: (the tier directory inside the data directory), fs:///PATH, memory:, \
     s3://BUCKET/PREFIX?region=R&endpoint=URL, gcs://BUCKET/PREFIX?endpoint=URL, \
     azblob://CONTAINER/PREFIX?account=NAME&endpoint=URL";

/// Same limit as the `prefix` field of a `Cluster`.
const PREFIX_BYTES_MAX: usize = 256;

const ARCHIVE_CLASSES: [&str; 2] = ["GLACIER", "DEEP_ARCHIVE"];

/// The location of an object store.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum StoreUrl {
    /// A directory; `None` is the default one inside the data directory.
    Fs { dir: Option<PathBuf> },
    /// This process's memory, for tests.
    Memory,
    /// Amazon S3 or a compatible store.
    S3 {
        bucket: String,
        prefix: String,
        region: Option<String>,
        endpoint: Option<String>,
        options: S3Options,
    },
    /// Google Cloud Storage.
    Gcs {
        bucket: String,
        prefix: String,
        endpoint: Option<String>,
    },
    /// Azure Blob Storage.
    Azblob {
        container: String,
        prefix: String,
        endpoint: Option<String>,
        account: Option<String>,
    },
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct S3Options {
    pub(super) kms_key: Option<String>,
    pub(super) storage_class: Option<String>,
    /// Whether the bucket is part of the host name instead of the path.
    pub(super) is_virtual_hosted: bool,
}

impl StoreUrl {
    /// Parses the setting. Errors contain the setting's name, the redacted value and the allowed
    /// forms.
    pub(super) fn parse(url: &str) -> anyhow::Result<StoreUrl> {
        let redacted_url = redacted(url);
        let Some((scheme, rest)) = url.split_once(':') else {
            bail!("tier.url: {redacted_url} names no kind of store; write one of {FORMS}");
        };
        match (scheme, rest) {
            ("fs", "") => Ok(StoreUrl::Fs { dir: None }),
            ("memory", "") => Ok(StoreUrl::Memory),
            // The path is literal. A URL parser would resolve `..` and decode `%20`, and so name another directory.
            ("fs", path) => {
                let path = match path.strip_prefix("//") {
                    Some(path) => path,
                    None if path.starts_with('~') => path,
                    None => "",
                };
                let dir = expand_home(path)
                    .map_err(|reason| anyhow!("tier.url: {redacted_url} {reason}"))?;
                ensure!(
                    dir.is_absolute() && !path.contains(['?', '#']),
                    "tier.url: {redacted_url} is not an absolute path; write fs:///PATH, or fs: for \
                     the tier directory inside the data directory"
                );
                Ok(StoreUrl::Fs { dir: Some(dir) })
            }
            ("s3" | "gcs" | "azblob", _) => {
                UrlParts::parse(&redacted_url, scheme, url)?.into_url(scheme)
            }
            ("memory", _) => {
                bail!("tier.url: {redacted_url} has text after memory:; write memory:")
            }
            _ => bail!("tier.url: {redacted_url} has an unknown scheme; write one of {FORMS}"),
        }
    }
}

/// The components of a cloud store URL.
#[derive(Default)]
struct UrlParts {
    bucket: String,
    prefix: String,
    region: Option<String>,
    endpoint: Option<String>,
    account: Option<String>,
    kms_key: Option<String>,
    storage_class: Option<String>,
    addressing: Option<String>,
}

impl UrlParts {
    fn parse(redacted_url: &str, scheme: &str, text: &str) -> anyhow::Result<UrlParts> {
        // Check the raw text, because the URL parser does not recognize a secret key that contains
        // a slash as a password.
        let location = text.split_once('?').map_or(text, |(location, _)| location);
        ensure!(
            !location.contains('@') && location.matches(':').count() == 1,
            "tier.url: {redacted_url} contains a user, a password or a port; put credentials in files \
             in tier.credentials_dir, and a server in ?endpoint="
        );
        let url = Url::parse(text).ok();
        let bucket = url
            .as_ref()
            .and_then(Url::host_str)
            .filter(|bucket| !bucket.is_empty() && bucket.bytes().all(is_name_char));
        let (Some(url), Some(bucket)) = (&url, bucket) else {
            bail!(
                "tier.url: {redacted_url} names no bucket of letters, digits, '-', '_' and '.'; write {scheme}://BUCKET/PREFIX"
            );
        };
        let prefix = url.path().trim_matches('/');
        // The parser resolves `..` and drops tabs, which would silently select another prefix.
        let is_verbatim = &url[..Position::AfterPath] == location;
        let is_name = |name: &str| !name.is_empty() && name.bytes().all(is_name_char);
        ensure!(
            is_verbatim
                && prefix.len() <= PREFIX_BYTES_MAX
                && (prefix.is_empty() || prefix.split('/').all(is_name)),
            "tier.url: the prefix of {redacted_url} must be at most {PREFIX_BYTES_MAX} letters, \
             digits, '-', '_' and '.', in segments separated by '/'"
        );
        ensure!(
            url.fragment().is_none(),
            "tier.url: {redacted_url} has a fragment; remove '#' and the text after it"
        );
        let mut parts = UrlParts {
            bucket: bucket.to_owned(),
            prefix: prefix.to_owned(),
            ..UrlParts::default()
        };
        for (name, value) in query_pairs(url.query().unwrap_or_default()) {
            parts.set_parameter(redacted_url, scheme, &name, value)?;
        }
        Ok(parts)
    }

    fn set_parameter(
        &mut self,
        redacted_url: &str,
        scheme: &str,
        name: &str,
        value: String,
    ) -> anyhow::Result<()> {
        let allowed = parameters(scheme);
        ensure!(
            allowed.contains(&name),
            "tier.url: {redacted_url} has a parameter that {scheme} does not take; it takes {}; credentials go into files in \
             tier.credentials_dir",
            allowed.join(", ")
        );
        ensure!(
            !value.is_empty() && value.bytes().all(|byte| byte.is_ascii_graphic()),
            "tier.url: {name} of {redacted_url} has no valid value; write {name}=..."
        );
        if name == "endpoint" {
            let location = ["http://", "https://"]
                .iter()
                .find_map(|scheme| value.strip_prefix(scheme));
            ensure!(
                location.is_some_and(
                    |location| !location.is_empty() && !location.contains(['@', '?', '#'])
                ),
                "tier.url: endpoint of {redacted_url} is not an address; write http://HOST:PORT or https://HOST:PORT, without \
                 user and password"
            );
        } else if name == "kms_key" {
            ensure!(
                value
                    .bytes()
                    .all(|byte| is_name_char(byte) || b":/".contains(&byte)),
                "tier.url: kms_key of {redacted_url} is not the id, ARN or alias of a key"
            );
        } else {
            ensure!(
                value.bytes().all(is_name_char),
                "tier.url: {name} of {redacted_url} may only contain letters, digits, '-', '_' and '.'"
            );
        }
        let field = match name {
            "region" => &mut self.region,
            "endpoint" => &mut self.endpoint,
            "kms_key" => &mut self.kms_key,
            "storage_class" => &mut self.storage_class,
            "addressing" => &mut self.addressing,
            _ => &mut self.account,
        };
        ensure!(
            field.replace(value).is_none(),
            "tier.url: {name} is given twice in {redacted_url}"
        );
        Ok(())
    }

    fn s3_options(&self) -> anyhow::Result<S3Options> {
        let is_virtual_hosted = match self.addressing.as_deref() {
            None | Some("path") => false,
            Some("virtual") => true,
            Some(other) => bail!("tier.url: addressing={other} is unknown; write path or virtual"),
        };
        let endpoint = self.endpoint.as_deref().and_then(|it| Url::parse(it).ok());
        ensure!(
            !is_virtual_hosted
                || (!self.bucket.contains('.') && endpoint.is_none_or(|it| it.domain().is_some())),
            "tier.url: addressing=virtual needs a bucket without '.', and an endpoint with a host name; use addressing=path"
        );
        if let Some(class) = &self.storage_class {
            ensure!(
                !ARCHIVE_CLASSES
                    .iter()
                    .any(|it| it.eq_ignore_ascii_case(class)),
                "tier.url: objects of storage_class={class} cannot be read without a restore; use GLACIER_IR if the retention exceeds 90 days, or STANDARD_IA if it exceeds 30"
            );
        }
        Ok(S3Options {
            kms_key: self.kms_key.clone(),
            storage_class: self.storage_class.clone(),
            is_virtual_hosted,
        })
    }

    fn into_url(self, scheme: &str) -> anyhow::Result<StoreUrl> {
        let options = self.s3_options()?;
        let UrlParts {
            bucket,
            prefix,
            region,
            endpoint,
            account,
            ..
        } = self;
        Ok(match scheme {
            "s3" => StoreUrl::S3 {
                bucket,
                prefix,
                region,
                endpoint,
                options,
            },
            "gcs" => StoreUrl::Gcs {
                bucket,
                prefix,
                endpoint,
            },
            _ => StoreUrl::Azblob {
                container: bucket,
                prefix,
                endpoint,
                account,
            },
        })
    }
}

fn parameters(scheme: &str) -> &'static [&'static str] {
    match scheme {
        "s3" => &[
            "region",
            "endpoint",
            "kms_key",
            "storage_class",
            "addressing",
        ],
        "gcs" => &["endpoint"],
        "azblob" => &["account", "endpoint"],
        _ => &[],
    }
}

fn is_name_char(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'_' | b'.')
}

/// Percent-decodes names and values. Unlike in an HTML form, `+` is not a space.
fn query_pairs(query: &str) -> Vec<(String, String)> {
    form_urlencoded::parse(query.replace('+', "%2B").as_bytes())
        .into_owned()
        .collect()
}

/// Returns the URL for display. Masks the user, the password and the values of unknown parameters,
/// which could be credentials.
pub fn redacted(url: &str) -> String {
    let (scheme, rest) = url.split_once(':').unwrap_or((url, ""));
    let (location, query) = match rest.split_once('?') {
        Some((location, query)) => (location, Some(query)),
        None => (rest, None),
    };
    // A password may contain `?`.
    if location.contains(':')
        && !location.contains('@')
        && let Some((_, host)) = query.and_then(|query| query.rsplit_once('@'))
    {
        return redacted(&format!("{scheme}://***@{host}"));
    }
    let mut result = format!("{scheme}:{}", mask_userinfo(location));
    if !url.contains(':') {
        result = scheme.to_owned();
    }
    for (at, pair) in query.iter().flat_map(|query| query.split('&')).enumerate() {
        let (name, value) = pair.split_once('=').unwrap_or((pair, ""));
        let value = match name {
            "endpoint" => {
                let (_, value) = query_pairs(pair).pop().unwrap_or_default();
                let value = value.split(['?', '#']).next().unwrap_or_default();
                mask_userinfo(value)
            }
            "region" | "account" | "kms_key" | "storage_class" | "addressing" => value.to_owned(),
            _ => "***".to_owned(),
        };
        let separator = if at == 0 { '?' } else { '&' };
        result.push_str(&format!("{separator}{name}={value}"));
    }
    result
}

/// Masks everything before the last `@` in `//user:password@host/path`.
fn mask_userinfo(location: &str) -> String {
    match location.rsplit_once('@') {
        None => location.to_owned(),
        Some((before, after)) => {
            let (scheme, _) = before.split_once("//").unwrap_or(("", before));
            format!("{scheme}//***@{after}")
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn assert_rejected(url: &str, part: &str) {
        let error = StoreUrl::parse(url).unwrap_err().to_string();
        assert!(error.starts_with("tier.url: "), "{error}");
        assert!(error.contains(part), "{url}: {error}");
        assert!(!error.contains("hunter2"), "{error}");
    }

    #[test]
    fn each_form_is_parsed() {
        let parse = |url| StoreUrl::parse(url).unwrap();
        assert_eq!(parse("fs:"), StoreUrl::Fs { dir: None });
        let dir = Some(PathBuf::from("/mnt/tier"));
        assert_eq!(parse("fs:///mnt/tier"), StoreUrl::Fs { dir });
        assert_eq!(parse("memory:"), StoreUrl::Memory);
        assert_eq!(
            parse("s3://bucket/a/b/?region=eu-west-1&endpoint=http://127.0.0.1:9000"),
            StoreUrl::S3 {
                bucket: "bucket".into(),
                prefix: "a/b".into(),
                region: Some("eu-west-1".into()),
                endpoint: Some("http://127.0.0.1:9000".into()),
                options: S3Options::default(),
            }
        );
        assert_eq!(
            parse("s3://bucket"),
            StoreUrl::S3 {
                bucket: "bucket".into(),
                prefix: String::new(),
                region: None,
                endpoint: None,
                options: S3Options::default(),
            }
        );
        assert_eq!(
            parse("gcs://bucket/p?endpoint=https%3A%2F%2Fstorage.example"),
            StoreUrl::Gcs {
                bucket: "bucket".into(),
                prefix: "p".into(),
                endpoint: Some("https://storage.example".into()),
            }
        );
        assert_eq!(
            parse("azblob://container/p?account=me"),
            StoreUrl::Azblob {
                container: "container".into(),
                prefix: "p".into(),
                endpoint: None,
                account: Some("me".into()),
            }
        );
    }

    /// A changed bucket, prefix or directory would orphan an existing tier.
    #[test]
    fn urls_of_earlier_releases_parse_unchanged() {
        for (url, bucket, prefix) in [
            ("s3://My_Bucket/Logs", "My_Bucket", "Logs"),
            ("s3://0x7f.1/a", "0x7f.1", "a"),
            ("s3://010", "010", ""),
            ("s3://xn--a./.../..a/a..", "xn--a.", ".../..a/a.."),
            ("s3://../a", "..", "a"),
            ("s3://b///a/b//?", "b", "a/b"),
            ("s3://b?&&", "b", ""),
        ] {
            let expected = StoreUrl::S3 {
                bucket: bucket.into(),
                prefix: prefix.into(),
                region: None,
                endpoint: None,
                options: S3Options::default(),
            };
            assert_eq!(StoreUrl::parse(url).unwrap(), expected);
        }
        for (encoded, endpoint) in [
            ("http://Host:80", "http://Host:80"),
            ("https://h/a+b/../c=d", "https://h/a+b/../c=d"),
            ("http://[::1]:9000/", "http://[::1]:9000/"),
            ("http://h/'a'\"<b>\\", "http://h/'a'\"<b>\\"),
            ("http://h/a%2520b%26", "http://h/a%20b&"),
        ] {
            let expected = StoreUrl::Gcs {
                bucket: "b".into(),
                prefix: String::new(),
                endpoint: Some(endpoint.into()),
            };
            let url = format!("gcs://b?endpoint={encoded}");
            assert_eq!(StoreUrl::parse(&url).unwrap(), expected);
        }
        for path in ["/my tier", "/a%20b", "/link/../b", "/C:/a@b", "/größe "] {
            let dir = Some(PathBuf::from(path));
            let url = format!("fs://{path}");
            assert_eq!(StoreUrl::parse(&url).unwrap(), StoreUrl::Fs { dir });
        }
    }

    #[test]
    fn an_invalid_url_is_rejected_with_the_valid_forms() {
        assert_rejected("", "names no kind of store");
        assert_rejected("/var/tier", "names no kind of store");
        assert_rejected("ftp://host/x", "s3://BUCKET/PREFIX");
        assert_rejected("s3:bucket", "names no bucket");
        assert_rejected("s3://", "names no bucket");
        assert_rejected("s3:///prefix", "names no bucket");
        assert_rejected("fs:relative", "fs:///PATH");
        assert_rejected("fs://relative", "fs:///PATH");
        assert_rejected("memory:x", "write memory:");
        assert_rejected("s3://b/a//b", "prefix");
        assert_rejected("s3://b/../b", "prefix");
        for prefix in [
            "a/./b",
            "a/%2e%2e/b",
            "a/..",
            "a\tb",
            "a b",
            "a%41",
            "a#b",
            "a\n",
        ] {
            assert_rejected(&format!("s3://b/{prefix}"), "prefix");
        }
        assert_rejected("S3://b", "unknown scheme");
        let longest = format!("s3://b/{}", "p".repeat(PREFIX_BYTES_MAX));
        StoreUrl::parse(&longest).unwrap();
        assert_rejected(&format!("{longest}p"), "at most 256 letters");
        assert_rejected("s3://b/?region=", "region=...");
        assert_rejected("s3://b/?region=%ff", "region=...");
        assert_rejected("s3://b/?region=%zz", "may only contain letters");
        assert_rejected("s3://b/?region=a#b", "fragment");
        assert_rejected("s3://b/?region=a&region=b", "given twice");
        assert_rejected("s3://b/?endpoint=host:9000", "write http://HOST:PORT");
        assert_rejected("s3://b?storage_class=GLACIER", "use GLACIER_IR");
        assert_rejected("s3://b?kms_key=a%22b", "ARN");
        assert_rejected("s3://b?addressing=host", "path or virtual");
        assert_rejected("s3://a.b?addressing=virtual", "use addressing=path");
        assert_rejected(
            "s3://b?addressing=virtual&endpoint=http://127.0.0.1",
            "host name",
        );
        assert_rejected("gcs://b/?region=x", "it takes endpoint");
        assert_rejected("azblob://b/?region=x", "it takes account, endpoint");
    }

    #[test]
    fn credentials_are_rejected_and_never_echoed() {
        assert_rejected("s3://user:hunter2@bucket/p", "tier.credentials_dir");
        for password in [
            "a/hunter2",
            "hunter2/a",
            "hunter2#a",
            "hunter2?a",
            "a?hunter2",
        ] {
            assert_rejected(&format!("s3://user:{password}@b"), "tier.credentials_dir");
        }
        assert_rejected("s3://b?access_key_id=hunter2", "tier.credentials_dir");
        assert_rejected(
            "s3://b?endpoint=http://user:hunter2@host",
            "without user and password",
        );
        assert_rejected(
            "s3://b?endpoint=http://host/?sig=hunter2",
            "without user and password",
        );
        assert_rejected("s4://b?secret=hunter2", "unknown scheme");
    }

    #[test]
    fn a_redacted_url_keeps_the_location_and_no_secret() {
        let same = "s3://bucket/p?region=r&endpoint=http://127.0.0.1:9000";
        assert_eq!(redacted(same), same);
        for same in ["fs:", "fs:///mnt/tier", "memory:", "nonsense", ""] {
            assert_eq!(redacted(same), same);
        }
        assert_eq!(
            redacted("s3://me:hunter2@b/p?sas=hunter2&endpoint=https://u:hunter2@h"),
            "s3://***@b/p?sas=***&endpoint=https://***@h"
        );
    }
}
