//! Helpers that read a broker's metrics.

use headwater_wait::Wait;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;

use crate::Harness;

impl Harness {
    /// Returns the body of `/metrics`.
    pub async fn scrape(&self) -> String {
        let mut stream = TcpStream::connect(self.broker.http_address())
            .await
            .unwrap();
        let request = "GET /metrics HTTP/1.0\r\n\r\n";
        stream.write_all(request.as_bytes()).await.unwrap();
        let mut response = String::new();
        stream.read_to_string(&mut response).await.unwrap();
        response.split_once("\r\n\r\n").unwrap().1.to_owned()
    }

    /// Waits until a single scrape contains all these samples.
    pub async fn await_samples(&self, samples: &[&str]) {
        Wait::seconds(60)
            .until("all samples are reported", async || {
                let text = self.scrape().await;
                let is_missing =
                    |sample: &&&str| !text.contains(&format!("\nheadwater_{sample}\n"));
                match samples.iter().find(is_missing) {
                    Some(missing) => Err(format!("no {missing} in\n{text}")),
                    None => Ok(()),
                }
            })
            .await;
    }

    /// Returns the memory that fetch responses hold at this moment.
    pub fn fetch_in_flight_bytes(&self) -> u64 {
        self.broker.facade().refresh_metrics();
        self.broker.metrics().fetch_in_flight_bytes.get() as u64
    }

    /// Returns the current value of a metric without labels.
    pub async fn metric(&self, name: &str) -> f64 {
        let response = self.scrape().await;
        let mut samples = response.lines().filter_map(|line| line.split_once(' '));
        let sample = samples.find(|(sample, _)| *sample == name);
        let (_, value) = sample.unwrap_or_else(|| panic!("no {name} in {response}"));
        value.parse().unwrap()
    }
}
