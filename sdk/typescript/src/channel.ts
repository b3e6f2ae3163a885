import type { Socket } from "node:net";
import {
  type ChannelCredentials,
  type ChannelOptions,
  Client,
  type ClientDuplexStream,
  Metadata,
  type MethodDefinition,
} from "@grpc/grpc-js";
import { BACKOFF_MAX_MS } from "./backoff.js";
import { type Config, isLoopback } from "./config.js";
import { fromStatus } from "./errors.js";

const CHANNEL_OPTIONS: ChannelOptions = {
  "grpc.max_receive_message_length": 256 << 20,
  "grpc.max_reconnect_backoff_ms": BACKOFF_MAX_MS,
  "grpc.enable_retries": 0,
  "grpc.service_config_disable_resolution": 1,
  // The shared pool would give a new channel the frozen connection of the one that it replaces.
  "grpc.use_local_subchannel_pool": 1,
  // Node's window of 64 KiB would cost a large response many round trips.
  "grpc-node.flow_control_window": 4 << 20,
};

/** A broker limits the calls of one connection, by default to 1,024, and each topic's producer holds a stream. */
const STREAMS_PER_SOCKET_MAX = 100;

/**
 * The connection to one broker. Its sockets do not keep the process alive. A unary call does so with the timer of its
 * deadline, and the user of a stream needs a timer while it waits.
 */
export class Channel {
  readonly address: string;
  readonly certificate: string | undefined;
  readonly #client: Client;
  /** The open streams of each socket. The first is that of `#client`. */
  readonly #streamCounts = new Map<Client, number>();
  readonly #connect: () => Client;
  readonly #rack: string;

  constructor({ rack, transport }: Config, address: string) {
    const { credentials, certificate } = transport();
    // A proxy would see the plain-text login that is meant for this machine.
    const options = { ...CHANNEL_OPTIONS, "grpc.enable_http_proxy": isLoopback(address) ? 0 : 1 };
    this.#connect = () => new Client(`dns:${address}`, withUnreferencedSockets(credentials), options);
    this.#client = this.#connect();
    this.#streamCounts.set(this.#client, 0);
    this.#rack = rack;
    this.address = address;
    this.certificate = certificate;
  }

  call(
    path: string,
    request: Buffer,
    authorization: string | undefined,
    timeoutMs: number,
    signal: AbortSignal,
  ): Promise<Buffer> {
    const metadata = this.#metadata(authorization);
    const same = (bytes: Buffer) => bytes;
    const options = { deadline: Date.now() + timeoutMs };
    return new Promise((resolve, reject) => {
      const cancel = () => call.cancel();
      const call = this.#client.makeUnaryRequest(path, same, same, request, metadata, options, (error, response) => {
        signal.removeEventListener("abort", cancel);
        if (error) reject(fromStatus(error, this.address));
        else resolve(response as Buffer);
      });
      signal.addEventListener("abort", cancel);
    });
  }

  stream<Request, Response>(
    { path, requestSerialize, responseDeserialize }: MethodDefinition<Request, Response>,
    authorization: string | undefined,
  ): ClientDuplexStream<Request, Response> {
    const metadata = this.#metadata(authorization);
    const client = [...this.#streamCounts].find(([, count]) => count < STREAMS_PER_SOCKET_MAX)?.[0] ?? this.#connect();
    const count = (change: number) => this.#streamCounts.set(client, (this.#streamCounts.get(client) ?? 0) + change);
    const call = client.makeBidiStreamRequest(path, requestSerialize, responseDeserialize, metadata);
    count(1);
    return call.once("status", () => count(-1));
  }

  /** Calls that have started continue. */
  close(): void {
    for (const client of this.#streamCounts.keys()) client.close();
  }

  #metadata(authorization: string | undefined): Metadata {
    const metadata = new Metadata();
    if (authorization !== undefined) metadata.set("authorization", authorization);
    if (this.#rack !== "") metadata.set("headwater-rack", this.#rack);
    return metadata;
  }
}

/**
 * grpc-js references a socket while it has an open stream, so a program that does not close its client would never
 * end. There is no option for this, and only the credentials get to see the socket.
 */
function withUnreferencedSockets(credentials: ChannelCredentials): ChannelCredentials {
  const wrapped = Object.create(credentials) as ChannelCredentials;
  wrapped._createSecureConnector = (...parameters) => {
    const connector = credentials._createSecureConnector(...parameters);
    const connect = connector.connect.bind(connector);
    connector.connect = async (socket) => {
      const result = await connect(unreference(socket));
      unreference(result.socket);
      return result;
    };
    return connector;
  };
  return wrapped;
}

function unreference(socket: Socket): Socket {
  socket.ref = () => socket;
  return socket.unref();
}
