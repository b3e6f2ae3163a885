// Walks through the console in Chromium: `walk.mjs anonymous|degraded|no-quorum|mirror|queue|login URL`. browser.rs prepares the brokers.
// With SCREENSHOTS set to a directory, it saves each screen in light, dark and phone form.
import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import process from "node:process";
import { chromium } from "playwright-core";

const HOSTILE = `<img src=x onerror=alert(1)>"'&amp; 9007199254740993 `;
const TIMEOUT_MS = 90_000;
const [scenario, address] = process.argv.slice(2);
const browser = await chromium.launch({
  executablePath: process.env.CHROMIUM ?? "/usr/bin/chromium",
  // Chromium's sandbox refuses to run as root.
  chromiumSandbox: process.getuid?.() !== 0,
});
const context = await browser.newContext({ baseURL: address });
context.setDefaultTimeout(TIMEOUT_MS);
// A hidden page does not refresh itself, which would abort a check or a navigation of the walk.
await context.addInitScript(() => void Object.defineProperty(globalThis.document, "hidden", { value: true }));
const page = await context.newPage();

/** @type {string[]} */
const violations = [];
context.on("request", (request) => request.url().startsWith(`${address}/`) || violations.push(request.url()));
context.on("weberror", (error) => violations.push(error.error().message));
context.on("dialog", (dialog) => violations.push(dialog.message()));
// Chromium logs each violation of the Content Security Policy as an error.
context.on("console", (message) => {
  if (message.type() === "error" && !/status of (40[13]|422)/.test(message.text())) violations.push(message.text());
});

/** @type {(name: string | RegExp) => Promise<void>} */
const follow = (name) => page.getByRole("link", { name, exact: true }).first().click();
/** @type {(name: string) => Promise<void>} */
const press = (name) => page.getByRole("button", { name, exact: true }).click();
/** @type {(label: string, text: string) => Promise<void>} */
const fill = (label, text) => page.getByLabel(label, { exact: true }).fill(text);
/** @type {(text: string | RegExp, selector?: string) => Promise<void>} */
const see = (text, selector = "main") => page.locator(selector).filter({ hasText: text }).first().waitFor();

/**
 * Reloads the page until it shows the text, which another broker or a sample delays.
 * @type {(text: string | RegExp, selector?: string) => Promise<void>}
 */
async function seeEventually(text, selector = "main") {
  const deadline = Date.now() + TIMEOUT_MS;
  await page.waitForLoadState();
  while ((await page.locator(selector).filter({ hasText: text }).count()) === 0) {
    assert.ok(Date.now() < deadline, `${page.url()} never shows ${text}`);
    await page.reload({ waitUntil: "networkidle" });
  }
}

/**
 * Checks what holds for every screen.
 * @type {(name: string, command: string) => Promise<void>}
 */
async function checkScreen(name, command) {
  await see(command, "#command");
  await page.waitForLoadState();
  assert.equal(await page.locator("main img, main script").count(), 0, `${name} renders data as markup`);
  assert.ok(await page.locator(".brand img").evaluate((icon) => icon instanceof globalThis.HTMLImageElement && icon.naturalWidth > 0));
  const backgrounds = new Set();
  for (const [form, width] of /** @type {const} */ ([["phone", 375], ["dark", 1200], ["light", 1200]])) {
    await page.setViewportSize({ width, height: 720 });
    await page.emulateMedia({ colorScheme: form === "dark" ? form : "light" });
    const root = page.locator("html");
    assert.ok((await root.evaluate((html) => html.scrollWidth)) <= width, `${name} is wider than the ${form} screen`);
    backgrounds.add(await page.locator("body").evaluate((body) => globalThis.getComputedStyle(body).backgroundColor));
    if (process.env.SCREENSHOTS) await page.screenshot({ path: `${process.env.SCREENSHOTS}/${name}-${form}.png` });
  }
  assert.equal(backgrounds.size, 2, `${name} has no dark form`);
}

