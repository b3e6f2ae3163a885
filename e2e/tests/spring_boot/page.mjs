// Places orders in Chromium on the page at the given URL, and waits until the page shows their outcomes.
// Saves the screenshot for the guide if a second argument gives its path.
import assert from "node:assert/strict";
import process from "node:process";
import { chromium } from "playwright-core";

const [address, screenshotPath] = process.argv.slice(2);
const browser = await chromium.launch({
  executablePath: process.env.CHROMIUM ?? "/usr/bin/chromium",
  // Chromium's sandbox refuses to run as root.
  chromiumSandbox: process.getuid?.() !== 0,
});
try {
  const page = await browser.newPage({ viewport: { width: 900, height: 480 } });
  /** @type {Error[]} */
  const errors = [];
  page.on("pageerror", (error) => errors.push(error));
  await page.goto(address);

  /** @type {(customer: string, product: string, quantity: number, outcome: string) => Promise<void>} */
  const order = async (customer, product, quantity, outcome) => {
    await page.getByLabel("Customer").fill(customer);
    await page.getByLabel("Product").fill(product);
    await page.getByLabel("Quantity").fill(String(quantity));
    await page.getByRole("button").click();
    await page.getByRole("row").filter({ hasText: customer }).filter({ hasText: outcome }).waitFor();
  };
  await order("Alice", "tea", 2, "confirmed");
  await order("Bob", "moon", 1, "rejected: There is no such product.");
  await order("<b>Eve</b> & Söhne", "coffee", 3, "confirmed");

  assert.equal(await page.locator("tbody b").count(), 0, "customer input is not rendered as HTML");
  assert.equal(await page.getByRole("row").filter({ hasText: "Alice" }).count(), 1);
  assert.deepEqual(errors, []);
  if (screenshotPath) {
    await page.screenshot({ path: screenshotPath });
  }
} finally {
  await browser.close();
}
