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

/** Stores accepted orders, and confirms or rejects them. */
@SpringBootApplication
public class OrderProcessor {
  public static void main(String[] arguments) {
    SpringApplication.run(OrderProcessor.class, arguments);
  }

  @Bean
  NewTopic deadLetters() {
    return TopicBuilder.name("orders-dlt").partitions(3).build();
  }

  /** Records stay bytes until the listener, so malformed ones are dead-lettered unchanged. */
  @Bean
  RecordMessageConverter json() {
    return new ByteArrayJacksonJsonMessageConverter();
  }

  /** Sends permanent failures to the dead-letter topic, and retries all others indefinitely. */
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
    // Another instance is saving the same order concurrently.
    handler.addRetryableExceptions(DuplicateKeyException.class);
    return handler;
  }
}