/** @type {() => Promise<void>} */
async function walkTopics() {
  await page.goto("/");
  await seeEventually("All 3 brokers are up", "h1");
  assert.equal(await page.getByRole("img", { name: "in the last hour" }).count(), 2);
  await checkScreen("overview", "headwater top");
  await follow("Topics");
  await page.waitForURL("/topics");
  await seeEventually("842", "tr");
  await checkScreen("topics", "headwater topic list");
  await page.keyboard.press("/");
  await page.keyboard.type("fli\n");
  await page.waitForURL(/filter=fli/);
  assert.equal(await page.locator("tbody tr").count(), 1);
  await follow("default/flights");
  await follow("Partitions");
  await checkScreen("partitions", "headwater topic describe default/flights");
  assert.equal(await page.getByText("leader", { exact: true }).count(), 6);
  await follow("Settings");
  await see("7d", "tr");
  await checkScreen("settings", "default/flights");
}

/** @type {() => Promise<void>} */
async function walkRecords() {
  await follow("Records");
  await see("100 records of 842");
  await checkScreen("records", "headwater consume default/flights");
  for (const [condition, result] of [[".distance_mi >= 4,983", "1 match in"], ["distance>1", "None of these records has a number"]]) {
    await fill("JSON field", condition);
    await press("Search");
    await see(result);
  }
  await fill("JSON field", "tailnum=N730MQ");
  await press("Search");
  await see("4 matches");
  const [download] = await Promise.all([page.waitForEvent("download"), follow("Download all matches")]);
  assert.equal((await readFile(await download.path(), "utf8")).trim().split("\n").length, 4);
  await page.locator("#records a").first().click();
  await see('"tailnum": "N730MQ"', "#value");
  await checkScreen("record", "--max 1");

  const tail = await context.newPage();
  await tail.goto("/tail?topic=flights");
  await tail.getByText("Live, newest first").waitFor();
  await press("Send again");
  await see("The record was stored");
  await tail.getByRole("cell", { name: "N730MQ", exact: true }).waitFor();
  await follow("Produce");
  await checkScreen("produce", "headwater produce");
  await fill("Key", HOSTILE);
  await page.getByRole("textbox", { name: "Value", exact: true }).fill("first\nsecond");
  await press("Send");
  assert.equal(await page.locator("#value").textContent(), "first\nsecond");
  await tail.getByRole("cell", { name: "second" }).waitFor();
  assert.equal(await tail.locator("#records .key").first().textContent(), HOSTILE);
  await tail.close();
  await follow("Live tail");
  await press("Pause");
  await see("Paused");
  await checkScreen("tail", "headwater tail default/flights");
}

/** @type {() => Promise<void>} */
async function walkGroups() {
  await follow("Groups");
  await checkScreen("groups", "headwater group list");
  await follow("default/delays");
  await see("802", "dd");
  await checkScreen("group", "headwater group describe default/delays");
  await follow("Oldest unread record");
  await page.waitForURL(/\/record\?.*offset=7$/);
  await page.goBack();
  await follow("Reset offsets…");
  await see("Offsets to read again: 42.");
  await fill("Time, offset or shift", "-1h");
  await page.keyboard.press("Enter");
  await see("Offsets to read again: 0. Offsets to skip: 800.");
  await see("--to @", "#command");
  await fill("Time, offset or shift", "");
  await page.getByLabel("Move to").selectOption("end");
  await press("Preview");
  await see("Offsets to skip: 802.");
  await checkScreen("reset", "headwater group reset default/delays --to end");
  await press("Reset");
  await see(/Lag in records0/, "dl");
}

/** @type {() => Promise<void>} */
async function walkPlans() {
  await follow("Brokers");
  await checkScreen("brokers", "headwater cluster brokers");
  for (const [action, drainedCount] of /** @type {const} */ ([["Drain…", 1], ["Undrain…", 0]])) {
    await follow(action);
    await checkScreen("plan", "drain 1");
    await start();
    assert.equal(await page.getByText("drained", { exact: true }).count(), drainedCount);
  }
  await follow("Rebalance…");
  await start();
  await seeEventually("No partition is moving");
  await page.goto("/topic?topic=flights");
  await follow("Move…");
  await fill("Brokers, the leader first", "3,1");
  await press("Show the plan");
  await see("--to 3,1", "#command");
  await start();
  await seeEventually("No partition is moving");
  await page.goto("/topic?topic=flights");
  await seeEventually(/^0in syncleader/, "tbody tr");
}

