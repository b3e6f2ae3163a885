//! Prints the latest value of each key of a topic, then the number of keys after each change.
//!
//! ```text
//! cargo run -p headwater-client --example table -- prices
//! ```

use headwater_client::{Client, ClientConfig};

#[tokio::main]
#[expect(clippy::print_stdout, reason = "the example prints its results")]
async fn main() -> anyhow::Result<()> {
    let topic = std::env::args().nth(1);
    let client = Client::connect(ClientConfig::from_env()).await?;
    let mut table = client
        .table(topic.as_deref().unwrap_or("prices"))
        .build()
        .await?;

    for record in table.iter() {
        let key = String::from_utf8_lossy(record.key.as_deref().unwrap_or_default());
        let value = String::from_utf8_lossy(record.value.as_deref().unwrap_or_default());
        println!("{key}: {value}");
    }
    loop {
        println!("{} keys", table.len());
        table.next_changes().await?;
    }
}
