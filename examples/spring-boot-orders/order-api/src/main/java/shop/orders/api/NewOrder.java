package shop.orders.api;

import jakarta.validation.constraints.Max;
import jakarta.validation.constraints.Min;
import jakarta.validation.constraints.NotBlank;
import jakarta.validation.constraints.NotNull;
import jakarta.validation.constraints.Pattern;
import jakarta.validation.constraints.Size;

/** The body of an order request. Databases reject some control characters and lone surrogates. */
record NewOrder(
    @NotBlank @Size(max = 100) @Pattern(regexp = TEXT, message = HINT) String customer,
    @NotBlank @Size(max = 100) @Pattern(regexp = TEXT, message = HINT) String product,
    @NotNull @Min(1) @Max(1000) Integer quantity) {
  private static final String TEXT = "[^\\p{Cc}\\p{Cs}]*";
  private static final String HINT = "must not contain control characters";
}