/**
 * Confirms a plan, and again if the cluster has changed since it was shown.
 * @type {() => Promise<void>}
 */
async function start() {
  await page.waitForURL(/\/plan/);
  const deadline = Date.now() + TIMEOUT_MS;
  while (!page.url().includes("done=started")) {
    assert.ok(Date.now() < deadline, "the plan keeps changing");
    await Promise.all([page.waitForEvent("load"), press("Start")]);
  }
}

/** @type {(principal: string, action: string, decision: string) => Promise<void>} */
async function ask(principal, action, decision) {
  await follow("Users");
  await fill("May", principal);
  await page.getByRole("combobox", { name: "Do" }).selectOption(action);
  await fill("Named", "flights");
  await press("Check");
  await see(decision, "#decision b");
  await checkScreen("users", `headwater user can ${action}`);
}

/** @type {() => Promise<void>} */
async function checkHostileText() {
  await page.goto("/records?topic=hostile&from=begin");
  for (const cell of [".key", ".value"]) assert.equal(await page.locator(`#records ${cell}`).first().textContent(), `${HOSTILE}\\xFF`);
  await follow("0:0");
  for (const part of ["#key", "#value", "td.data"]) assert.equal(await page.locator(part).textContent(), `${HOSTILE}\\xFF`);
  // As in Kafka, a name has U+FFFD in place of invalid UTF-8.
  const name = `${HOSTILE}\uFFFD`;
  assert.equal(await page.locator("th.data").textContent(), name);
  await checkScreen("hostile-record", "hostile");
  await follow("Next");
  await see("9007199254740993", "#value .literal");
  assert.equal(await page.locator("#value").textContent(), '{\n  "id": 9007199254740993,\n  "<b>": "</script>"\n}');
  await follow("Groups");
  await page.getByRole("link").filter({ hasText: name }).click();
  await checkScreen("hostile-group", "headwater group describe");
  assert.equal(await page.locator("h1 .exact").textContent(), name);
  assert.equal(await page.getByRole("rowheader").textContent(), name);
  await follow("Users");
  await page.waitForURL("/users");
  await seeEventually(name, "th");
}

/** @type {() => Promise<void>} */
async function walkRankings() {
  const first = "tbody tr:first-child";
  await follow("Overview");
  await see("<b>production", "#cluster");
  await follow("Largest topics");
  await see("photos", first);
  await follow("Records/s");
  await see("Records/s", "th[aria-sort=descending]");
  await seeEventually("clicks", first);
  await checkScreen("busiest", "headwater topic list");
  await follow("Records/s");
  await see("clicks", "tbody tr:last-child");
  await follow("Groups");
  await follow("Trend");
  await page.waitForURL("/groups?sort=-trend");
  await seeEventually(/falling-behind.*growing/, first);
  await seeEventually(/catching-up.*shrinking.*min to go/, "tr");
  await see(/partial.*unknown/, "tr");
  await checkScreen("trends", "headwater group list");
  await follow("default/partial");
  await see("Lag in recordsunknown", "dl");
  await see("Up to 1 record may be unread");
  await checkScreen("unknown-lag", "headwater group describe");
  await follow("Brokers");
  await follow("Broker");
  await see("broker-3", first);
}

