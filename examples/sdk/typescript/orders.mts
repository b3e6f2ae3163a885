import { Client } from "@headwater/client";

const client = new Client();
process.once("SIGINT", () => void client.close());
await client.producer("orders").send("tea", { key: "alice" });

await client.group("billing", ["orders"]).each(({ topicName, partition, offset, key, value }) => {
  console.log(`${topicName} ${partition} ${offset} ${String(key)} ${String(value)}`);
});
