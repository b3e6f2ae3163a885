//! `SecurityService`.

mod convert;
mod options;

use std::collections::BTreeSet;

use headwater_boxed::boxed;
use headwater_broker_service::peer::fan_out::report_timeout;
use headwater_broker_service::runtime::auth::{Action, Principal, Resource};
use headwater_broker_service::runtime::error::BrokerError;
use headwater_broker_service::runtime::limits::PRINCIPAL_PAGE_ENTRIES;
use headwater_core::security::Owner;
use headwater_proto::v1;
use headwater_proto::v1::security_service_server::SecurityService;
use tonic::{Request, Response, Status};

use super::Service;

#[boxed]
impl SecurityService for Service {
    async fn get_identity(
        &self,
        request: Request<v1::GetIdentityRequest>,
    ) -> Result<Response<v1::GetIdentityResponse>, Status> {
        let identity = self.principal(&request).identity();
        Ok(Response::new(v1::GetIdentityResponse {
            principal: identity.name.to_string(),
            groups: identity.groups.iter().map(ToString::to_string).collect(),
            expire_time_ms: identity.expire_time_ms,
            login_required: self.broker.image().security().is_login_required(),
        }))
    }

    async fn create_console_link(
        &self,
        request: Request<v1::CreateConsoleLinkRequest>,
    ) -> Result<Response<v1::CreateConsoleLinkResponse>, Status> {
        let link = self.broker.create_console_link(&self.principal(&request))?;
        Ok(Response::new(v1::CreateConsoleLinkResponse {
            address: link.address.to_string(),
            path: link
                .code
                .map_or_else(|| "/".to_owned(), |code| format!("/login?code={code}")),
            tls: link.has_tls,
        }))
    }

    async fn check_permission(
        &self,
        request: Request<v1::CheckPermissionRequest>,
    ) -> Result<Response<v1::CheckPermissionResponse>, Status> {
        let principal = self.principal(&request);
        Ok(Response::new(
            self.broker
                .reports()
                .explain(&principal, &request.into_inner())?,
        ))
    }

    async fn get_security(
        &self,
        request: Request<v1::GetSecurityRequest>,
    ) -> Result<Response<v1::GetSecurityResponse>, Status> {
        let principal = self.principal(&request);
        let timeout = report_timeout(&request);
        let reports = self.broker.reports();
        let (anonymous_clients, unanswered) =
            reports.anonymous_clients(&principal, timeout).await?;
        let image = self.broker.image();
        let security = image.security();
        let owners = security.accounts().flat_map(|(_, it)| it.owners());
        let owners = owners.chain(security.issuers().map(|it| &it.owner));
        let resources: BTreeSet<&Owner> = owners
            .filter(|it| matches!(it, Owner::Resource(_)))
            .collect();
        Ok(Response::new(v1::GetSecurityResponse {
            login_required: security.is_login_required(),
            issuers: security.issuers().map(convert::issuer_to_wire).collect(),
            anonymous_clients,
            unanswered,
            owners: resources.iter().map(|it| it.as_str().to_owned()).collect(),
        }))
    }

    async fn list_principals(
        &self,
        request: Request<v1::ListPrincipalsRequest>,
    ) -> Result<Response<v1::ListPrincipalsResponse>, Status> {
        let principal = self.principal(&request);
        let is_own = request.get_ref().name == principal.identity().name.as_str();
        if !is_own {
            self.authorize_cluster(&request)?;
        }
        let shows_quotas = is_own
            || self
                .broker
                .allows(&principal, Action::DescribeConfigs, Resource::Cluster);
        let v1::ListPrincipalsRequest { name, page_token } = request.into_inner();
        let image = self.broker.image();
        let accounts = image.security().accounts();
        let mut response = v1::ListPrincipalsResponse::default();
        let mut entries = 0;
        for (found, account) in accounts.filter(|(it, _)| it.as_str() >= &*page_token) {
            if entries >= PRINCIPAL_PAGE_ENTRIES {
                response.next_page_token = found.to_string();
                break;
            }
            if name.is_empty() || found.as_str() == name {
                entries += 1 + account.rules.len();
                response
                    .principals
                    .push(convert::account_to_wire(found, account, shows_quotas));
            }
        }
        Ok(Response::new(response))
    }

    async fn change_security(
        &self,
        request: Request<v1::ChangeSecurityRequest>,
    ) -> Result<Response<v1::ChangeSecurityResponse>, Status> {
        let principal = self.principal(&request);
        let changed = self
            .apply_changes(&principal, request.into_inner(), Default::default())
            .await?;
        Ok(Response::new(v1::ChangeSecurityResponse { changed }))
    }

    async fn get_security_options(
        &self,
        request: Request<v1::GetSecurityOptionsRequest>,
    ) -> Result<Response<v1::GetSecurityOptionsResponse>, Status> {
        self.authorize_cluster(&request)?;
        let shows_quotas = self.broker.allows(
            &self.principal(&request),
            Action::DescribeConfigs,
            Resource::Cluster,
        );
        let options = Some(options::to_wire(
            self.broker.image().security(),
            shows_quotas,
        ));
        Ok(Response::new(v1::GetSecurityOptionsResponse { options }))
    }

    async fn change_security_options(
        &self,
        request: Request<v1::ChangeSecurityOptionsRequest>,
    ) -> Result<Response<v1::ChangeSecurityOptionsResponse>, Status> {
        let principal = self.principal(&request);
        let request = request.into_inner();
        let changes = request.changes.unwrap_or_default();
        let options = request.options.unwrap_or_default();
        let changed = self.apply_changes(&principal, changes, options).await?;
        Ok(Response::new(v1::ChangeSecurityOptionsResponse { changed }))
    }
}

impl Service {
    async fn apply_changes(
        &self,
        principal: &Principal,
        request: v1::ChangeSecurityRequest,
        options: v1::SecurityOptions,
    ) -> Result<bool, BrokerError> {
        let mut changes = convert::changes(request.changes)?;
        options::add_to(&mut changes, options)?;
        match &*request.owner {
            "" => self.broker.change_security(principal, changes).await,
            owner => {
                self.broker
                    .declare_security(principal, owner, changes)
                    .await
            }
        }
    }
}
