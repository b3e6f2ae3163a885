//! Two brokers that can mirror each other.

use std::fs;

use super::{Broker, Shell};

/// Two brokers, `primary` and `standby`. Each has a mirror source file named after the other. The
/// CLI reaches them through two contexts, which are also named `primary` and `standby`.
pub struct Pair {
    pub primary: Broker,
    pub standby: Broker,
    /// A shell in which the CLI connects to the standby by default.
    pub sh: Shell,
}

impl Pair {
    /// Starts both brokers. The primary has 100 records in `orders`, of which the group `billing`
    /// has read 40.
    pub fn start() -> Pair {
        let primary = Broker::start();
        let standby = Broker::start();
        let sh = Shell::new(&standby.endpoint);
        for (name, broker, other) in [
            ("primary", &primary, &standby),
            ("standby", &standby, &primary),
        ] {
            broker
                .run(&["topic", "delete", "flights", "--yes"])
                .exits(0);
            sh.out(&format!(
                "headwater context add {name} --endpoint {}",
                broker.endpoint
            ));
            add_source(other, name, broker.kafka_endpoint());
        }
        add_source(&standby, "kafka", primary.kafka_endpoint());
        sh.out(&format!(
            "echo bootstrap.servers={} > kafka.properties",
            primary.kafka_endpoint()
        ));
        sh.write_numbers(100);
        for command in [
            "topic create orders -p 2",
            "produce orders -p 1 --file numbers",
            "group reset billing --topic orders -p 1 --to 40 --yes",
        ] {
            sh.out(&format!("headwater {command} --context primary"));
        }
        Pair {
            primary,
            standby,
            sh,
        }
    }
}

/// Writes the file of a mirror source.
pub fn add_source(broker: &Broker, name: &str, address: &str) {
    let dir = broker.dir().join("sources");
    fs::create_dir_all(&dir).unwrap();
    fs::write(
        dir.join(format!("{name}.properties")),
        format!("bootstrap.servers={address}\n"),
    )
    .unwrap();
}
