//! The programs of `examples/grpc`. Each sends an order for Alice and reads all orders.

use std::process::{Command, Stdio};

use headwater_e2e::repository;
use serde_json::Value;

use crate::customers::Order;
use crate::shop::Shop;

pub(crate) async fn orders_arrive(shop: &Shop) {
    let address = shop.brokers[0].endpoint();
    run("python", &["python3", "order.py", &address]);
    run("go", &["go", "run", ".", &address]);
    let argument = format!("-Dexec.args={address}");
    let read = run("java", &["mvn", "--quiet", "exec:java", &argument]);

    let of_alice = read.lines().filter(|line| line.contains("alice"));
    let orders: Vec<Order> = of_alice
        .map(|line| {
            let json = line.find('{').expect("an order is JSON");
            let order: Value = serde_json::from_str(&line[json..]).expect("an order is JSON");
            let id = order["id"].as_str().expect("an order has an id").to_owned();
            Order { id, is_valid: true }
        })
        .collect();
    assert_eq!(orders.len(), 3, "{read}");
    let accepted = vec![("alice".to_owned(), orders)];
    shop.wait_until_processed(&accepted).await;
}

/// Runs a command in a language's directory and returns its stdout.
fn run(language: &str, command: &[&str]) -> String {
    let output = Command::new(command[0])
        .args(&command[1..])
        .current_dir(repository().join("examples/grpc").join(language))
        .stderr(Stdio::inherit())
        .output()
        .expect("the language is installed");
    assert!(output.status.success(), "{command:?}: {output:?}");
    String::from_utf8(output.stdout).expect("it is text")
}
