//! The persisted protobuf messages. `cargo xtask codegen` generates them from `proto/headwater/storage`.

#![allow(clippy::all, dead_code, unreachable_pub, reason = "generated code")]

pub(crate) mod group {
    include!("gen/headwater.storage.group.v1.rs");
}

pub(crate) mod metadata {
    include!("gen/headwater.storage.metadata.v1.rs");
}

pub(crate) mod quorum {
    include!("gen/headwater.storage.quorum.v1.rs");
}
