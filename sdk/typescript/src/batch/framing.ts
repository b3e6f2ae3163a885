// The generated protobuf code copies a record batch up to twice for each message. This file defines the methods
// `ProduceStream` and `Consume` with serializers that avoid the extra copies.
import { BinaryReader, BinaryWriter, WireType } from "@bufbuild/protobuf/wire";
import type { MethodDefinition } from "@grpc/grpc-js";
import {
  type ConsumeRequest,
  ConsumeResponse,
  ConsumerServiceService,
  PartitionData,
} from "../gen/headwater/v1/consumer_service.js";
import {
  ProducerServiceService,
  ProduceStreamBatch,
  type ProduceStreamRequest,
  type ProduceStreamResponse,
} from "../gen/headwater/v1/producer_service.js";

/** The protobuf field numbers of `ProduceStreamRequest.batch` and `ConsumeResponse.data`. */
const REQUEST_BATCH_FIELD = 2;
const RESPONSE_DATA_FIELD = 1;
/** The protobuf field number of `ProduceStreamBatch.batch` and of `PartitionData.batches`. */
const BATCHES_FIELD = 15;

export const PRODUCE_STREAM: MethodDefinition<ProduceStreamRequest, ProduceStreamResponse> = {
  ...ProducerServiceService.produceStream,
  requestSerialize(request) {
    if (!request.batch?.batch.length) return ProducerServiceService.produceStream.requestSerialize(request);
    const { batch } = request.batch;
    const others = ProduceStreamBatch.encode({ ...request.batch, batch: Buffer.alloc(0) });
    const inner = others.tag(BATCHES_FIELD, WireType.LengthDelimited).uint32(batch.length).finish();
    const outer = new BinaryWriter().tag(REQUEST_BATCH_FIELD, WireType.LengthDelimited);
    return Buffer.concat([outer.uint32(inner.length + batch.length).finish(), inner, batch]);
  },
};

export const CONSUME: MethodDefinition<ConsumeRequest, ConsumeResponse> = {
  ...ConsumerServiceService.consume,
  responseDeserialize(bytes) {
    const data = cutField(bytes, RESPONSE_DATA_FIELD);
    const batches = data && cutField(data.value, BATCHES_FIELD);
    if (!data || !batches) return ConsumeResponse.decode(bytes);
    const message = ConsumeResponse.decode(data.others);
    message.data = { ...PartitionData.decode(batches.others), batches: batches.value };
    return message;
  },
};

/**
 * Splits a protobuf message. `value` is the length-delimited field with the given number, and shares the message's
 * memory. `others` is a copy of all other fields.
 */
function cutField(message: Buffer, number: number): { value: Buffer; others: Buffer } | undefined {
  const reader = new BinaryReader(message);
  while (reader.pos < reader.len) {
    const start = reader.pos;
    const [field, type] = reader.tag();
    if (field !== number) {
      reader.skip(type, field);
      continue;
    }
    const { length } = reader.bytes();
    const value = message.subarray(reader.pos - length, reader.pos);
    return { value, others: Buffer.concat([message.subarray(0, start), message.subarray(reader.pos)]) };
  }
  return undefined;
}
