import { existsSync, readFileSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { parse } from "yaml";
import type { Login } from "./credentials.js";
import { invalidOption, messageOf } from "./errors.js";

/** The contexts file inside the Kubernetes Secret of a User resource, at the path where pods usually mount it. */
const MOUNTED_FILE = "/etc/headwater/user/context.yaml";
const CONTEXT_KEYS = ["name", "endpoint", "namespace", "ca_file", "login"];
const LOGIN_KEYS = ["user", "password_file", "token_file", "client_cert", "client_key"];

type Mapping = Record<string, unknown>;

interface Context {
  endpoint: string;
  namespace?: string;
  caFile?: string;
  login: Login;
}

/** Returns the context that the environment selects, if any. */
export function loadContext(env: NodeJS.ProcessEnv): Context | undefined {
  const file = env.HEADWATER_CONTEXTS || (existsSync(MOUNTED_FILE) ? MOUNTED_FILE : undefined);
  if (file === undefined) {
    if (!env.HEADWATER_CONTEXT) return undefined;
    throw invalidOption("HEADWATER_CONTEXT is set, but there is no contexts file; name one in HEADWATER_CONTEXTS");
  }
  try {
    const root = mapping(parse(readFileSync(file, "utf8"), { prettyErrors: false }), "the file");
    const name = env.HEADWATER_CONTEXT || text(root, "current");
    if (name === undefined) return undefined;
    const contexts = Array.isArray(root.contexts) ? root.contexts.map((it) => mapping(it, "a context")) : [];
    const context = contexts.find((it) => it.name === name);
    if (!context) throw new Error(`there is no context ${name}; set HEADWATER_CONTEXT to one of the file's names`);
    return parseContext(name, context, dirname(file));
  } catch (error) {
    throw invalidOption(`${file}: ${messageOf(error)}`);
  }
}

function parseContext(name: string, context: Mapping, directory: string): Context {
  const login = mapping(context.login, "login");
  const unsupported =
    Object.keys(context).find((key) => !CONTEXT_KEYS.includes(key)) ??
    Object.keys(login).find((key) => !LOGIN_KEYS.includes(key));
  if (unsupported) {
    throw new Error(`context ${name} has ${unsupported}, which this SDK does not support; use an endpoint and a login`);
  }
  const endpoint = text(context, "endpoint");
  if (endpoint === undefined) throw new Error(`context ${name} has no endpoint`);
  // Symbolic links stay unresolved, because Kubernetes replaces their target when it updates a Secret.
  const path = (parent: Mapping, key: string) => {
    const value = text(parent, key);
    return value && resolve(directory, value);
  };
  return {
    endpoint,
    namespace: text(context, "namespace"),
    caFile: path(context, "ca_file"),
    login: {
      user: text(login, "user"),
      passwordFile: path(login, "password_file"),
      tokenFile: path(login, "token_file"),
      clientCert: path(login, "client_cert"),
      clientKey: path(login, "client_key"),
    },
  };
}

function mapping(value: unknown, subject: string): Mapping {
  const found = value ?? {};
  if (typeof found !== "object" || Array.isArray(found)) throw new Error(`${subject} must be a YAML mapping`);
  return found as Mapping;
}

function text(parent: Mapping, key: string): string | undefined {
  const value = parent[key] ?? undefined;
  if (value === undefined || typeof value === "string") return value;
  throw new Error(`${key} must be a string`);
}
