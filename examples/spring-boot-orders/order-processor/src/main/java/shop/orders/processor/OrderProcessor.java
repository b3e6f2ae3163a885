package shop.orders.processor;

import static org.springframework.core.NestedExceptionUtils.getMostSpecificCause;

import java.nio.charset.StandardCharsets;
import org.apache.kafka.clients.admin.NewTopic;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.dao.DataIntegrityViolationException;
import org.springframework.dao.DuplicateKeyException;
import org.springframework.kafka.config.TopicBuilder;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.listener.DeadLetterPublishingRecoverer;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.kafka.support.converter.ByteArrayJacksonJsonMessageConverter;
import org.springframework.kafka.support.converter.RecordMessageConverter;
import org.springframework.util.backoff.FixedBackOff;

/** Saves the orders that were accepted, and confirms or rejects them. */
@SpringBootApplication
public class OrderProcessor {
  public static void main(String[] arguments) {
    SpringApplication.run(OrderProcessor.class, arguments);
  }

  @Bean
  NewTopic deadLetters() {
    return TopicBuilder.name("orders-dlt").partitions(3).build();
  }

  /** Records are bytes until they reach the listener: what is no order is passed on as it came. */
  @Bean
  RecordMessageConverter json() {
    return new ByteArrayJacksonJsonMessageConverter();
  }

  /** What can never succeed becomes a dead letter. Everything else is tried until it does. */
  @Bean
  DefaultErrorHandler failures(KafkaTemplate<String, byte[]> template, OrderStore store) {
    var letters = new DeadLetterPublishingRecoverer(template);
    letters.setExceptionHeadersCreator((headers, failure, isKey, names) -> headers.add(
        "reason", getMostSpecificCause(failure).toString().getBytes(StandardCharsets.UTF_8)));
    var handler = new DefaultErrorHandler((event, failure) -> {
      letters.accept(event, failure);
      store.reject(event, getMostSpecificCause(failure));
    }, new FixedBackOff(1000, FixedBackOff.UNLIMITED_ATTEMPTS));
    handler.addNotRetryableExceptions(
        ImpossibleOrderException.class, DataIntegrityViolationException.class);
    // Another instance is saving the same order just now.
    handler.addRetryableExceptions(DuplicateKeyException.class);
    return handler;
  }
}
