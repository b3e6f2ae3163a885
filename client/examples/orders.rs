#![allow(clippy::print_stdout, missing_docs, reason = "an example")]

use headwater_client::{Client, ClientConfig, Error, Position, ProducerConfig, ProducerRecord};

#[tokio::main]
async fn main() -> Result<(), Error> {
    let client = Client::connect(ClientConfig::from_env()).await?;
    let record = ProducerRecord::new("orders", "tea").key("alice");
    let producer = client.producer(ProducerConfig::new())?;
    producer.send(record).await?.await?;
    let group = client.group("billing").topic("orders");
    let mut consumer = group.start(Position::Earliest).build().await?;
    let print = async |record| {
        println!("{record:?}");
        Ok(())
    };
    consumer.each(print).await
}
