//! Golden tests for the encoding of a group's settings.

use super::*;
use crate::metadata::testing::group_settings;
use crate::metadata::wire::Outcome;

#[test]
fn group_settings_keep_their_bytes() {
    let commands = [
        group_settings("shop/billing", &[("consumer.session.timeout.ms", "60000")]),
        group_settings("shop/billing", &[]),
    ];
    check(
        "metadata.Command-group-settings",
        &commands,
        encode_command,
        |bytes| decode_command(bytes).unwrap(),
    );
    let mut image = Image::empty_at(13);
    image.apply(&form_cluster()).unwrap();
    let outcomes = commands.map(|command| {
        let before = image.clone();
        let result = image.apply(&command);
        let bytes = Outcome::encode(&before, &image, &result);
        let applied = Outcome::decode(&bytes).unwrap().apply(&before).unwrap();
        assert_eq!(applied.as_ref(), Some(&image));
        assert_eq!(Image::decode(&image.encode()).unwrap(), image);
        bytes
    });
    check(
        "metadata.Outcome-group-settings",
        &outcomes,
        Vec::clone,
        <[u8]>::to_vec,
    );
}
