//! Copies `orders` to `invoices` exactly once, even if it is killed at any time and started again.
//!
//! ```text
//! cargo run -p headwater-client --example exactly_once
//! ```

use headwater_client::{Client, ClientConfig, Position, ProducerRecord, TransactionConfig};

#[tokio::main]
async fn main() -> anyhow::Result<()> {
    let client = Client::connect(ClientConfig::from_env()).await?;
    // This aborts the transaction that a killed predecessor has left open.
    let config = TransactionConfig::new("invoicing-1");
    let mut producer = client.transactional_producer(config).await?;
    let group = client.group("invoicing").topic("orders").auto_commit(None);
    let mut consumer = group.start(Position::Earliest).build().await?;

    loop {
        let batch = consumer.next_batch().await?;
        let mut transaction = producer.begin().await?;
        for order in &batch.records {
            let value = order.value.clone().unwrap_or_default();
            let invoice = ProducerRecord::new("invoices", value);
            transaction.send(invoice).await?;
        }
        transaction.consumed(&consumer, &batch)?;
        // After an error, a restart continues at the group's offsets, whatever the outcome was.
        transaction.commit().await.into_result()?;
    }
}
