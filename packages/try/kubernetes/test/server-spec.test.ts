// Tests which API server command lines can share a pooled server.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { toServerSpec } from '../src/envtest/server-spec.js';

let port = 4_000;

/** Each call uses a different port, directory and key file. */
function getSpecKey(
  extraArgs: readonly string[],
  { tokens = '', variables = {} } = {},
): string | undefined {
  const cwd = mkdtempSync(join(tmpdir(), 'corral-server-spec-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  port += 1;
  writeFileSync(join(cwd, 'key'), String(port));
  writeFileSync(join(cwd, 'tokens'), tokens);
  const args = [
    `--cert-dir=${cwd}`,
    `--secure-port=${port}`,
    `--etcd-servers=http://127.0.0.1:1${port}`,
    `--service-account-issuer=https://127.0.0.1:${port}/`,
    `--service-account-key-file=${cwd}/key`,
    `--client-ca-file=${cwd}/key`,
    ...extraArgs,
  ];
  return toServerSpec(
    { secret: '', program: 'kube-apiserver', words: args, cwd, variables },
    'kube-apiserver',
  )?.key;
}

it('the spec key ignores ports, directories, key files, and the order and syntax of flags', () => {
  const key = getSpecKey(['--v=2', '--allow-privileged', '--insecure-port=0']);

  expect(key).toBeDefined();
  expect(getSpecKey(['--insecure-port', '0', '--allow-privileged', '-v', '2'])).toBe(key);
});

it('the spec key depends on feature gates, runtime config, issuers and Kubernetes environment variables', () => {
  const keys = [
    getSpecKey([]),
    getSpecKey(['--feature-gates=A=true']),
    getSpecKey(['--feature-gates=A=false']),
    getSpecKey(['--runtime-config=api/all=true']),
    getSpecKey(['--service-account-issuer=https://a.test']),
    getSpecKey(['--service-account-issuer=https://b.test']),
    getSpecKey([], { variables: { KUBE_FEATURE_A: 'true' } }),
  ];

  expect(new Set(keys).size).toBe(keys.length);
  expect(keys).not.toContain(undefined);
});

it('the spec key depends on the contents of input files', () => {
  const [a, sameAsA, b] = ['a', 'a', 'b'].map((tokens) =>
    getSpecKey(['--token-auth-file=tokens'], { tokens }),
  );

  expect(sameAsA).toBe(a);
  expect(b).not.toBe(a);
});

it.each([
  '--audit-log-path=log',
  '--requestheader-client-ca-file=key',
  '--encryption-provider-config=key',
  '--authorization-webhook-config-file=key',
  '--authentication-config=key',
  '--oidc-issuer-url=https://127.0.0.1:1',
  '--insecure-port=8080',
  '--token-auth-file=missing',
  'stray',
])('requires a new server if the command line contains `%s`', (arg) => {
  expect(getSpecKey([arg])).toBeUndefined();
});

it('requires a new server if an input file is larger than 16 MiB', () => {
  const tokens = 'a'.repeat(16 * 2 ** 20 + 1);

  expect(getSpecKey(['--token-auth-file=tokens'], { tokens })?.length).toBeUndefined();
});
