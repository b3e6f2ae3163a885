// The steps of ../README.md with KafkaJS.

import { randomUUID } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { createInterface } from 'node:readline'
import { promisify } from 'node:util'
import { zstdCompress, zstdDecompress } from 'node:zlib'

import kafkajs from 'kafkajs'
// @ts-expect-error: the package has no type declarations.
import snappy from 'kafkajs-snappy'
import { compressFrame, decompressFrame } from 'lz4-napi'

const { CompressionCodecs, CompressionTypes, ConfigResourceTypes, Kafka, logLevel } = kafkajs

// KafkaJS includes only gzip. The other codecs are plugins.
CompressionCodecs[CompressionTypes.Snappy] = snappy
CompressionCodecs[CompressionTypes.LZ4] = () => ({
  compress: (/** @type {{ buffer: Buffer }} */ { buffer }) => compressFrame(buffer),
  decompress: decompressFrame,
})
CompressionCodecs[CompressionTypes.ZSTD] = () => ({
  compress: (/** @type {{ buffer: Buffer }} */ { buffer }) => promisify(zstdCompress)(buffer),
  decompress: promisify(zstdDecompress),
})

/** @type {Record<string, kafkajs.CompressionTypes>} */
const CODECS = {
  none: CompressionTypes.None,
  gzip: CompressionTypes.GZIP,
  snappy: CompressionTypes.Snappy,
  lz4: CompressionTypes.LZ4,
  zstd: CompressionTypes.ZSTD,
}

const COMMIT_INTERVAL_MS = 200
const readUncommitted = process.env.ISOLATION_LEVEL !== 'read_committed'

const [bootstrap, step, topic, ...args] = process.argv.slice(2)
const timeouts = JSON.parse(process.env.CLIENT_TIMEOUTS ?? '{}')
const { requestTimeout, metadataMaxAge, sessionTimeout, 'retry.retries': retries } = timeouts
const kafka = new Kafka({
  brokers: bootstrap.split(','),
  logLevel: logLevel.ERROR,
  logCreator: () => toStandardError,
  ...loginSettings(),
  requestTimeout,
})

/** @returns {Pick<kafkajs.KafkaConfig, 'ssl' | 'sasl'>} */
function loginSettings() {
  if (!process.env.LOGIN_CA_FILE) {
    return {}
  }
  const readFile = (/** @type {string} */ variable) => readFileSync(process.env[variable] ?? '', 'utf8')
  const ca = readFile('LOGIN_CA_FILE')
  const mechanism = process.env.LOGIN_MECHANISM?.toLowerCase()
  if (!mechanism) {
    return { ssl: { ca, cert: readFile('LOGIN_CERT_FILE'), key: readFile('LOGIN_KEY_FILE') } }
  }
  const secret = readFile('LOGIN_SECRET_FILE')
  const sasl =
    mechanism === 'oauthbearer'
      ? { mechanism, oauthBearerProvider: async () => ({ value: secret }) }
      : { mechanism, username: process.env.LOGIN_USER, password: secret }
  return { ssl: { ca }, sasl: /** @type {kafkajs.SASLOptions} */ (sasl) }
}

/** @param {kafkajs.LogEntry} entry */
function toStandardError(entry) {
  process.stderr.write(`${JSON.stringify(entry.log)}\n`)
}

/** @param {object} line */
function printJson(line) {
  process.stdout.write(`${JSON.stringify(line)}\n`)
}

/** @param {string} codec */
async function produce(codec) {
  const producer = kafka.producer({ idempotent: true, maxInFlightRequests: 1, metadataMaxAge })
  await producer.connect()
  let partialLine = ''
  for await (const chunk of process.stdin.setEncoding('utf8')) {
    const lines = (partialLine + chunk).split('\n')
    partialLine = lines.pop() ?? ''
    const messages = lines.map((line) => JSON.parse(line))
    // One partition per call. On a retry KafkaJS skips the brokers that have responded, and with them the records of a
    // partition whose leadership has moved there.
    for (const partition of new Set(messages.map((message) => message.partition))) {
      await send(producer, codec, messages.filter((message) => message.partition === partition))
    }
  }
  await producer.disconnect()
}

/**
 * Sends records as one request and prints the offset of each.
 *
 * @param {kafkajs.Producer} producer
 * @param {string} codec
 * @param {(kafkajs.Message & { key: string, partition: number })[]} messages
 */
async function send(producer, codec, messages) {
  try {
    const results = await producer.send({ topic, compression: CODECS[codec], messages })
    for (const { partition, baseOffset } of results) {
      messages
        .filter((message) => message.partition === partition)
        .forEach(({ key }, index) => printJson({ key, partition, offset: Number(baseOffset) + index }))
    }
  } catch (error) {
    messages.forEach(({ key }) => printJson({ key, error: String(error) }))
  }
}

/**
 * KafkaJS can only consume in a group, so this creates one and sets its start offsets.
 *
 * @param {number} count
 * @param {number} since
 */
async function read(count, since) {
  const groupId = `reader-${randomUUID()}`
  const admin = kafka.admin()
  await admin.connect()
  const partitions = await admin.fetchTopicOffsetsByTimestamp(topic, since)
  await admin.setOffsets({ groupId, topic, partitions })
  await admin.disconnect()
  await readInGroup(count, groupId)
}

/**
 * @param {number} count
 * @param {string} groupId
 */
