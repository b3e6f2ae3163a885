//! Stub for the `clouds` module in builds without that feature.

use std::sync::{Arc, OnceLock};

use opendal::Operator;

use super::check::Billing;
use super::credentials::Credentials;
use super::url::StoreUrl;

pub(super) fn operator(_: &StoreUrl, _: Option<&Credentials>) -> anyhow::Result<Operator> {
    anyhow::bail!(
        "this build has no cloud object stores: use a directory (fs:), or a full build (cargo \
         install --path cli, or --path broker)"
    )
}

pub(super) fn observe_checksum(operator: &Operator, _: Arc<OnceLock<u32>>) -> Operator {
    operator.clone()
}

pub(super) async fn read_billing(
    _: &StoreUrl,
    _: Option<&Credentials>,
    _: &str,
) -> anyhow::Result<Billing> {
    std::future::ready(Ok(Billing::default())).await
}

pub(super) fn proxy(_: &StoreUrl) -> Option<String> {
    None
}
