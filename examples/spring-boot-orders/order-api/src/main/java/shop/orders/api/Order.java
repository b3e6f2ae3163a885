package shop.orders.api;

import java.util.UUID;

/** The event for an accepted order. Its id is the idempotency key of the request. */
record Order(UUID id, String customer, String product, int quantity) {}
