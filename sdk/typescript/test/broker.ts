// An in-process gRPC server whose calls a test receives and completes one at a time.
import { EventEmitter, on } from "node:events";
import type { TestContext } from "node:test";
import { promisify } from "node:util";
import { BinaryWriter, WireType } from "@bufbuild/protobuf/wire";
import * as grpc from "@grpc/grpc-js";
import { Client, type ClientOptions } from "../src/index.js";

for (const name of Object.keys(process.env)) {
  if (name.startsWith("HEADWATER_")) Reflect.deleteProperty(process.env, name);
}

type DeepPartial<T> = T extends Buffer | bigint ? T : { [Key in keyof T]?: DeepPartial<T[Key]> };

interface Failure {
  reason?: string;
  metadata?: Record<string, string>;
  retryAfterMs?: number;
}

export interface Call<Request, Response> {
  request: Request;
  peer: string;
  authorization: unknown;
  respond(response: DeepPartial<Response>): void;
  fail(code: grpc.status, failure?: Failure): void;
}

/** A stream that the client has opened. */
export interface Duplex<Request, Response> {
  next(): Promise<Request>;
  write(response: DeepPartial<Response>): void;
  fail(code: grpc.status, failure?: Failure): void;
  end(): void;
}

export class Broker {
  address = "";
  readonly #server = new grpc.Server();
  readonly #events = new EventEmitter();
  readonly #clients: Client[] = [];

  static async start(t: TestContext): Promise<Broker> {
    const broker = new Broker();
    const bind = promisify(broker.#server.bindAsync.bind(broker.#server));
    broker.address = `127.0.0.1:${await bind("127.0.0.1:0", grpc.ServerCredentials.createInsecure())}`;
    t.after(async () => {
      await Promise.allSettled(broker.#clients.map((client) => client.close({ timeoutMs: 0 })));
      broker.#server.forceShutdown();
    });
    return broker;
  }

  client(options: ClientOptions = {}): Client {
    const client = new Client({ endpoint: this.address, logger: { warn() {} }, ...options });
    this.#clients.push(client);
    return client;
  }

  /** Returns a function that waits for the method's next call. `type` fills in the fields that a response omits. */
  serve<Request, Response>(
    method: grpc.MethodDefinition<Request, Response>,
    type: { create(partial: never): Response },
  ): () => Promise<Call<Request, Response>> {
    const handle: grpc.handleUnaryCall<Request, Response> = (call, callback) => {
      this.#events.emit(method.path, {
        request: call.request,
        peer: call.getPeer(),
        authorization: call.metadata.get("authorization")[0],
        respond: (response) => callback(null, type.create(response as never)),
        fail: (code, failure = {}) => callback({ code, details: "it failed", metadata: trailers(failure) }),
      } satisfies Call<Request, Response>);
    };
    this.#server.register(method.path, handle, method.responseSerialize, method.requestDeserialize, "unary");
    const calls = on(this.#events, method.path);
    return async () => ((await calls.next()).value as [Call<Request, Response>])[0];
  }

  /** Responds to every call of a method at once. */
  answer<Request, Response>(
    method: grpc.MethodDefinition<Request, Response>,
    type: { create(partial: never): Response },
    respond: (request: Request) => DeepPartial<Response>,
  ): void {
    const handle: grpc.handleUnaryCall<Request, Response> = (call, callback) =>
      callback(null, type.create(respond(call.request) as never));
    this.#server.register(method.path, handle, method.responseSerialize, method.requestDeserialize, "unary");
  }

  /** Returns a function that waits for the method's next stream. */
  serveStream<Request, Response>(
    method: grpc.MethodDefinition<Request, Response>,
    type: { create(partial: never): Response },
  ): () => Promise<Duplex<Request, Response>> {
    const handle: grpc.handleBidiStreamingCall<Request, Response> = (call) => {
      const requests = on(call, "data");
      this.#events.emit(method.path, {
        next: async () => ((await requests.next()).value as [Request])[0],
        write: (response) => call.write(type.create(response as never)),
        fail: (code, failure = {}) => call.emit("error", { code, details: "it failed", metadata: trailers(failure) }),
        end: () => call.end(),
      } satisfies Duplex<Request, Response>);
    };
    this.#server.register(method.path, handle, method.responseSerialize, method.requestDeserialize, "bidi");
    const streams = on(this.#events, method.path);
    return async () => ((await streams.next()).value as [Duplex<Request, Response>])[0];
  }
}

function trailers({ reason, metadata = {}, retryAfterMs }: Failure): grpc.Metadata {
  const field = (number: number, ...parts: (string | Uint8Array)[]) =>
    new BinaryWriter()
      .tag(number, WireType.LengthDelimited)
      .bytes(Buffer.concat(parts.map((part) => Buffer.from(part))))
      .finish();
  const detail = (type: string, ...fields: Uint8Array[]) =>
    field(3, field(1, `type.googleapis.com/google.rpc.${type}`), field(2, ...fields));

  const details = [];
  if (reason !== undefined) {
    const entries = Object.entries(metadata).map(([key, value]) => field(3, field(1, key), field(2, value)));
    details.push(detail("ErrorInfo", field(1, reason), field(2, "headwater.dev"), ...entries));
  }
  if (retryAfterMs !== undefined) {
    const duration = new BinaryWriter().tag(1, WireType.Varint).int64(Math.floor(retryAfterMs / 1000));
    duration.tag(2, WireType.Varint).int32((retryAfterMs % 1000) * 1e6);
    details.push(detail("RetryInfo", field(1, duration.finish())));
  }
  const result = new grpc.Metadata();
  result.set("grpc-status-details-bin", Buffer.concat(details));
  return result;
}
