//! Tests the orders page in a real browser, driven by `page.mjs`.

use std::process::Command;

use headwater_e2e::repository;

use crate::shop::Shop;

pub(crate) fn shows_the_progress_of_an_order(shop: &Shop) {
    let mut node = Command::new("node");
    node.arg(repository().join("e2e/tests/spring_boot/page.mjs"));
    let status = node.arg(shop.api.url()).status().expect("node runs");
    assert!(status.success(), "page.mjs failed; see its output above");
}
