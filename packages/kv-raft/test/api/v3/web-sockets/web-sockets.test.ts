// WebSockets on the JSON gateway: messages, authentication, handshake and disconnection.
import { readFileSync } from 'node:fs';
import { createTestAuthority } from '@corral/kit/testing';
import { describe, expect, it } from 'vitest';
import { sendRawRequest } from '../../../support/api/exchange.js';
import { sharedMember, startSingleMember, temporaryDirectory } from '../../../support/member.js';
import { V3Client } from '../../../support/api/v3-client.js';
import { WebSocketClient } from '../../../support/api/web-socket.js';
import { runScenario, scenarios } from './scenarios.js';

const member = sharedMember(['--enable-v3']);

describe('a WebSocket', () => {
  it.each(scenarios.map((scenario) => [scenario[0], scenario] as const))(
    'handles %s',
    async (_, [, path, ...steps]) => {
      expect(await runScenario(member.url, path, steps)).toEqual(steps);
    },
  );

  it('is accepted with the same handshake headers as in etcd', async () => {
    using client = await WebSocketClient.open(member.url, '/v3/watch');

    expect(client.head.rawHeaders.join(' ')).toBe(
      'Upgrade websocket Connection Upgrade Sec-WebSocket-Accept s3pPLMBiTxaQ9kYGzzhZRbK+xOo=',
    );
  });

  it.each([
    [{ 'Sec-WebSocket-Version': '8' }, 'refused with 400'],
    [{ 'Sec-WebSocket-Key': '' }, 'refused with 400'],
    [{ Connection: 'keep-alive' }, 'refused with 501'],
  ])('is rejected with the headers %j', async (headers, message) => {
    await expect(WebSocketClient.open(member.url, '/v3/watch', headers)).rejects.toThrow(message);
  });

  it('is the only upgrade that is accepted, and only on gateway paths', async () => {
    const headers = { Connection: 'Upgrade, HTTP2-Settings', Upgrade: 'h2c' };
    const body = '{"key":"YQ=="}';
    const post = { method: 'POST', path: '/v3/kv/range', headers, body };

    expect((await sendRawRequest(member.url, post)).status).toBe(200);
    await expect(WebSocketClient.open(member.url, '/version')).rejects.toThrow('refused with 200');
  });

  it('carries large messages in both directions', async () => {
    const value = Buffer.alloc(900_000, 'long').toString('base64');
    using put = await WebSocketClient.open(member.url, '/v3/kv/put');
    put.send(`{"key":"bG9uZw==","value":"${value}"}`);
    const response = await put.receive();
    using get = await WebSocketClient.open(member.url, '/v3/kv/range');
    get.send('{"key":"bG9uZw=="}');

    expect(response).toMatch(/^text \{"header"/);
    expect((await get.receive()).includes(value)).toBe(true);
  });

  it('starts a server-streaming call as soon as its one request arrives', async () => {
    using client = await WebSocketClient.open(member.url, '/v3/maintenance/snapshot');
    client.send('{}');

    expect(await client.receive()).toMatch(/^text \{"result":\{.*"blob":/);
  });

  it('ends the watch of a client that disconnects', async () => {
    const countWatchers = async (): Promise<string> => {
      const { body } = await sendRawRequest(member.url, { method: 'GET', path: '/metrics' });
      return /^etcd_debugging_mvcc_watcher_total (\d+)/m.exec(body)?.[1] ?? 'none';
    };
    const before = await countWatchers();
    const client = await WebSocketClient.open(member.url, '/v3/watch');
    client.send('{"create_request":{"key":"Z29uZQ=="}}');
    await client.receive();
    const during = await countWatchers();
    client[Symbol.dispose]();

    expect(Number(during)).toBe(Number(before) + 1);
    await expect.poll(countWatchers).toBe(before);
  });
});

it('takes the token from the subprotocol or a cookie, but not from other headers', async () => {
  await using authMember = await startSingleMember(['--enable-v3']);
  using root = new V3Client(authMember.url);
  await root.call('userAdd', { name: 'root', password: 'secret' });
  await root.call('userGrantRole', { user: 'root', role: 'root' });
  await root.call('authEnable', {});
  const { token } = await root.call('authenticate', { name: 'root', password: 'secret' });
  const requestWithHeaders = async (headers: Readonly<Record<string, string>>): Promise<string> => {
    using client = await WebSocketClient.open(authMember.url, '/v3/kv/range', headers);
    client.send('{"key":"YQ=="}');
    const subprotocol = client.head.headers['sec-websocket-protocol'] ?? 'none';
    return `${subprotocol}: ${(await client.receive()).replace(/"header":\{[^}]*\}/, '')}`;
  };

  expect(await requestWithHeaders({ 'Sec-WebSocket-Protocol': `Bearer, ${token}` })).toBe(
    'Bearer: text {}',
  );
  expect(await requestWithHeaders({ 'Sec-WebSocket-Protocol': `Bearer,${token}` })).toBe(
    'Bearer: text {}',
  );
  expect(await requestWithHeaders({ Cookie: `a=b; token=${token}` })).toBe('none: text {}');
  expect(await requestWithHeaders({ Authorization: token })).toContain(
    'etcdserver: user name is empty',
  );
  expect(await requestWithHeaders({ 'Sec-WebSocket-Protocol': 'Bearer, x' })).toContain(
    'invalid auth token',
  );
  expect(await requestWithHeaders({ 'Sec-WebSocket-Protocol': 'json' })).toContain(
    'invalid auth token',
  );
});

it('serves WebSockets over TLS', async () => {
  await using directory = await temporaryDirectory();
  const ca = createTestAuthority(directory.path);
  const { cert, key } = ca.issue('node');
  const tlsArgs = ['--cert-file', cert, '--key-file', key];
  const listenArgs = ['--listen-client-urls', 'https://127.0.0.1:0,http://127.0.0.1:0'];
  await using tlsMember = await startSingleMember(['--enable-v3', ...listenArgs, ...tlsArgs]);
  const url = tlsMember.clientUrls.find((candidate) => candidate.startsWith('https:'))!;

  using client = await WebSocketClient.open(url, '/v3/watch', {}, { ca: readFileSync(ca.cert) });
  client.send('{"create_request":{"key":"YQ=="}}');

  expect(await client.receive()).toContain('"created":true');
});
