// Tests that the URL which /new returns leads back to the service, however the client reached it.
import { readFileSync } from 'node:fs';
import { get } from 'node:https';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { createTestAuthority } from '@corral/kit/testing';
import { beforeAll, expect, it } from 'vitest';
import { makeTestDir, sendRequest, startService } from './support/fixture.js';

let ca: string;
let ports: { readonly tls: number; readonly plain: number };
beforeAll(async () => {
  const cleanups: (() => void | Promise<void>)[] = [];
  const onCleanup = (cleanup: () => void | Promise<void>): void => void cleanups.unshift(cleanup);
  const authority = createTestAuthority(makeTestDir(onCleanup));
  const { cert, key } = authority.issue('discovery', { san: 'DNS:localhost' });
  ca = readFileSync(authority.cert, 'utf8');
  const tls = { cert: readFileSync(cert, 'utf8'), key: readFileSync(key, 'utf8') };
  const plain = { host: '127.0.0.1', port: 0 };
  const { url, plainUrl = '' } = await startService({ tls, plain }, onCleanup);
  ports = { tls: Number(new URL(url).port), plain: Number(new URL(plainUrl).port) };
  return async () => {
    for (const cleanup of cleanups) await cleanup();
  };
});

const withoutToken = (tokenUrl: string): string => tokenUrl.replace(/\/[0-9a-f]{32}$/, '');

it('returns an http URL on the plain address', async () => {
  const origin = `http://127.0.0.1:${ports.plain}`;

  const { body: tokenUrl } = await sendRequest(origin, '/new');

  expect(withoutToken(tokenUrl)).toBe(origin);
  expect((await fetch(tokenUrl)).status).toBe(200);
});

it('returns the name in the certificate, not the listen address, on the TLS address', async () => {
  const getText = (url: string): Promise<string> =>
    new Promise((resolve, reject) => {
      get(url, { ca, family: 4 }, (response) => resolve(text(response))).on('error', reject);
    });

  const tokenUrl = await getText(`https://localhost:${ports.tls}/new`);

  expect(JSON.parse(await getText(tokenUrl))).toMatchObject({ node: { dir: true } });
});

it('returns the address of the connection for HTTP/1.0 without Host', async () => {
  const socket = connect(ports.plain, '127.0.0.1');
  socket.write('GET /new HTTP/1.0\r\n\r\n');

  const [, tokenUrl = ''] = (await text(socket)).split('\r\n\r\n');

  expect(withoutToken(tokenUrl)).toBe(`http://127.0.0.1:${ports.plain}`);
});

it.each([
  [{}, 'http://inner:81'],
  [{ Host: 'outer', 'X-Forwarded-Proto': 'https', 'X-Forwarded-Port': '443' }, 'https://outer'],
  [{ Forwarded: 'proto=http', 'X-Forwarded-Proto': 'https' }, 'http://inner:81'],
  [{ Host: 'outer', 'X-Forwarded-Port': '80' }, 'http://outer'],
  [{ Host: 'outer', 'X-Forwarded-Port': '8080' }, 'http://outer:8080'],
  [{ 'X-Forwarded-Host': 'outer:82, middle', 'X-Forwarded-Port': '82' }, 'http://outer:82'],
  [{ Forwarded: 'for=a;Proto=HTTPS;host="[::1]:8443", host=middle' }, 'https://[::1]:8443'],
  [{ 'X-Forwarded-Host': 'a/b', 'X-Forwarded-Proto': 'ftp' }, 'http://inner:81'],
])('behind a reverse proxy that sends %j, returns %s', async (proxyHeaders, origin) => {
  const headers = { Host: 'inner:81', ...proxyHeaders };

  const { body } = await sendRequest(`http://127.0.0.1:${ports.plain}`, '/new', { headers });

  expect(withoutToken(body)).toBe(origin);
});
