package shop.orders.processor;

import java.util.List;
import java.util.Map;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

@RestController
record OrderController(JdbcClient database) {

  /** Returns the newest orders, optionally of one customer, with one field per table column. */
  @GetMapping("/orders")
  List<Map<String, Object>> newest(@RequestParam(required = false) String customer) {
    return database.sql("select * from orders where customer = coalesce(?, customer)"
        + " order by number desc limit 100").param(customer).query().listOfRows();
  }
}
