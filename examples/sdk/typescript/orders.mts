import { Client } from "@headwater/client";

const client = new Client();
await client.producer("orders").send("tea", { key: "alice" });

for await (const records of client.group("billing", ["orders"])) {
  for (const { partition, offset, key, value } of records) {
    console.log(`${partition} ${offset} ${String(key)} ${String(value)}`);
  }
}
