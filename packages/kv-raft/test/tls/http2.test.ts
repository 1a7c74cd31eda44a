// HTTP/2 on an https address serves gRPC and everything that HTTP/1.1 serves.
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect } from 'node:http2';
import type { ClientHttp2Session } from 'node:http2';
import { buffer } from 'node:stream/consumers';
import { createTestAuthority } from '@corral/kit/testing';
import { expect, it } from 'vitest';
import { get } from '../support/api/exchange.js';
import { startSingleMember, temporaryDirectory } from '../support/member.js';
import { CallFailure, V3Client } from '../support/api/v3-client.js';

it('authenticates gRPC calls by client certificate, but not JSON calls', async () => {
  await using directory = await temporaryDirectory();
  const ca = createTestAuthority(directory.path);
  const { cert, key } = ca.issue('node');
  const tlsArgs = ['--cert-file', cert, '--key-file', key, '--trusted-ca-file', ca.cert];
  const listenArgs = ['--listen-client-urls', 'https://127.0.0.1:0,http://127.0.0.1:0'];
  const args = ['--enable-v3', '--client-cert-auth', ...listenArgs, ...tlsArgs];
  await using member = await startSingleMember(args);
  const url = member.clientUrls.find((candidate) => candidate.startsWith('https:'))!;
  const connectAs = (name: string): ClientHttp2Session => {
    const pair = ca.issue(name);
    const clientCert = { cert: readFileSync(pair.cert), key: readFileSync(pair.key) };
    return connect(url, { ca: readFileSync(ca.cert), ...clientCert });
  };
  const rootSession = connectAs('root');
  using root = new V3Client(rootSession);
  using ann = new V3Client(connectAs('ann'));
  for (const name of ['root', 'ann']) {
    await root.call('userAdd', { name, options: { noPassword: true } });
  }
  await root.call('userGrantRole', { user: 'root', role: 'root' });
  await root.call('authEnable', {});

  const put = await root.call('put', { key: 'a' });
  const rejected = await ann.call('put', { key: 'a' }).catch((failure: unknown) => failure);
  const stream = rootSession.request({ ':method': 'POST', ':path': '/v3/kv/range' });
  stream.end('{"key":"YQ=="}');
  const json = (await buffer(stream)).toString();

  expect(put.header?.revision).toBe(2);
  expect(rejected).toEqual(new CallFailure(7, 'etcdserver: permission denied'));
  expect(json).toContain('etcdserver: user name is empty');
});

it('ends a JSON watch when the client closes its stream', async () => {
  await using directory = await temporaryDirectory();
  const ca = createTestAuthority(directory.path);
  const { cert, key } = ca.issue('node');
  const tlsArgs = ['--cert-file', cert, '--key-file', key];
  const listenArgs = ['--listen-client-urls', 'https://127.0.0.1:0,http://127.0.0.1:0'];
  await using member = await startSingleMember(['--enable-v3', ...listenArgs, ...tlsArgs]);
  const session = connect(
    member.clientUrls.find((candidate) => candidate.startsWith('https:'))!,
    {
      ca: readFileSync(ca.cert),
    },
  );
  const countWatchers = async (): Promise<string | undefined> => {
    const { body } = await get(member.url, '/metrics');
    return /^etcd_debugging_mvcc_watcher_total (\d+)/m.exec(body)?.[1];
  };

  const watch = session.request({ ':method': 'POST', ':path': '/v3/watch' });
  watch.end('{"create_request":{"key":"YQ=="}}');
  await once(watch, 'data');
  const during = await countWatchers();
  watch.close();

  expect(during).toBe('1');
  await expect.poll(countWatchers).toBe('0');
  session.destroy();
});

it('serves gRPC, JSON and the v2 API on one connection', async () => {
  await using directory = await temporaryDirectory();
  const ca = createTestAuthority(directory.path);
  const { cert, key } = ca.issue('node');
  const tlsArgs = ['--cert-file', cert, '--key-file', key];
  const listenArgs = ['--listen-client-urls', 'https://127.0.0.1:0,http://127.0.0.1:0'];
  await using member = await startSingleMember(['--enable-v3', ...listenArgs, ...tlsArgs]);
  const url = member.clientUrls.find((candidate) => candidate.startsWith('https:'))!;
  const session = connect(url, { ca: readFileSync(ca.cert) });
  using client = new V3Client(session);
  const request = async (method: string, path: string, body = ''): Promise<string> => {
    const stream = session.request({ ':method': method, ':path': path }, { endStream: false });
    stream.end(body);
    return (await buffer(stream)).toString();
  };

  const { header } = await client.call('put', { key: 'a', value: '1' });
  const json = await request('POST', '/v3/kv/range', '{"key":"YQ==","count_only":true}');
  const v2 = await request('GET', '/v2/keys/none');
  const version = await request('GET', '/version');

  expect(header?.revision).toBe(2);
  expect(json).toMatch(/"revision":"2".*"count":"1"\}$/);
  expect(v2).toContain('"message":"Key not found"');
  expect(version).toContain('"etcdserver":"3.6.14"');
});
