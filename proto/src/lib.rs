//! The wire contract in Rust: messages, clients and servers made from
//! `proto/headwater/v1` and `proto/headwater/internal`.
//!
//! Everything in `src/gen` is generated and committed, so that a build needs no protocol compiler.
//! After a change of a `.proto` file run `cargo xtask codegen`; a test fails if that was forgotten.
//! Fields of type `bytes` are [`bytes::Bytes`], so that a batch passes through without a copy.
//!
//! This crate holds no logic but [`framing`], by which both sides pass batches on without copying them, and the way through a
//! topic's settings by their table. What the messages mean stands in the `.proto` files; their comments are the documentation
//! below.

pub mod framing;
mod topic_config;

/// The public API, for clients in any language.
pub mod v1 {
    #![allow(
        clippy::all,
        unreachable_pub,
        rustdoc::all,
        reason = "generated code; its style is the generator's"
    )]
    include!("gen/headwater.v1.rs");
}

/// The internal API, between brokers and from the operator to brokers.
pub mod internal {
    /// Version 1 of the internal API.
    pub mod v1 {
        #![allow(
            clippy::all,
            unreachable_pub,
            rustdoc::all,
            reason = "generated code; its style is the generator's"
        )]
        include!("gen/headwater.internal.v1.rs");
    }
}

/// The public API and its imports as an encoded `google.protobuf.FileDescriptorSet`, served by gRPC
/// reflection.
pub const FILE_DESCRIPTOR_SET: &[u8] = include_bytes!("gen/descriptor.bin");
