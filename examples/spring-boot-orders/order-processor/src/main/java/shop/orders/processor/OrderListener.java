package shop.orders.processor;

import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.listener.ConsumerSeekAware;
import org.springframework.kafka.support.KafkaHeaders;
import org.springframework.messaging.handler.annotation.Header;
import org.springframework.messaging.handler.annotation.Payload;
import org.springframework.stereotype.Component;

@Component
record OrderListener(OrderStore store) implements ConsumerSeekAware {

  @KafkaListener(topics = "orders")
  void process(
      @Payload Order order,
      @Header(KafkaHeaders.RECEIVED_PARTITION) int partition,
      @Header(KafkaHeaders.OFFSET) long offset) {
    store.process(order, partition, offset);
  }

  /** Resumes from the offsets in the database, and ignores the group's committed offsets. */
  @Override
  public void onPartitionsAssigned(
      Map<TopicPartition, Long> committed, ConsumerSeekCallback consumer) {
    committed.keySet().forEach(
        assigned -> consumer.seek("orders", assigned.partition(), store.next(assigned.partition())));
  }
}
