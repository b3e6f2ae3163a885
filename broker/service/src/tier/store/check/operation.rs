//! The operations that a broker needs, and each cloud's permission for them.

use super::super::url::StoreUrl;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Operation {
    List,
    Write,
    Read,
    Stat,
    ReadMissing,
    ConditionalWrite,
    Delete,
    MultipartUpload,
    AbortUpload,
    ParallelUploads,
    ParallelReads,
}

impl Operation {
    /// All operations, in the order in which a check runs them. The first also opens the connection
    /// and fetches credentials.
    pub(super) const ALL: [Operation; 11] = [
        Self::List,
        Self::Write,
        Self::Read,
        Self::Stat,
        Self::ReadMissing,
        Self::ConditionalWrite,
        Self::Delete,
        Self::MultipartUpload,
        Self::AbortUpload,
        Self::ParallelUploads,
        Self::ParallelReads,
    ];

    pub(super) fn name(self) -> &'static str {
        match self {
            Self::List => "connect and list",
            Self::Write => "write",
            Self::Read => "read",
            Self::Stat => "read metadata",
            Self::ReadMissing => "read a missing object",
            Self::ConditionalWrite => "conditional write",
            Self::Delete => "delete",
            Self::MultipartUpload => "multipart upload",
            Self::AbortUpload => "abort an upload",
            Self::ParallelUploads => "parallel uploads",
            Self::ParallelReads => "parallel reads",
        }
    }

    /// Returns the operations that must have succeeded before this one is tried. For example, large
    /// objects are written only if deletion works.
    pub(super) fn prerequisites(self) -> &'static [Operation] {
        match self {
            Self::List | Self::Write | Self::ReadMissing | Self::Delete => &[],
            Self::Read | Self::Stat | Self::ConditionalWrite | Self::MultipartUpload => {
                &[Self::Write]
            }
            Self::AbortUpload => &[Self::MultipartUpload],
            Self::ParallelUploads => &[Self::MultipartUpload, Self::Delete],
            Self::ParallelReads => &[Self::ParallelUploads, Self::Read],
        }
    }

    pub(super) fn permission(self, url: &StoreUrl) -> Option<String> {
        let (s3, kms, google, azure) = match self {
            Self::List => ("ListBucket", "", "objects.list", "read"),
            Self::Write | Self::ConditionalWrite => (
                "PutObject",
                ", kms:GenerateDataKey",
                "objects.create",
                "write",
            ),
            Self::Read | Self::ParallelReads => {
                ("GetObject", ", kms:Decrypt", "objects.get", "read")
            }
            Self::Stat => ("GetObject", "", "objects.get", "read"),
            Self::ReadMissing => ("GetObject, s3:ListBucket", "", "objects.get", "read"),
            Self::Delete => ("DeleteObject", "", "objects.delete", "delete"),
            Self::MultipartUpload | Self::ParallelUploads => (
                "PutObject",
                ", kms:Decrypt",
                "multipartUploads.create",
                "write",
            ),
            Self::AbortUpload => (
                "AbortMultipartUpload",
                "",
                "multipartUploads.abort",
                "write",
            ),
        };
        Some(match url {
            StoreUrl::S3 { options, .. } if options.kms_key.is_some() => format!("s3:{s3}{kms}"),
            StoreUrl::S3 { .. } => format!("s3:{s3}"),
            StoreUrl::Gcs { .. } => format!("storage.{google}"),
            StoreUrl::Azblob { .. } => {
                format!("Microsoft.Storage/storageAccounts/blobServices/containers/blobs/{azure}")
            }
            StoreUrl::Fs { .. } | StoreUrl::Memory => return None,
        })
    }
}
