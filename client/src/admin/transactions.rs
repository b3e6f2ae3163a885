//! Admin operations on transactions.

use headwater_proto::v1;

use super::{Admin, required};
use crate::error::Error;
use crate::types::TransactionDescription;

impl Admin {
    /// Lists the transactional ids that have an open or ending transaction, or all of them, in one
    /// namespace or in all. The entries have no partitions.
    pub async fn list_transactions(
        &self,
        namespace: Option<&str>,
        includes_idle: bool,
    ) -> Result<Vec<TransactionDescription>, Error> {
        let (mut transactions, mut page_token) = (Vec::new(), String::new());
        loop {
            let request = self.transport().unary_request(v1::ListTransactionsRequest {
                namespace: namespace.unwrap_or_default().to_owned(),
                includes_idle,
                page_size: 0,
                page_token: page_token.clone(),
            });
            let response = self
                .transport()
                .transaction_service()
                .list_transactions(request)
                .await;
            let response = self.unwrap_response(response)?;
            transactions.extend(response.transactions);
            if response.next_page_token <= page_token {
                return Ok(transactions);
            }
            page_token = response.next_page_token;
        }
    }

    /// Describes a transactional id, given as `name` or `namespace/name`.
    pub async fn describe_transaction(&self, id: &str) -> Result<TransactionDescription, Error> {
        let transactional_id = id.to_owned();
        let request = self
            .transport()
            .unary_request(v1::DescribeTransactionRequest { transactional_id });
        let response = self
            .transport()
            .transaction_service()
            .describe_transaction(request)
            .await;
        required(
            self.unwrap_response(response)?.transaction,
            "DescribeTransactionResponse.transaction",
        )
    }

    /// Aborts the open transaction of an id in all its partitions, as its timeout would.
    pub async fn abort_transaction(&self, id: &str) -> Result<(), Error> {
        let transactional_id = id.to_owned();
        let request = self
            .transport()
            .unary_request(v1::AbortTransactionRequest { transactional_id });
        let response = self
            .transport()
            .transaction_service()
            .abort_transaction(request)
            .await;
        self.unwrap_response(response).map(drop)
    }
}
