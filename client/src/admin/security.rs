//! Admin operations on users, rules, quotas and token issuers.

use std::time::Duration;

use headwater_auth::{ITERATIONS, Mechanism, SALT_BYTES, Verifier};
use headwater_proto::v1;

use super::Admin;
use crate::error::Error;
use crate::types::{
    Action, CheckPermissionResponse, GetIdentityResponse, GetSecurityResponse, Principal,
    ResourceKind, ScramVerifier, SecurityChange, SecurityChangeKind, SetPassword,
};

impl Admin {
    /// Returns the principal that this client logs in as.
    pub async fn identity(&self) -> Result<GetIdentityResponse, Error> {
        let request = self.transport().unary_request(v1::GetIdentityRequest {});
        self.unwrap_response(
            self.transport()
                .security_service()
                .get_identity(request)
                .await,
        )
    }

    /// Returns a one-time link that logs a browser in to the connected broker's web console as this client.
    pub async fn console_link(&self) -> Result<v1::CreateConsoleLinkResponse, Error> {
        let request = self
            .transport()
            .unary_request(v1::CreateConsoleLinkRequest {});
        self.unwrap_response(
            self.transport()
                .security_service()
                .create_console_link(request)
                .await,
        )
    }

    /// Tells whether `principal`, or else this client, may perform an action on a resource.
    pub async fn check_permission(
        &self,
        principal: Option<&str>,
        action: Action,
        kind: ResourceKind,
        name: &str,
    ) -> Result<CheckPermissionResponse, Error> {
        let request = self.transport().unary_request(v1::CheckPermissionRequest {
            principal: principal.unwrap_or_default().to_owned(),
            action: action.into(),
            kind: kind.into(),
            name: name.to_owned(),
        });
        self.unwrap_response(
            self.transport()
                .security_service()
                .check_permission(request)
                .await,
        )
    }

    /// Returns the login switch, the issuers, and the clients that have not logged in.
    pub async fn security(&self) -> Result<GetSecurityResponse, Error> {
        let request = self.transport().unary_request(v1::GetSecurityRequest {});
        self.unwrap_response(
            self.transport()
                .security_service()
                .get_security(request)
                .await,
        )
    }

    /// Lists the principals that have a password, a rule or a quota, or only the one named.
    pub async fn list_principals(&self, name: Option<&str>) -> Result<Vec<Principal>, Error> {
        let (mut principals, mut page_token) = (Vec::new(), String::new());
        loop {
            let request = self.transport().unary_request(v1::ListPrincipalsRequest {
                name: name.unwrap_or_default().to_owned(),
                page_token: page_token.clone(),
            });
            let page = self.unwrap_response(
                self.transport()
                    .security_service()
                    .list_principals(request)
                    .await,
            )?;
            principals.extend(page.principals);
            if page.next_page_token <= page_token {
                return Ok(principals);
            }
            page_token = page.next_page_token;
        }
    }

    /// Applies changes, all or none. Returns whether anything changed.
    pub async fn change_security(&self, changes: Vec<SecurityChange>) -> Result<bool, Error> {
        let owner = String::new();
        let request = self
            .transport()
            .unary_request(v1::ChangeSecurityRequest { changes, owner });
        let response = self
            .transport()
            .security_service()
            .change_security(request)
            .await;
        Ok(self.unwrap_response(response)?.changed)
    }

    /// Returns the change that creates a user or replaces its password. The password itself is not
    /// in it. The previous one stays valid for `keep_previous`.
    pub async fn password_change(
        &self,
        user: &str,
        password: &str,
        keep_previous: Duration,
    ) -> Result<SecurityChange, Error> {
        let existing = if keep_previous.is_zero() {
            Vec::new()
        } else {
            self.list_principals(Some(user)).await?
        };
        let verifier = |mechanism: Mechanism| {
            let mut existing = existing.iter().flat_map(|it| &it.verifiers);
            let (salt, iterations) = match existing.find(|it| it.mechanism == mechanism as i32) {
                Some(it) => (
                    it.salt.to_vec(),
                    (it.iterations as u32).min(*ITERATIONS.end()),
                ),
                None => (
                    rand::random::<[u8; SALT_BYTES]>().to_vec(),
                    *ITERATIONS.start(),
                ),
            };
            let derived = Verifier::derive(mechanism, password.as_bytes(), &salt, iterations);
            ScramVerifier {
                mechanism: mechanism as i32,
                iterations: iterations as i32,
                salt: salt.into(),
                stored_key: derived.stored_key.into(),
                server_key: derived.server_key.into(),
            }
        };
        Ok(SecurityChange {
            principal: user.to_owned(),
            change: Some(SecurityChangeKind::SetPassword(SetPassword {
                verifiers: Mechanism::ALL.map(verifier).into(),
                keep_previous_ms: i64::try_from(keep_previous.as_millis()).unwrap_or(i64::MAX),
            })),
        })
    }
}
