/**
 * @typedef {object} Order
 * @property {string} id
 * @property {string} customer
 * @property {string} product
 * @property {number} quantity
 * @property {string} state
 * @property {number | null} [cents]
 * @property {string | null} [reason]
 */

const PAUSE_MS = 1000;

/**
 * Orders posted from this page and not processed yet, newest first.
 * @type {Order[]}
 */
let posted = [];

/** @type {Order[]} */
let processed = [];

const form = /** @type {HTMLFormElement} */ (document.querySelector("form"));
const rows = /** @type {HTMLElement} */ (document.querySelector("tbody"));
const trouble = /** @type {HTMLElement} */ (document.querySelector("#trouble"));

const pause = () => new Promise((resume) => setTimeout(resume, PAUSE_MS));

/** @param {Order} order */
function row(order) {
  const price = order.cents ? (order.cents / 100).toFixed(2) : "";
  const state = order.reason ? `${order.state}: ${order.reason}` : order.state;
  const line = document.createElement("tr");
  for (const text of [order.customer, order.product, String(order.quantity), price, state]) {
    // textContent keeps customer input from being parsed as HTML.
    line.insertCell().textContent = text;
  }
  line.cells[2].className = line.cells[3].className = "number";
  line.cells[4].className = order.state;
  return line;
}

function render() {
  const known = new Set(processed.map((order) => order.id));
  posted = posted.filter((order) => !known.has(order.id));
  rows.replaceChildren(...[...posted, ...processed].map(row));
}

/**
 * Retries until the API accepts or rejects the order. The idempotency key stays the same, so retries create no duplicates.
 * @param {Order} order
 */
async function post(order) {
  for (;;) {
    const response = await fetch("orders", {
      method: "POST",
      headers: { "Content-Type": "application/json", "Idempotency-Key": order.id },
      body: JSON.stringify({ customer: order.customer, product: order.product, quantity: order.quantity }),
    }).catch(() => null);
    if (response && response.status < 500) {
      order.state = response.ok ? "accepted" : "refused";
      order.reason = response.ok ? null : (await response.json()).detail;
      return render();
    }
    await pause();
  }
}

/** Returns a random UUID. `crypto.randomUUID` is unavailable on pages served over plain HTTP from another host. */
function newId() {
  const bytes = crypto.getRandomValues(new Uint8Array(16));
  const digits = [...bytes].map((byte) => byte.toString(16).padStart(2, "0")).join("");
  return digits.replace(/^(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
}

form.addEventListener("submit", (event) => {
  event.preventDefault();
  const fields = new FormData(form);
  const order = {
    id: newId(),
    customer: String(fields.get("customer")),
    product: String(fields.get("product")),
    quantity: Number(fields.get("quantity")),
    state: "sending",
  };
  posted.unshift(order);
  render();
  void post(order);
});

for (;;) {
  const response = await fetch("orders").catch(() => null);
  if (response?.ok) {
    processed = await response.json();
    render();
  }
  trouble.textContent = response?.ok ? "" : "The order list is temporarily unavailable. New orders are still accepted.";
  await pause();
}
