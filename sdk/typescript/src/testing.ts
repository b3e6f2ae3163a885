// A real broker for an application's tests. It needs a POSIX system.
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { accessSync, closeSync, constants, mkdtempSync, openSync, readFileSync, rmSync, statSync } from "node:fs";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { delimiter, join, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { Client } from "./client.js";
import { type ClientOptions, resolveConfig } from "./config.js";
import { Connection } from "./connection.js";
import { hasReason, invalidOption, isTransient, messageOf } from "./errors.js";
import { ProducerServiceService } from "./gen/headwater/v1/producer_service.js";

const START_TIMEOUT_MS = 60_000;
const START_ATTEMPTS = 3;
const PROBE_INTERVAL_MS = 25;
const LOG_TAIL_LENGTH = 4000;
/**
 * A shell script that cleans up after the test process. It reads broker process ids from its input, which closes when
 * the test process ends, even by SIGKILL. The script then kills the last broker, and deletes the directory `$0`.
 */
const GUARD_SCRIPT = 'while read -r line; do pid=$line; done; [ -z "$pid" ] || kill -9 "$pid"; rm -rf "$0"';

export interface TestBrokerOptions {
  /** The path of `headwater`. Default: `HEADWATER_PROGRAM`, or else the one in `PATH`. */
  program?: string;
  /** Settings of the broker, such as `{ default_namespace: "shop" }`. */
  settings?: Readonly<Record<string, string>>;
}

/** A broker on free ports of 127.0.0.1, with a temporary directory. If this process ends, the broker is killed. */
export class TestBroker implements AsyncDisposable {
  /** The address for `new Client({ endpoint })`. */
  readonly endpoint: string;
  /** The address for Kafka clients. */
  readonly kafkaEndpoint: string;
  readonly #program: string;
  readonly #settings: Record<string, string>;
  readonly #directory = mkdtempSync(join(tmpdir(), "headwater-"));
  readonly #guard: ChildProcess;
  readonly #clients: Client[] = [];
  #process: ChildProcess | undefined;
  #isClosed = false;

  private constructor(program: string, [endpoint = "", kafkaEndpoint = ""]: string[], options: TestBrokerOptions) {
    this.endpoint = endpoint;
    this.kafkaEndpoint = kafkaEndpoint;
    this.#program = program;
    this.#settings = {
      data_dir: join(this.#directory, "data"),
      "listen.client": endpoint,
      "listen.kafka": kafkaEndpoint,
      "listen.http": "127.0.0.1:0",
      "listen.web": "none",
      ...options.settings,
    };
    // `detached` gives the cleanup script its own process group, so that Ctrl-C does not kill it.
    const stdio = ["pipe", "ignore", "ignore"] as const;
    this.#guard = spawn("/bin/sh", ["-c", GUARD_SCRIPT, this.#directory], { stdio: [...stdio], detached: true });
    this.#guard.unref();
    (this.#guard.stdin as Socket).unref();
  }

  /** Resolves once the broker serves clients. */
  static async start(options: TestBrokerOptions = {}): Promise<TestBroker> {
    const program = findProgram(options.program ?? process.env.HEADWATER_PROGRAM);
    for (let attempt = 1; ; attempt++) {
      const broker = new TestBroker(program, await freeAddresses(2), options);
      try {
        await broker.restart();
        return broker;
      } catch (error) {
        await broker.close();
        // Another process can take a port before the broker binds it.
        if (attempt === START_ATTEMPTS || !/in use/i.test(messageOf(error))) throw error;
      }
    }
  }

  /** The id of the broker's process, while it runs. */
  get pid(): number | undefined {
    return this.#process?.pid;
  }

  /** Creates a client of this broker. Closing the broker closes the client too. */
  client(options: ClientOptions = {}): Client {
    const client = new Client({ endpoint: this.endpoint, ...options });
    this.#clients.push(client);
    return client;
  }

  /** Kills the broker, or stops it gracefully with `SIGTERM`. A `restart` uses the same data and addresses. */
  async stop(signal: "SIGKILL" | "SIGTERM" = "SIGKILL"): Promise<void> {
    const child = this.#process;
    if (!child) return;
    child.ref();
    child.kill(signal);
    await once(child, "exit");
  }

  /** Starts the broker again, and stops it first if it runs. */
  async restart(): Promise<void> {
    if (this.#isClosed) throw invalidOption("the test broker is closed; start another");
    await this.stop();
    const settings = Object.entries(this.#settings).flatMap(([key, value]) => ["--set", `${key}=${value}`]);
    // The `HEADWATER_` variables are meant for the clients, but the broker would read them as its own settings.
    const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith("HEADWATER_")));
    const logFile = join(this.#directory, "log");
    const log = openSync(logFile, "w");
    // The program `headwater` runs as a broker if it is started under this name.
    const argv0 = "headwater-broker";
    const child = spawn(this.#program, ["--form", ...settings], { argv0, env, stdio: ["ignore", log, log] });
    closeSync(log);
    await once(child, "spawn");
    child.unref();
    this.#setProcess(child);
    child.once("exit", () => this.#setProcess(undefined));
    if (await this.#waitUntilServing()) return;
    await this.stop();
    throw new Error(
      `the broker has not started; its log ends with:\n${readFileSync(logFile, "utf8").slice(-LOG_TAIL_LENGTH)}`,
    );
  }

  /** Closes the clients without reporting their failures, ends the broker, and deletes its data. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.allSettled(this.#clients.splice(0).map((client) => client.close({ timeoutMs: 0 })));
    await this.stop();
    rmSync(this.#directory, { recursive: true, force: true });
    this.#guard.stdin?.end();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #setProcess(child: ChildProcess | undefined): void {
    this.#process = child;
    this.#guard.stdin?.write(`${child?.pid ?? ""}\n`);
  }

  /**
   * Polls `InitProducer` until the broker answers it. Issuing a producer id shows that the broker can write metadata.
   */
  async #waitUntilServing(): Promise<boolean> {
    const connection = new Connection(resolveConfig({ endpoint: this.endpoint }, {}));
    const giveUpAt = performance.now() + START_TIMEOUT_MS;
    try {
      while (this.#process && performance.now() < giveUpAt) {
        try {
          await connection.call(ProducerServiceService.initProducer, { producerName: "" }, { retries: false });
          return true;
        } catch (error) {
          if (hasReason(error, "LOGIN_REQUIRED", "DENIED")) return true;
          if (!isTransient(error)) throw error;
        }
        await sleep(PROBE_INTERVAL_MS);
      }
      return false;
    } finally {
      connection.close();
    }
  }
}

function findProgram(given: string | undefined): string {
  const inPath = (process.env.PATH ?? "").split(delimiter).map((directory) => join(directory, "headwater"));
  const program = (given ? [given] : inPath).find(isExecutable);
  if (program !== undefined) return resolve(program);
  const problem = given ? `${given} is not an executable file` : "headwater is not in PATH";
  throw invalidOption(`${problem}; install Headwater, or set HEADWATER_PROGRAM to the path of the program`);
}

function isExecutable(path: string): boolean {
  try {
    accessSync(path, constants.X_OK);
    return statSync(path).isFile();
  } catch {
    return false;
  }
}

async function freeAddresses(count: number): Promise<string[]> {
  const servers = Array.from({ length: count }, () => createServer().listen(0, "127.0.0.1"));
  await Promise.all(servers.map((server) => once(server, "listening")));
  const addresses = servers.map((server) => `127.0.0.1:${(server.address() as AddressInfo).port}`);
  await Promise.all(servers.map((server) => once(server.close(), "close")));
  return addresses;
}
