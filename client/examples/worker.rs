#![allow(clippy::print_stdout, missing_docs, reason = "an example")]

use headwater_client::{Client, ClientConfig, Error};

#[tokio::main]
async fn main() -> Result<(), Error> {
    let client = Client::connect(ClientConfig::from_env()).await?;
    let mut worker = client.worker("jobs").build().await?;
    loop {
        let job = worker.next().await?;
        println!("{:?}", job.record().value);
        if let Err(error) = job.accept().await {
            println!("the job may run again: {error}");
        }
    }
}
