//! Decompresses gzip request bodies. The gzip trailer states the decompressed size, so the memory
//! is reserved before decompression starts.

use std::io::Read as _;

use bytes::Bytes;
use flate2::bufread::MultiGzDecoder;
use headwater_broker_service::runtime::error::BrokerError;
use headwater_broker_service::runtime::limits::REQUEST_BYTES_MAX;
use tonic::Status;

const MAGIC: [u8; 2] = [0x1f, 0x8b];

/// Returns the decompressed size that the body claims, if that is within the limit of a request.
pub(super) fn stated_size(body: &[u8]) -> Result<usize, Status> {
    let Some(trailer) = body.last_chunk().filter(|_| body.starts_with(&MAGIC)) else {
        let problem = "it is not gzip; compress it, or remove the header content-encoding";
        return Err(BrokerError::invalid("body", problem).into());
    };
    let size = u32::from_le_bytes(*trailer) as usize;
    if size > REQUEST_BYTES_MAX {
        return Err(Status::out_of_range(format!(
            "the body is cut short, or decompresses to more than the limit of {REQUEST_BYTES_MAX} bytes"
        )));
    }
    Ok(size)
}

/// Stops as soon as the output exceeds the [`stated_size`].
pub(super) fn decompress(body: &[u8], size: usize) -> Result<Bytes, Status> {
    let mut output = Vec::with_capacity(size + 1);
    let mut decoder = MultiGzDecoder::new(body).take(size as u64 + 1);
    let problem = match decoder.read_to_end(&mut output) {
        Ok(length) if length == size => return Ok(output.into()),
        // The output can exceed the stated size if the body is several gzip streams in a row: the
        // final trailer states only the size of the last stream.
        Ok(_) => "it is larger than its gzip trailer states; compress it in one piece".to_owned(),
        Err(error) => format!("it is damaged gzip: {error}"),
    };
    Err(BrokerError::invalid("body", problem).into())
}