/** @type {() => Promise<void>} */
async function walkChanges() {
  await follow("Topics");
  await follow("Create a topic…");
  await fill("Name", "orders");
  await fill("Partitions", "2");
  await fill("retention_ms", "30");
  await press("Create");
  await see(/retention_ms.*is not a time/, "[role=alert]");
  await checkScreen("create", "headwater topic create");
  await fill("retention_ms", "30d");
  await press("Create");
  await see("Partitions2", "dl");
  await follow("Settings");
  await see("retention_ms30d", "tr");

  await page.goto("/settings?topic=photos");
  await follow("Edit…");
  await fill("retention_ms", "1d");
  await press("Preview");
  await see("This deletes 0 of 1,200 records.");
  await press("Back");
  assert.equal(await page.getByLabel("retention_ms", { exact: true }).inputValue(), "1d");
  await fill("retention_ms", "1s");
  await press("Preview");
  await see("This deletes 1,200 of 1,200 records.");
  await checkScreen("edit", "headwater topic edit default/photos --retention=1s");
  await press("Apply and delete records");
  await see("retention_ms1stopic", "tr");

  await page.goto("/group?group=partial");
  await follow("Delete…");
  await see("This deletes 1 committed offset");
  await checkScreen("delete-group", "headwater group delete default/partial");
  await press("Delete");
  await see("The group was deleted.");
  assert.equal(await page.getByRole("link", { name: "default/partial" }).count(), 0);

  for (const path of ["/settings?topic=clicks", "/group?group=falling-behind"]) {
    await page.goto(path);
    await see(/resource streaming.* manages this/);
    assert.equal(await page.getByRole("link", { name: /Edit…|Delete…/ }).count(), 0);
  }
}

/** @type {() => Promise<void>} */
async function walkMirrors() {
  await page.goto("/");
  await follow("Mirrors");
  await see("1 mirroring", "tr");
  await checkScreen("mirrors", "headwater mirror list");
  await follow("old");
  await see("Lag in offsets0", "dl");
  await see("<img>", "td");
  await checkScreen("mirror", "headwater mirror describe old");
  await follow("default/orders");
  await see("This topic is read-only", ".notice");
  await checkScreen("mirrored-topic", "headwater topic describe default/orders");
  await follow("old");
  await page.waitForURL("/mirror?mirror=old");
}

/** @type {() => Promise<void>} */
async function walkQueues() {
  await page.goto("/");
  await follow("Queues");
  await checkScreen("queues", "headwater queue list");
  await follow("default/emails");
  await see("Backlog7", "dl");
  await checkScreen("queue", "headwater queue describe default/emails");
  await follow("Redrive…");
  await checkScreen("redrive", "headwater queue redrive default/emails");
  await press("Redrive");
  await see("appended 2 records", ".notice");
  await follow("Dead letters");
  await see("email-2", "tr");
}

/** @type {(user: string) => Promise<void>} */
async function logIn(user) {
  await fill("User", user);
  await fill("Password", `the-password-of-${user}`);
  await page.keyboard.press("Enter");
  await see(user, "#principal");
}

/** @type {() => Promise<void>} */
async function walkAll() {
  for (const walk of [walkTopics, walkRecords, walkGroups, walkPlans]) await walk();
}

try {
  if (scenario === "anonymous") {
    await walkAll();
    await ask("anonymous", "write", "Yes");
    await checkHostileText();
    await walkRankings();
    await walkChanges();
  } else if (scenario === "mirror") {
    await walkMirrors();
  } else if (scenario === "queue") {
    await walkQueues();
  } else if (scenario === "no-quorum") {
    await page.goto("/groups");
    await seeEventually(/coordinators do not respond.*offsets are kept.*majority/);
    assert.doesNotMatch(await page.locator("main").innerText(), /no such group/);
    await checkScreen("no-quorum", "headwater group list");
  } else if (scenario === "degraded") {
    await page.goto("/");
    await seeEventually("BROKER_FENCED", ".findings li");
    await seeEventually("2 of 3 brokers are up", "h1");
    await see("Remedy", ".findings li");
    await checkScreen("degraded", "headwater top");
  } else {
    await page.goto("/");
    await logIn("operator");
    await walkAll();
    await ask("reader", "read", "Yes");
    await ask("reader", "write", "No");
    await see("flights", "tr:has-text('reader')");
    await press("Log out");
    await logIn("reader");
    await see("flights");
    assert.doesNotMatch(await page.locator("body").innerText(), /salaries|Overview|Brokers|Mirrors/);
    await page.goto("/records?topic=flights");
    assert.equal(await page.getByRole("link", { name: "Produce" }).count(), 0);
    await page.goto("/records?topic=salaries");
    await see("Not allowed", "h1");
    await page.goto("/mirrors");
    await see("Not allowed", "h1");
  }
  assert.deepEqual(violations, []);
} catch (error) {
  process.stderr.write(`${page.url()}\n${await page.locator("body").innerText()}\n`);
  throw error;
} finally {
  await browser.close();
}
