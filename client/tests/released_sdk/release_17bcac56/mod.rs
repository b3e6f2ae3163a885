//! The SDK as released in commit `17bcac56`: the types, fields and methods that `7ea6e5f8` lacks.

mod admin;
mod client;
mod mirrors;
mod queues;
mod servers;

#[test]
fn constants_keep_their_values() {
    assert_eq!(headwater_client::RACK_ENV, "HEADWATER_CLIENT_RACK");
}
