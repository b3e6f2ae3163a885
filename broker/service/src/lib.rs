//! A broker without its client protocols: the async shell around `headwater-core`, `headwater-log`
//! and `headwater-tier`, which make the decisions.
//!
//! Each top-level module is a layer, and imports only those after it in this list: [`facade`],
//! [`group`], [`peer`], [`config`], [`tier`], [`metadata`], [`storage`], [`runtime`].
//!
//! # Where to change what
//!
//! - A report on all brokers: `src/peer/fan_out.rs` queries them, `src/facade/reports` merges the
//!   responses, `cli/src/coverage.rs` shows the gaps.
//! - TLS: `src/runtime/tls.rs` loads, `src/runtime/net/transport.rs` accepts,
//!   `lib/tls/src/connector.rs` connects.
//! - The audit log: `src/runtime/auth/audit.rs`.
//! - Limits before a login: `src/runtime/net/admission.rs`.
//! - The keys of OIDC issuers: `src/facade/issuers.rs`.
//! - A group's lag: `src/facade/group/view.rs` describes, `src/group/lag.rs` samples,
//!   `lib/settings/src/lag.rs` totals.
//! - The traffic between zones, and its price: `src/facade/cross_zone.rs` counts,
//!   `xtask/src/tidy/cost.rs` calculates.
//! - A forwarded request: `proto/headwater/internal/v1/forward_service.proto`,
//!   `src/peer/forward/wire`.

pub mod config;
pub mod facade;
pub mod group;
pub mod metadata;
pub mod peer;
pub mod runtime;
pub mod storage;
pub mod tier;
