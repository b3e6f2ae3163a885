//! Warnings about the settings of a bucket that can cost more than they save.

/// The storage classes of S3, Google and Azure that bill an object for a minimum number of days.
const MINIMUM_DAYS: [(&str, u32); 8] = [
    ("STANDARD_IA", 30),
    ("ONEZONE_IA", 30),
    ("GLACIER_IR", 90),
    ("NEARLINE", 30),
    ("COLDLINE", 90),
    ("ARCHIVE", 365),
    ("Cool", 30),
    ("Cold", 90),
];

const SEPARATE_BUCKET: &str =
    "For replication through the bucket, set tier.transfer_url to a bucket without it.";

/// The settings of a bucket that raise its bill.
#[derive(Debug, Default)]
pub(in super::super) struct Billing {
    pub(in super::super) has_versioning: bool,
    pub(in super::super) has_suspended_versioning: bool,
    pub(in super::super) has_soft_deletion: bool,
    /// Whether S3 encrypts new objects with KMS, and calls it for every request.
    pub(in super::super) lacks_bucket_key: bool,
    /// The class of new segments.
    pub(in super::super) storage_class: Option<String>,
}

impl Billing {
    pub(super) fn warnings(&self) -> Vec<String> {
        let mut warnings = Vec::new();
        if self.has_versioning {
            warnings.push(format!(
                "The bucket has versioning, so deleted objects are billed until a lifecycle rule \
                 expires them. {SEPARATE_BUCKET}"
            ));
        }
        if self.has_suspended_versioning {
            warnings.push(
                "The bucket's versioning is suspended. New objects are deleted at once, but each \
                 leaves a delete marker, which slows listings until a lifecycle rule expires it."
                    .to_owned(),
            );
        }
        if self.has_soft_deletion {
            warnings.push(format!(
                "The bucket has soft deletion, so deleted objects are billed for its retention \
                 period. No lifecycle rule shortens that. {SEPARATE_BUCKET}"
            ));
        }
        let class = self.storage_class.as_deref().unwrap_or_default();
        let mut classes = MINIMUM_DAYS.iter();
        if let Some((_, days)) = classes.find(|(name, _)| name.eq_ignore_ascii_case(class)) {
            warnings.push(format!(
                "The storage class {class} bills each object for at least {days} days, and each \
                 read. Use the standard class for a shorter retention, such as the default of 7 \
                 days, and for compacted topics."
            ));
        }
        if self.lacks_bucket_key {
            warnings.push(
                "Objects are encrypted with KMS but without a Bucket Key, so each request also \
                 pays for a call to KMS. Enable the Bucket Key in the bucket's default encryption."
                    .to_owned(),
            );
        }
        warnings
    }
}
