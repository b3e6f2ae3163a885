//! A health finding can suggest a command as its remedy. Some of these commands open the data
//! directory or the bucket directly, and this module builds their arguments.

use std::path::Path;

use crate::facade::Broker;

impl Broker {
    pub(super) fn recovery_arguments(&self) -> Vec<String> {
        let data_dir = vec!["--data-dir".to_owned(), absolute(&self.settings.data_dir)];
        [data_dir, self.tier_arguments("--tier")].concat()
    }

    /// Returns the arguments that name the tier: `url_flag` with its URL, and its credentials.
    /// Empty without a tier.
    pub(super) fn tier_arguments(&self, url_flag: &str) -> Vec<String> {
        let Some(tier) = &self.tier else {
            return Vec::new();
        };
        let url = match tier.url.as_str() {
            "fs:" => format!("fs://{}", absolute(&self.settings.data_dir.join("tier"))),
            url => url.to_owned(),
        };
        let mut arguments = vec![url_flag.to_owned(), url];
        if let Some(directory) = &tier.settings.credentials_dir {
            arguments.extend(["--credentials-dir".to_owned(), absolute(directory)]);
        }
        arguments
    }
}

/// Makes a path absolute, because the person who runs the remedy is not in the broker's working
/// directory.
fn absolute(path: &Path) -> String {
    let absolute = std::path::absolute(path);
    absolute.as_deref().unwrap_or(path).display().to_string()
}
