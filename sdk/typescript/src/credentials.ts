import { isUtf8 } from "node:buffer";
import { closeSync, openSync, readFileSync, readSync } from "node:fs";
import { ChannelCredentials } from "@grpc/grpc-js";
import { invalidOption, messageOf } from "./errors.js";

const REREAD_AFTER_MS = 1000;
const SECRET_BYTES_MAX = 15 << 10;

/** A user with a password, or a token, and optionally a client certificate. Files may be replaced at any time. */
export interface Login {
  user?: string;
  /** If this is a function, the client calls it for every attempt of a request. */
  password?: string | (() => string);
  passwordFile?: string;
  /** If this is a function, the client calls it for every attempt of a request. */
  token?: string | (() => string);
  tokenFile?: string;
  /** A PEM file, which turns TLS on. */
  clientCert?: string;
  /** A PEM file. Default: the certificate's file. */
  clientKey?: string;
}

/** Returns the `authorization` header. With `reread`, it bypasses the cached contents of a file. */
export type Authorization = (reread?: boolean) => string;

export interface Transport {
  credentials: ChannelCredentials;
  certificate?: string;
}

export function authorization({ user, password, passwordFile, token, tokenFile }: Login): Authorization | undefined {
  const [source, ...others] = [password, passwordFile, token, tokenFile].filter((it) => it !== undefined);
  if (others.length > 0 || (user === undefined) !== ((password ?? passwordFile) === undefined)) {
    throw invalidOption("the login is incomplete or ambiguous; set a user with one password, or one token");
  }
  if (source === undefined) return undefined;
  if (user?.includes(":")) throw invalidOption("user has a colon, which a login with a password does not allow");

  const file = passwordFile ?? tokenFile;
  const secret = file === undefined ? () => (typeof source === "string" ? source : source()) : watchSecret(file);
  return (reread) => {
    if (user !== undefined) return `Basic ${Buffer.from(`${user}:${secret(reread)}`).toString("base64")}`;
    const bearer = secret(reread).trim();
    if (!/^[ -~]+$/.test(bearer)) throw invalidOption("token must consist of visible ASCII characters");
    return `Bearer ${bearer}`;
  };
}

function watchSecret(path: string): (reread?: boolean) => string {
  const read = keepLastUsable(() => readSecret(path));
  let [secret, readAt] = [read(), performance.now()];
  return (reread) => {
    if (reread || performance.now() - readAt >= REREAD_AFTER_MS) [secret, readAt] = [read(), performance.now()];
    return secret;
  };
}

function readSecret(path: string): string {
  const buffer = Buffer.alloc(SECRET_BYTES_MAX + 1);
  const file = openSync(path, "r");
  try {
    const bytes = buffer.subarray(0, readSync(file, buffer));
    if (bytes.length > SECRET_BYTES_MAX) throw new Error("is larger than 15 KiB");
    if (!isUtf8(bytes)) throw new Error("is not UTF-8; save it as that");
    const secret = bytes.toString().replace(/^\uFEFF+|[\r\n]+$/g, "");
    if (secret === "") throw new Error("is empty");
    if (/[\n\0]/.test(secret)) throw new Error("must hold one line of text");
    return secret;
  } catch (error) {
    throw invalidOption(`${path}: ${messageOf(error)}`);
  } finally {
    closeSync(file);
  }
}

/** Returns a function that reads the PEM files for a new connection. */
export function tlsTransport(caFile: string | undefined, { clientCert, clientKey }: Login): () => Transport {
  return keepLastUsable(() => {
    const ca = readPem(caFile, "CERTIFICATE");
    const certificate = readPem(clientCert, "CERTIFICATE");
    const key = readPem(clientKey ?? clientCert, "PRIVATE KEY");
    try {
      return { credentials: ChannelCredentials.createSsl(ca, key, certificate), certificate: certificate?.toString() };
    } catch (error) {
      throw invalidOption(`clientCert and clientKey are not a certificate and its key: ${messageOf(error)}`);
    }
  });
}

function readPem(path: string | undefined, label: string): Buffer | undefined {
  if (path === undefined) return undefined;
  const pem = readFileSync(path);
  if (!pem.includes(`${label}-----`)) throw invalidOption(`${path}: has no ${label} in PEM format`);
  return pem;
}

/**
 * Calls `read` now, and throws if it fails. Returns a function that calls `read` again. A file can be unusable while it
 * is being replaced, so that function returns the last good result if `read` fails.
 */
function keepLastUsable<T>(read: () => T): () => T {
  let last: T;
  try {
    last = read();
  } catch (error) {
    throw invalidOption(messageOf(error));
  }
  return () => {
    try {
      return (last = read());
    } catch {
      return last;
    }
  };
}
