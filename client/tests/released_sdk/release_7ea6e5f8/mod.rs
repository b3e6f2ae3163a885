//! The SDK as released in commit `7ea6e5f8`: every field in a full literal, every variant in an
//! exhaustive pattern, and the methods that `cef6a7d` lacks.

mod client;
mod cluster;
mod enums;
mod messages;
mod records;
mod servers;

use headwater_client::{CA_FILE_ENV, PASSWORD_FILE_ENV, TOKEN_FILE_ENV, USER_ENV};

#[test]
fn constants_keep_their_values() {
    assert_eq!(CA_FILE_ENV, "HEADWATER_CA_FILE");
    assert_eq!(PASSWORD_FILE_ENV, "HEADWATER_PASSWORD_FILE");
    assert_eq!(TOKEN_FILE_ENV, "HEADWATER_TOKEN_FILE");
    assert_eq!(USER_ENV, "HEADWATER_USER");
}
