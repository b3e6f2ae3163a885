//! Unmodified clients of Kafka against a real broker: each client of `clients/kafka` goes through each of `scenarios`.

mod client;
mod cut;
mod scenarios;
mod stage;
mod tour;

use client::KafkaClient;

/// One module a client, with a test for each scenario: those that all go through, and those that are named.
macro_rules! matrix {
    ($($module:ident: $client:expr, [$($more:ident)*];)*) => {$(
        mod $module {
            use super::*;

            const CLIENT: KafkaClient = $client;

            matrix!(@tests
                records_come_back_as_they_were_sent
                a_record_of_a_mebibyte_goes_through
                a_record_over_the_limit_is_refused
                a_group_goes_on_where_it_has_committed
                a_member_that_leaves_is_stood_in_for
                a_killed_broker_loses_nothing
                a_lost_answer_makes_no_second_copy
                a_transaction_is_refused
                $($more)*
            );
        }
    )*};
    (@tests $($scenario:ident)*) => {$(
        #[tokio::test(flavor = "multi_thread")]
        #[ignore = "needs the clients that clients/kafka/install installs"]
        async fn $scenario() {
            headwater_e2e::kafka_clients();
            scenarios::$scenario(&CLIENT).await;
        }
    )*};
}

const fn named(name: &'static str) -> KafkaClient {
    KafkaClient { name, stamps: true }
}

matrix! {
    aiokafka: named("aiokafka"), [topics_are_looked_after];
    franz_go: named("franz-go"), [topics_are_looked_after];
    java: named("java"), [topics_are_looked_after];
    kafka_python: named("kafka-python"), [topics_are_looked_after];
    kafkajs: named("kafkajs"), [topics_are_looked_after];
    // It has no calls for topics, and gives records the time of now.
    kcat: KafkaClient { name: "kcat", stamps: false }, [];
    librdkafka: named("librdkafka"), [topics_are_looked_after];
    sarama: named("sarama"), [topics_are_looked_after];
}
