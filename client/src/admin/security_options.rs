//! Admin operations on the claim mappings of issuers, and on storage quotas.

use std::collections::BTreeMap;

use headwater_proto::v1;

use super::Admin;
use crate::error::Error;
use crate::types::SecurityChange;

/// The security settings that need version 0.2.0 on every broker.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct SecurityOptions {
    /// The claim mapping of each token issuer, by the issuer's name.
    pub claim_mappings: BTreeMap<String, ClaimMapping>,
    /// The bytes that each namespace's logs may take on a broker's disk. `None` removes the quota.
    pub storage_quotas: BTreeMap<String, Option<i64>>,
}

/// Tells the broker how to read an issuer's tokens. A mapping is needed only if the tokens differ
/// from the usual form, in which `sub` names the principal and `aud` holds the one expected
/// audience.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct ClaimMapping {
    /// Audiences that are accepted in addition to the issuer's `audience`.
    pub extra_audiences: Vec<String>,
    /// The claim that holds the audience. Empty means `aud`.
    pub audience_claim: String,
    /// The claim that names the principal. Empty means `sub`.
    pub name_claim: String,
}

impl Admin {
    /// Returns the claim mappings and the storage quotas. An older broker has none.
    pub async fn security_options(&self) -> Result<SecurityOptions, Error> {
        let request = self
            .transport()
            .unary_request(v1::GetSecurityOptionsRequest {});
        let options = match self
            .transport()
            .security_service()
            .get_security_options(request)
            .await
        {
            Err(status) if status.code() == tonic::Code::Unimplemented => None,
            response => self.unwrap_response(response)?.options,
        };
        let options = options.unwrap_or_default();
        let mappings = options.claim_mappings.into_iter().map(|it| {
            let mapping = ClaimMapping {
                extra_audiences: it.extra_audiences,
                audience_claim: it.audience_claim,
                name_claim: it.name_claim,
            };
            (it.issuer, mapping)
        });
        let quotas = options
            .storage_quotas
            .into_iter()
            .map(|it| (it.namespace, it.limit_bytes));
        Ok(SecurityOptions {
            claim_mappings: mappings.collect(),
            storage_quotas: quotas.collect(),
        })
    }

    /// Like [`Admin::change_security`], but also changes the given options. If the options have a
    /// claim mapping for an issuer, `changes` must set that issuer too.
    pub async fn change_security_options(
        &self,
        changes: Vec<SecurityChange>,
        options: SecurityOptions,
    ) -> Result<(), Error> {
        if options == SecurityOptions::default() {
            return self.change_security(changes).await.map(drop);
        }
        let mappings = options
            .claim_mappings
            .into_iter()
            .map(|(issuer, it)| v1::ClaimMapping {
                issuer,
                extra_audiences: it.extra_audiences,
                audience_claim: it.audience_claim,
                name_claim: it.name_claim,
            });
        let quotas = options
            .storage_quotas
            .into_iter()
            .map(|(namespace, limit_bytes)| v1::StorageQuota {
                namespace,
                limit_bytes,
            });
        let request = self
            .transport()
            .unary_request(v1::ChangeSecurityOptionsRequest {
                changes: Some(v1::ChangeSecurityRequest {
                    changes,
                    owner: String::new(),
                }),
                options: Some(v1::SecurityOptions {
                    claim_mappings: mappings.collect(),
                    storage_quotas: quotas.collect(),
                }),
            });
        let response = self
            .transport()
            .security_service()
            .change_security_options(request)
            .await;
        self.unwrap_response(response).map(drop)
    }
}
