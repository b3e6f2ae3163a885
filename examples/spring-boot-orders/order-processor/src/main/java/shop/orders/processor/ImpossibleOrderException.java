package shop.orders.processor;

/** A permanent failure: retrying the order cannot succeed. */
class ImpossibleOrderException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  final transient Order order;

  ImpossibleOrderException(Order order, String reason) {
    super(reason);
    this.order = order;
  }
}
