// The step `read` of ../README.md with @platformatic/kafka 1.16, from the start of a topic.
import { randomUUID } from 'node:crypto'

import { Consumer, stringDeserializers } from '@platformatic/kafka'

const [bootstrap, step, topic, count, since] = process.argv.slice(2)
if (step !== 'read' || since !== '0') throw new Error('usage: BOOTSTRAP read TOPIC COUNT 0')

const consumer = new Consumer({
  clientId: 'platformatic',
  groupId: randomUUID(),
  bootstrapBrokers: bootstrap.split(','),
  deserializers: stringDeserializers,
  isolationLevel: process.env.ISOLATION_LEVEL === 'read_committed' ? 'READ_COMMITTED' : 'READ_UNCOMMITTED',
  // The default gives up before a new cluster has a group coordinator.
  retries: 60,
})
let remaining = Number(count)
for await (const message of await consumer.consume({ topics: [topic], mode: 'earliest', autocommit: false })) {
  const { partition, offset, timestamp, key, value, headers } = message
  // This version delivers transaction markers as records, also from Kafka.
  if (['\0\0\0\0', '\0\0\0\x01'].includes(key) && value.length === 6) continue
  const line = {
    partition,
    offset: Number(offset),
    timestamp: Number(timestamp),
    key,
    // It does not distinguish null from an empty value.
    value: value || null,
    headers: Object.fromEntries(headers),
  }
  console.log(JSON.stringify(line))
  if (--remaining === 0) break
}
await consumer.close(true)
