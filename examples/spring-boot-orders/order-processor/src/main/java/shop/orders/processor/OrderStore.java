package shop.orders.processor;

import java.util.Optional;
import java.util.UUID;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Repository;
import org.springframework.transaction.annotation.Transactional;

/** Stores orders and consumer offsets, and updates both in one transaction. */
@Repository
class OrderStore {
  private final JdbcClient database;

  OrderStore(JdbcClient database) {
    this.database = database;
  }

  @Transactional
  public void process(Order order, int partition, long offset) {
    var known = find(order.id());
    if (known.isEmpty()) {
      var price = database.sql("select cents from products where name = ?")
          .param(order.product()).query(Long.class).optional()
          .orElseThrow(() -> new ImpossibleOrderException(order, "There is no such product."));
      insert(order, "confirmed", price * order.quantity(), null);
    } else if (!known.get().equals(order)) {
      throw new ImpossibleOrderException(order, "Its idempotency key belongs to another order.");
    }
    advanceOffset(partition, offset);
  }

  /** Advances past a dead-lettered event, and stores its order as rejected if it is new. */
  @Transactional
  public void reject(ConsumerRecord<?, ?> event, Throwable cause) {
    if (cause instanceof ImpossibleOrderException impossible
        && find(impossible.order.id()).isEmpty()) {
      insert(impossible.order, "rejected", null, cause.getMessage());
    }
    advanceOffset(event.partition(), event.offset());
  }

  /** Returns the next offset to read. */
  long next(int partition) {
    return database.sql("select next_offset from progress where partition_id = ?")
        .param(partition).query(Long.class).optional().orElse(0L);
  }

  private Optional<Order> find(UUID id) {
    return database.sql("select id, customer, product, quantity from orders where id = ?")
        .param(id).query(Order.class).optional();
  }

  private void insert(Order order, String state, Long cents, String reason) {
    database.sql("insert into orders (id, customer, product, quantity, state, cents, reason)"
        + " values (?, ?, ?, ?, ?, ?, ?)").params(order.id(), order.customer(), order.product(),
        order.quantity(), state, cents, reason).update();
  }

  private void advanceOffset(int partition, long offset) {
    var updated = database.sql("update progress set next_offset = ? where partition_id = ?")
        .params(offset + 1, partition).update();
    if (updated == 0) {
      database.sql("insert into progress (next_offset, partition_id) values (?, ?)")
          .params(offset + 1, partition).update();
    }
  }
}
