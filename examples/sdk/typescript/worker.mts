import { Client } from "@headwater/client";

const client = new Client();
process.once("SIGTERM", () => void client.close());

await client.queues.declare("shipping", ["orders"]);
await client.worker("shipping", { concurrency: 8 }).run(async (job) => {
  if (!job.record.value?.length) await job.reject("the order is empty");
  else console.log(`shipped ${String(job.record.value)}`);
});
