//! The troubleshooting page explains every reason of a condition.

use headwater_crds::Reason;
use strum::IntoEnumIterator as _;

use super::expect_none;

const PAGE: &str = "docs/operations/troubleshooting.md";

#[test]
fn troubleshooting_has_a_row_for_every_reason() {
    let text = std::fs::read_to_string(crate::repository().join(PAGE)).unwrap();
    let rows: Vec<_> = text
        .split("\n## ")
        .filter(|section| section.starts_with("Reasons"))
        .flat_map(str::lines)
        .filter_map(|line| line.strip_prefix("| `")?.split('`').next())
        .collect();
    let reasons: Vec<_> = Reason::iter().map(Reason::as_str).collect();

    let count = |reason: &str| rows.iter().filter(|row| **row == reason).count();
    let mut findings: Vec<_> = reasons
        .iter()
        .filter(|reason| count(reason) != 1)
        .map(|reason| format!("`{reason}` has {} rows, not one", count(reason)))
        .collect();
    let unknown = rows.iter().filter(|row| !reasons.contains(row));
    findings.extend(unknown.map(|row| format!("`{row}` is not a reason")));
    expect_none(PAGE, &findings);
}
