package shop.orders.api;

import org.apache.kafka.clients.admin.NewTopic;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.config.TopicBuilder;
import org.springframework.web.client.RestClient;

/** Accepts orders, publishes each as an event, and shows their status. */
@SpringBootApplication
public class OrderApi {
  public static void main(String[] arguments) {
    SpringApplication.run(OrderApi.class, arguments);
  }

  @Bean
  NewTopic orders() {
    return TopicBuilder.name("orders").partitions(3).build();
  }

  @Bean
  RestClient processor(@Value("${shop.processor}") String address) {
    return RestClient.create(address);
  }
}
