//! Broker settings, parsed once from a YAML file, `HEADWATER_*` variables and flags, in increasing
//! precedence.
//!
//! [`Layers`] holds the sources, [`RawConfig`] the effective text of every key with its [`Origin`],
//! and [`Settings`] the typed values that the rest of the broker uses. No other module validates a
//! setting again.

mod advertised;
#[cfg(test)]
mod documentation;
mod error;
mod file;
mod keys;
pub mod log_filter;
mod origin;
mod parse;
mod print;
mod raw;
mod settings;
mod value;

pub use advertised::UnreachableAddress;
pub use error::ConfigError;
pub use keys::{KEYS, Key};
pub use origin::Origin;
pub use parse::Machine;
pub use print::print;
pub use raw::{Layers, RawConfig};
pub use settings::{
    Balance, DescribedSetting, DiskGuard, ExternalListen, KafkaBrokers, Limits, Listen, LogFormat,
    Logging, MappedAddress, MappedListen, OptionalListen, Security, Settings, Storage, Tier,
    TopicDefaults, Web,
};

#[cfg(test)]
mod tests;
