import { isIPv4, isIPv6 } from "node:net";
import { ChannelCredentials } from "@grpc/grpc-js";
import { loadContext } from "./contexts.js";
import { type Authorization, authorization, type Login, tlsTransport, type Transport } from "./credentials.js";
import { integer, invalidOption } from "./errors.js";
import { Tracing } from "./tracing.js";

const PORT_DEFAULT = 7650;

/** These options override the environment, which overrides the contexts file. */
export interface ClientOptions {
  /**
   * Addresses as `host:port`, `http://host:port` or `https://host:port`, in an array or separated by commas. If this
   * option is set, the client ignores the contexts file, including its CA and login. Default: `localhost:7650`.
   */
  endpoint?: string | readonly string[];
  /** The namespace of topics and groups whose names have no `/`. Default: the cluster's. */
  namespace?: string;
  /**
   * The client's rack or zone. The client switches to a broker in this rack, if there is one. Default:
   * `HEADWATER_CLIENT_RACK`.
   */
  rack?: string;
  /** A PEM file with the CAs to trust in place of Node's. It turns TLS on. */
  caFile?: string;
  login?: Login;
  /**
   * Allows sending a password or a token to other machines without TLS. Set it if a service mesh encrypts the traffic.
   */
  tlsTerminatedElsewhere?: boolean;
  /** The timeout of one attempt. If a request lets the broker wait for records, that wait is added. Default: 10,000. */
  requestTimeoutMs?: number;
  /** The time after which a failing request is no longer repeated. Default: 120,000. */
  retryTimeoutMs?: number;
  /** Receives warnings about retries, failed records and a group's conditions. Default: `console`. */
  logger?: { warn(message: string): void };
  /**
   * Passes OpenTelemetry's trace context from producers to handlers, in record headers. Needs `@opentelemetry/api`.
   * Default: false.
   */
  tracing?: boolean;
}

export interface Config extends Required<Pick<ClientOptions, "requestTimeoutMs" | "retryTimeoutMs" | "logger">> {
  addresses: string[];
  namespace: string;
  rack: string;
  /** True if a password or token is sent without encryption. The client may then connect only to loopback addresses. */
  isLoopbackOnly: boolean;
  transport: () => Transport;
  authorization: Authorization | undefined;
  tracing: Tracing | undefined;
}

export function resolveConfig(options: ClientOptions, env: NodeJS.ProcessEnv): Config {
  const variable = (name: string) => env[`HEADWATER_${name}`] || undefined;
  const override = options.endpoint?.toString() ?? variable("ENDPOINT");
  const context = override === undefined ? loadContext(env) : undefined;
  const endpoints = (override ?? context?.endpoint ?? "localhost").split(",").map(parseEndpoint);
  const caFile = options.caFile ?? variable("CA_FILE") ?? context?.caFile;
  const envLogin = {
    user: variable("USER"),
    passwordFile: variable("PASSWORD_FILE"),
    tokenFile: variable("TOKEN_FILE"),
  };
  const login = mergeLogins(options.login ?? {}, mergeLogins(envLogin, context?.login ?? {}));
  if (login.clientKey !== undefined && login.clientCert === undefined)
    throw invalidOption("clientKey needs clientCert");

  const usesTls = (caFile ?? login.clientCert) !== undefined || endpoints.some((it) => it.scheme === "https");
  if (usesTls && endpoints.some((it) => it.scheme === "http")) {
    throw invalidOption("endpoint has the scheme http, but a PEM file or another address turns TLS on; write https");
  }
  const addresses = endpoints.map((it) => it.address);
  const header = authorization(login);
  const remote = addresses.find((address) => !isLoopback(address));
  const isLoopbackOnly = header !== undefined && !usesTls && !options.tlsTerminatedElsewhere;
  if (isLoopbackOnly && remote) {
    throw invalidOption(`the login would reach ${remote} in plain text; set caFile, https or tlsTerminatedElsewhere`);
  }
  const rack = options.rack ?? variable("CLIENT_RACK") ?? "";
  if (!/^[ -~]{0,255}$/.test(rack)) throw invalidOption("rack must be at most 255 printable ASCII characters");
  return {
    addresses,
    rack,
    isLoopbackOnly,
    namespace: options.namespace ?? variable("NAMESPACE") ?? context?.namespace ?? "",
    transport: usesTls ? tlsTransport(caFile, login) : () => ({ credentials: ChannelCredentials.createInsecure() }),
    authorization: header,
    requestTimeoutMs: integer("requestTimeoutMs", options.requestTimeoutMs ?? 10_000, 1),
    retryTimeoutMs: integer("retryTimeoutMs", options.retryTimeoutMs ?? 120_000, 0),
    logger: options.logger ?? console,
    tracing: options.tracing ? new Tracing() : undefined,
  };
}

/**
 * Merges two logins, of which `login` takes precedence over `weaker`. If `login` has a password but no user, it takes
 * the user of `weaker`. If it has a user but no password, it takes the password file of `weaker`, unless `weaker` names
 * a different user.
 */
function mergeLogins(login: Login, weaker: Login): Login {
  if (Object.values(login).every((value) => value === undefined)) return weaker;
  if ((login.password ?? login.passwordFile) !== undefined) return { ...login, user: login.user ?? weaker.user };
  const isSameUser = login.user !== undefined && login.user === (weaker.user ?? login.user);
  return isSameUser ? { ...login, passwordFile: weaker.passwordFile } : login;
}

function parseEndpoint(untrimmed: string): { scheme: string | undefined; address: string } {
  const endpoint = untrimmed.trim();
  if (endpoint.includes("@")) throw invalidOption("endpoint must be host:port; put credentials into login");
  const [, prefix, authority = ""] = /^(?:(.*?):\/\/)?(.*?)\/*$/.exec(endpoint) ?? [];
  const scheme = prefix?.toLowerCase();
  if (scheme !== undefined && scheme !== "http" && scheme !== "https") {
    throw invalidOption(`endpoint ${endpoint} has the scheme ${scheme}; only http and https are supported`);
  }
  if (authority === "") throw invalidOption("endpoint has an empty address; give host:port");
  if (isIPv6(authority)) return { scheme, address: `[${authority}]:${PORT_DEFAULT}` };
  const [, host, port = PORT_DEFAULT] = /^([\w.~-]+|\[[\da-f:.]+\])(?::(\d+))?$/i.exec(authority) ?? [];
  if (host === undefined || Number(port) < 1 || Number(port) > 65535) {
    throw invalidOption(`endpoint ${endpoint} is not host:port with a port from 1 to 65535`);
  }
  return { scheme, address: `${host}:${port}` };
}

export function isLoopback(address: string): boolean {
  const host = address.slice(0, address.lastIndexOf(":")).toLowerCase();
  return host === "localhost" || host === "[::1]" || (isIPv4(host) && host.startsWith("127."));
}
