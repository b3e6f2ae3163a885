import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";
import { type ClientOptions, resolveConfig } from "../src/config.js";

const CONTEXTS = `
current: shop
contexts:
- {name: shop, endpoint: "127.0.0.1:1", namespace: shop, login: {user: billing, password_file: password}}
- {name: other, endpoint: "127.0.0.1:2"}
- {name: tunnel, kubernetes: {cluster: events, namespace: shop}}
- {name: internal, endpoint: "127.0.0.1:3", login: {secret_file: secret}}
`;

const root = mkdtempSync(join(tmpdir(), "headwater-"));
after(() => rmSync(root, { recursive: true }));

function file(contents: string | Buffer): string {
  const path = join(mkdtempSync(join(root, "file-")), "file");
  writeFileSync(path, contents);
  return path;
}

/** Lays out a Secret as Kubernetes mounts it. */
function mountSecret() {
  const directory = mkdtempSync(join(root, "secret-"));
  const update = (password: string) => {
    mkdirSync(join(directory, `..${password}`));
    writeFileSync(join(directory, `..${password}`, "context.yaml"), CONTEXTS);
    writeFileSync(join(directory, `..${password}`, "password"), password);
    rmSync(join(directory, "..data"), { force: true });
    symlinkSync(`..${password}`, join(directory, "..data"));
  };
  update("first");
  for (const name of ["context.yaml", "password"]) symlinkSync(`..data/${name}`, join(directory, name));
  return { env: { HEADWATER_CONTEXTS: join(directory, "context.yaml") }, update };
}

const basic = (login: string) => `Basic ${Buffer.from(login).toString("base64")}`;

function summary(options: ClientOptions, env: NodeJS.ProcessEnv) {
  const { addresses, namespace, authorization } = resolveConfig(options, env);
  return [addresses.join(), namespace, authorization?.()];
}

test("endpoints have the forms of the Rust SDK", () => {
  const endpoint = "localhost, HTTP://broker.shop.svc/, 10.0.0.7:80 ,::1,http://[::1]:9000/";
  const addresses = ["localhost:7650", "broker.shop.svc:7650", "10.0.0.7:80", "[::1]:7650", "[::1]:9000"];
  assert.deepEqual(resolveConfig({ endpoint }, {}).addresses, addresses);
});

test("invalid options are rejected with their problem", () => {
  const cases: [ClientOptions, RegExp][] = [
    [{ endpoint: "http://" }, /empty/],
    [{ endpoint: "localhost," }, /empty/],
    [{ endpoint: "localhost:" }, /from 1 to 65535/],
    [{ endpoint: "localhost:99999" }, /from 1 to 65535/],
    [{ endpoint: "localhost:1/path" }, /host:port/],
    [{ endpoint: "me:secret@localhost" }, /^endpoint must be host:port; put credentials into login$/],
    [{ endpoint: "grpc://localhost" }, /only http and https/],
    [{ endpoint: "https://a,http://b" }, /write https/],
    [{ requestTimeoutMs: 0 }, /requestTimeoutMs is 0; it must be an integer from 1/],
    [{ caFile: file("text") }, /has no CERTIFICATE/],
    [{ caFile: join(root, "absent") }, /no such file/],
    [{ login: { user: "a" } }, /incomplete/],
    [{ login: { user: "a", password: "b", token: "c" } }, /ambiguous/],
    [{ login: { user: "a:b", password: "c" } }, /colon/],
    [{ login: { clientKey: "key" } }, /needs clientCert/],
    [{ login: { tokenFile: file("\n") } }, /is empty/],
    [{ login: { tokenFile: file("a\nb") } }, /one line/],
    [{ login: { tokenFile: file(Buffer.from("\uFEFFa", "utf16le")) } }, /not UTF-8/],
    [{ login: { tokenFile: file("a".repeat(16 << 10)) } }, /15 KiB/],
    [{ login: { token: "a\nb" } }, /visible ASCII/],
  ];
  for (const [options, message] of cases) {
    assert.throws(() => summary({ endpoint: "localhost", ...options }, {}), { reason: "INVALID_OPTION", message });
  }
});

test("a login needs TLS, loopback or the option for a mesh", () => {
  const login = { token: () => "secret" };
  for (const endpoint of ["broker.invalid", "localhost,127.0.0.1.invalid"]) {
    assert.throws(() => resolveConfig({ endpoint, login }, {}), /plain text/);
  }
  for (const options of [
    { endpoint: "localhost,127.0.0.2,::1" },
    { endpoint: "https://broker.invalid" },
    { endpoint: "broker.invalid", tlsTerminatedElsewhere: true },
  ]) {
    assert.equal(resolveConfig({ ...options, login }, {}).authorization?.(), "Bearer secret");
  }
});

test("a password file loses its byte order mark and line break, and outlasts an unusable replacement", () => {
  const passwordFile = file("\uFEFF pä \r\n\r\n");
  const { authorization } = resolveConfig({ endpoint: "localhost", login: { user: "a", passwordFile } }, {});
  writeFileSync(passwordFile, "");
  assert.equal(authorization?.(true), basic("a: pä "));
});

test("a mounted Secret configures the client, and its new password is read after a second", (t) => {
  const now = t.mock.method(performance, "now", () => 0);
  const { env, update } = mountSecret();
  const { addresses, namespace, authorization } = resolveConfig({}, env);
  update("second");
  assert.deepEqual([addresses, namespace, authorization?.()], [["127.0.0.1:1"], "shop", basic("billing:first")]);
  now.mock.mockImplementation(() => 1000);
  assert.equal(authorization?.(), basic("billing:second"));
});

test("options override the environment, which overrides the context", () => {
  const env = { ...mountSecret().env, HEADWATER_NAMESPACE: "env", HEADWATER_PASSWORD_FILE: file("env") };
  assert.deepEqual(summary({}, env), ["127.0.0.1:1", "env", basic("billing:env")]);
  assert.deepEqual(summary({ namespace: "own", login: { token: "own" } }, env), ["127.0.0.1:1", "own", "Bearer own"]);
  assert.throws(() => summary({ login: { user: "another" } }, env), /incomplete/);
});

test("an endpoint replaces the whole context", () => {
  const { env } = mountSecret();
  assert.deepEqual(summary({ endpoint: "localhost:4" }, env), ["localhost:4", "", undefined]);
  assert.deepEqual(summary({}, { ...env, HEADWATER_ENDPOINT: "localhost:5" }), ["localhost:5", "", undefined]);
});

test("HEADWATER_CONTEXT selects a context, which must be usable", () => {
  const select = (name: string) => summary({}, { ...mountSecret().env, HEADWATER_CONTEXT: name });
  assert.deepEqual(select("other"), ["127.0.0.1:2", "", undefined]);
  assert.throws(() => select("tunnel"), /context tunnel has kubernetes/);
  assert.throws(() => select("internal"), /context internal has secret_file/);
  assert.throws(() => select("absent"), /there is no context absent/);
});
