// The layout of Kafka's record batch, format v2. All fixed-width fields are big-endian.

/** The byte position of each field of the header. */
export const Field = {
  BASE_OFFSET: 0,
  LENGTH: 8,
  LEADER_EPOCH: 12,
  MAGIC: 16,
  CRC: 17,
  ATTRIBUTES: 21,
  LAST_OFFSET_DELTA: 23,
  BASE_TIMESTAMP: 27,
  MAX_TIMESTAMP: 35,
  PRODUCER_ID: 43,
  PRODUCER_EPOCH: 51,
  BASE_SEQUENCE: 53,
  RECORD_COUNT: 57,
} as const;

/** The bits of `Field.ATTRIBUTES`. */
export const Attribute = { CODEC: 0x07, APPEND_TIME: 0x08, CONTROL: 0x20 } as const;

export const HEADER_BYTES = 61;
export const MAGIC = 2;
