//! Translates `spec.balance` to broker settings.

use headwater_crds::ClusterSpec;
use headwater_settings::Form;

const MOVE_RATE: Form = Form::Size(64 << 10, 1 << 40);

/// Returns the settings that differ from their defaults. Brokers before version 0.3.0 reject the
/// `balance.*` keys, so a Cluster that does not use them must not get them.
pub(super) fn settings(spec: &ClusterSpec) -> Result<Vec<(&'static str, String)>, String> {
    let balance = spec.balance.clone().unwrap_or_default();
    let move_rate = balance.move_bytes_per_second.map(|text| {
        let (min, max) = MOVE_RATE.range();
        let bytes = MOVE_RATE.parse(&text.0).and_then(|bytes| {
            let is_in_range = (min..=max).contains(&bytes.unsigned_abs());
            is_in_range
                .then_some(bytes)
                .ok_or_else(|| MOVE_RATE.out_of_range())
        });
        bytes.map_err(|problem| format!("spec.balance.moveBytesPerSecond: `{}` {problem}", text.0))
    });
    let fields = [
        (
            "automatic",
            "balance.automatic",
            balance.automatic.then(|| "true".to_owned()),
        ),
        (
            "thresholdPercent",
            "balance.threshold_percent",
            balance.threshold_percent.map(|it| it.to_string()),
        ),
        (
            "moveBytesPerSecond",
            "replication.move_bytes_per_second",
            move_rate.transpose()?.map(|it| it.to_string()),
        ),
    ];
    let mut settings = Vec::new();
    for (field, key, value) in fields {
        let Some(value) = value else { continue };
        if spec.config.contains_key(key) {
            return Err(format!(
                "spec.config cannot set {key}: spec.balance.{field} sets it; remove one of them"
            ));
        }
        settings.push((key, value));
    }
    Ok(settings)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn render(fields: &str) -> Result<String, String> {
        let yaml = format!("{{storage: {{size: 1Gi}}, {fields}}}");
        let settings = settings(&serde_yaml::from_str(&yaml).unwrap())?;
        let lines = settings.iter().map(|(key, value)| format!("{key}={value}"));
        Ok(Vec::from_iter(lines).join(" "))
    }

    #[test]
    fn only_the_given_fields_become_settings() {
        assert_eq!(render("").unwrap(), "");
        assert_eq!(render("balance: {automatic: false}").unwrap(), "");
        assert_eq!(
            render("balance: {automatic: true, thresholdPercent: 5, moveBytesPerSecond: 1Mi}")
                .unwrap(),
            "balance.automatic=true balance.threshold_percent=5 \
             replication.move_bytes_per_second=1048576"
        );
    }

    #[test]
    fn an_invalid_or_repeated_rate_names_its_field() {
        let too_low = render("balance: {moveBytesPerSecond: 100}").unwrap_err();
        assert!(too_low.starts_with("spec.balance.moveBytesPerSecond: `100`"));
        assert!(too_low.contains("64KiB"), "{too_low}");

        let config = "config: {replication.move_bytes_per_second: 1MiB}";
        assert_eq!(render(config).unwrap(), "");
        let repeated = render(&format!("{config}, balance: {{moveBytesPerSecond: 2Mi}}"));
        assert!(repeated.unwrap_err().contains("remove one of them"));
    }
}
