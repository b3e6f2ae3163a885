package shop.orders.api;

import jakarta.validation.Valid;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.springframework.http.HttpStatus;
import org.springframework.http.ProblemDetail;
import org.springframework.kafka.KafkaException;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.web.bind.MethodArgumentNotValidException;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestHeader;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.client.ResourceAccessException;
import org.springframework.web.client.RestClient;

@RestController
record OrderController(KafkaTemplate<String, Order> events, RestClient processor) {

  /** Responds once the event is stored. The customer is the key, which preserves ordering. */
  @PostMapping("/orders")
  @ResponseStatus(HttpStatus.ACCEPTED)
  CompletableFuture<Order> accept(
      @RequestHeader("Idempotency-Key") UUID key, @Valid @RequestBody NewOrder posted) {
    var order = new Order(key, posted.customer(), posted.product(), posted.quantity());
    return events.send("orders", order.customer(), order).thenApply(stored -> order);
  }

  @GetMapping(path = "/orders", produces = "application/json")
  String processed() {
    return processor.get().uri("/orders").retrieve().body(String.class);
  }

  @ExceptionHandler
  ProblemDetail invalid(MethodArgumentNotValidException exception) {
    var reasons = exception.getFieldErrors().stream()
        .map(error -> error.getField() + " " + error.getDefaultMessage());
    return ProblemDetail.forStatusAndDetail(
        HttpStatus.BAD_REQUEST, reasons.sorted().collect(Collectors.joining("; ")));
  }

  @ExceptionHandler({KafkaException.class, ResourceAccessException.class})
  ProblemDetail unavailable() {
    return ProblemDetail.forStatusAndDetail(
        HttpStatus.SERVICE_UNAVAILABLE, "Try again, with the same Idempotency-Key.");
  }
}
