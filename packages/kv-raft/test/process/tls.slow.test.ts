// Tests TLS in the built program. The other TLS tests run the sources, which load their modules
// differently.
import { readFileSync } from 'node:fs';
import { HttpTransport } from '@corral/etcd-client';
import { createTestAuthority } from '@corral/kit/testing';
import { expect, it } from 'vitest';
import { createMemberConfigs, spawnEtcd2 } from '../support/etcd2.js';
import { temporaryDirectory } from '../support/member.js';

it('serves clients over TLS from the built etcd2', async () => {
  await using directory = await temporaryDirectory();
  const ca = createTestAuthority(directory.path);
  const { cert, key } = ca.issue('node');
  const [memberConfig] = await createMemberConfigs(directory.path, ['one']);
  const url = memberConfig!.url.replace('http:', 'https:');
  const args = memberConfig!.args.map((arg) => (arg === memberConfig!.url ? url : arg));
  await using etcd2 = spawnEtcd2([...args, '-cert-file', cert, '-key-file', key]);
  await etcd2.waitForLog('ready to serve client requests');
  const connections = new HttpTransport({ ca: [readFileSync(ca.cert, 'utf8')] });

  const versionRequest = { method: 'GET', path: '/version', timeoutMs: 20_000 } as const;
  const result = await connections.exchange(url, versionRequest);
  connections.close();

  expect(result).toMatchObject({ ok: true, answer: { status: 200 } });
});