async function readInGroup(count, groupId) {
  const consumer = kafka.consumer({ groupId, readUncommitted, metadataMaxAge })
  await consumer.connect()
  await consumer.subscribe({ topic, fromBeginning: true })
  let remaining = count
  /** @type {Map<number, kafkajs.TopicPartitionOffsetAndMetadata>} */
  const nextOffsets = new Map()
  await new Promise((resolve, reject) => {
    /** @param {kafkajs.EachMessagePayload} payload */
    const eachMessage = async ({ partition, message }) => {
      // Nothing is committed before the end, so a member that rejoins gets records again.
      if (remaining === 0 || Number(message.offset) < Number(nextOffsets.get(partition)?.offset ?? 0)) {
        return
      }
      remaining -= 1
      printMessage(partition, message)
      nextOffsets.set(partition, { topic, partition, offset: String(Number(message.offset) + 1) })
      if (remaining === 0) {
        await consumer.commitOffsets([...nextOffsets.values()])
        resolve(undefined)
      }
    }
    consumer.run({ autoCommit: false, eachMessage }).catch(reject)
  })
  await consumer.disconnect()
}

/**
 * Reads with automatic commits. The promise never resolves.
 *
 * @param {string} groupId
 * @param {string | undefined} offset the offset to seek to in partition 0
 */
async function follow(groupId, offset) {
  const retry = retries === undefined ? undefined : { retries }
  const consumer = kafka.consumer({ groupId, readUncommitted, metadataMaxAge, sessionTimeout, retry })
  await consumer.connect()
  await consumer.subscribe({ topic, fromBeginning: true })
  await consumer.run({
    autoCommitInterval: COMMIT_INTERVAL_MS,
    eachMessage: async ({ partition, message }) => printMessage(partition, message),
  })
  if (offset) {
    consumer.seek({ topic, partition: 0, offset })
  }
  await new Promise(() => {})
}

/** @param {string} groupId */
async function reset(groupId) {
  const admin = kafka.admin()
  await admin.connect()
  await admin.resetOffsets({ groupId, topic, earliest: true })
  const [{ partitions }] = await admin.fetchOffsets({ groupId, topics: [topic] })
  printJson({ offsets: partitions.map(({ offset }) => Number(offset)) })
  await admin.disconnect()
}

/**
 * @param {number} partition
 * @param {kafkajs.KafkaMessage} message
 */
function printMessage(partition, { offset, timestamp, key, value, headers = {} }) {
  const texts = Object.entries(headers).map(([name, header]) => [name, String(header)])
  printJson({
    partition,
    offset: Number(offset),
    timestamp: Number(timestamp),
    key: String(key),
    value: value && String(value),
    headers: Object.fromEntries(texts),
  })
}

/** @param {string} source */
async function transact(source) {
  const producer = kafka.producer({ transactionalId: topic, metadataMaxAge })
  /** @type {kafkajs.Transaction} */
  let transaction
  /** @type {Record<string, (words: string[]) => Promise<unknown>>} */
  const commands = {
    begin: async () => (transaction = await producer.transaction()),
    send: (keys) => transaction.send({ topic, messages: keys.map((key) => ({ key, value: key })) }),
    offset: ([offset]) =>
      transaction.sendOffsets({ consumerGroupId: source, topics: [{ topic: source, partitions: [{ partition: 0, offset }] }] }),
    commit: () => transaction.commit(),
    abort: () => transaction.abort(),
  }
  try {
    await producer.connect()
    for await (const line of createInterface({ input: process.stdin })) {
      const [command, ...words] = line.split(' ')
      await commands[command](words)
      printJson({ done: command })
    }
  } catch (error) {
    printJson({ error: String(error) })
  }
  await producer.disconnect()
}

async function administer() {
  const admin = kafka.admin()
  await admin.connect()
  const configEntries = [{ name: 'max.message.bytes', value: '2000000' }]
  await admin.createTopics({ topics: [{ topic, numPartitions: 2, configEntries }] })
  await printTopic(admin)
  // KafkaJS only supports AlterConfigs, which replaces all settings.
  configEntries.push({ name: 'retention.ms', value: '3600000' })
  const resource = { type: ConfigResourceTypes.TOPIC, name: topic }
  await admin.alterConfigs({ validateOnly: false, resources: [{ ...resource, configEntries }] })
  await admin.createPartitions({ topicPartitions: [{ topic, count: 4 }] })
  await printTopic(admin)
  await admin.deleteTopics({ topics: [topic] })
  printJson({ exists: (await admin.listTopics()).includes(topic) })
  await admin.disconnect()
}

/** @param {kafkajs.Admin} admin */
async function printTopic(admin) {
  const { topics } = await admin.fetchTopicMetadata({ topics: [topic] })
  const configNames = ['max.message.bytes', 'retention.ms']
  const resources = [{ type: ConfigResourceTypes.TOPIC, name: topic, configNames }]
  const described = await admin.describeConfigs({ includeSynonyms: false, resources })
  const configs = described.resources[0].configEntries
  const values = Object.fromEntries(configs.map(({ configName, configValue }) => [configName, configValue]))
  printJson({ partitions: topics[0].partitions.length, ...values })
}

switch (step) {
  case 'produce':
    await produce(args[0])
    break
  case 'read':
    await read(Number(args[0]), Number(args[1]))
    break
  case 'group':
    await readInGroup(Number(args[0]), args[1])
    break
  case 'follow':
    await follow(args[0], args[1])
    break
  case 'reset':
    await reset(args[0])
    break
  case 'admin':
    await administer()
    break
  case 'transact':
    await transact(args[0])
    break
  default:
    throw new Error(`unknown step: ${step}`)
}

// After a broker restart, disconnect() can leave a connection open, which keeps Node running.
process.stdout.write('', () => process.exit())
