// Tests paths and queries that contain unescaped non-ASCII bytes, as typed in a terminal. Each test
// runs through the fast path and through Node's server, with and without TLS.
import { once } from 'node:events';
import { connect } from 'node:net';
import type { Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { createTestAuthority } from '@corral/kit/testing';
import { describe, expect, it } from 'vitest';
import { get, parseV2Response } from '../../../support/api/exchange.js';
import { startSingleMember, temporaryDirectory } from '../../../support/member.js';
import type { TestMember } from '../../../support/member.js';
import { hasEtcd, startEtcd } from '../../../support/programs.js';

type RawResponse = { readonly status: number; readonly body: string };

type Transport = {
  readonly scheme: 'http' | 'https';
  readonly headers: string;
  readonly priorRequests: number;
};

const cookie = 'Cookie: a=b\r\n';
const transports: readonly (readonly [string, Transport])[] = [
  ['the fast path', { scheme: 'http', headers: '', priorRequests: 0 }],
  ["Node's server", { scheme: 'http', headers: cookie, priorRequests: 0 }],
  [
    "a connection that Node's server already owns",
    { scheme: 'http', headers: cookie, priorRequests: 2 },
  ],
  ['the fast path over TLS', { scheme: 'https', headers: '', priorRequests: 0 }],
  ["Node's server over TLS", { scheme: 'https', headers: cookie, priorRequests: 2 }],
];

/** Sends one request whose target is written byte for byte. */
async function sendRaw(
  url: string,
  method: string,
  target: Buffer,
  transport: Transport,
): Promise<RawResponse> {
  const { hostname, port } = new URL(url);
  const address = { host: hostname, port: Number(port) };
  const socket = url.startsWith('https:')
    ? connectTls({ ...address, rejectUnauthorized: false })
    : connect(address);
  const contentType = 'Content-Type: application/x-www-form-urlencoded\r\n';
  const send = (verb: string, path: Buffer, body: string): void => {
    const head = `Host: a\r\n${contentType}${transport.headers}Content-Length: ${body.length}\r\n\r\n`;
    const parts = [`${verb} `, path, ` HTTP/1.1\r\n${head}${body}`];
    socket.write(Buffer.concat(parts.map((part) => Buffer.from(part))));
  };
  try {
    for (let i = 0; i < transport.priorRequests; i += 1) {
      send('GET', Buffer.from('/v2/keys/?x=1'), '');
      await readResponse(socket);
    }
    send(method, target, method === 'PUT' ? 'value=1' : '');
    return await readResponse(socket);
  } finally {
    socket.destroy();
  }
}

async function readResponse(socket: Socket): Promise<RawResponse> {
  let text = '';
  for (;;) {
    const [data] = (await once(socket, 'data')) as [Buffer];
    text += data.toString('latin1');
    const [head = '', body] = text.split('\r\n\r\n');
    const status = Number(head.split(' ')[1]);
    if (body === undefined || !(status === 400 || body.endsWith('}\n'))) continue;
    return { status, body: Buffer.from(body, 'latin1').toString('utf8') };
  }
}

async function startHttpAndHttpsMember(): Promise<
  TestMember & { readonly urlFor: (transport: Transport) => string }
> {
  await using directory = await temporaryDirectory();
  const { cert, key } = createTestAuthority(directory.path).issue('server');
  const member = await startSingleMember([
    '--listen-client-urls',
    'http://127.0.0.1:0,https://127.0.0.1:0',
    '--cert-file',
    cert,
    '--key-file',
    key,
  ]);
  const urlFor = ({ scheme }: Transport): string =>
    member.clientUrls.find((url) => url.startsWith(`${scheme}:`)) ?? '';
  return { ...member, urlFor };
}

const targets: readonly (readonly [string, Buffer])[] = [
  ['in UTF-8', Buffer.from('/v2/keys/日本/é')],
  ['that are not UTF-8', Buffer.from('/v2/keys/\xff\xfe', 'latin1')],
  ['in a query', Buffer.from('/v2/keys/q?x=日本&y=\xff')],
];

describe.each(transports)('unescaped bytes in a URL, sent through %s', (_label, transport) => {
  it('name the same key as their percent-encoded form', async () => {
    await using member = await startHttpAndHttpsMember();
    const raw = Buffer.from('/v2/keys/日本');
    const encoded = `/v2/keys/${encodeURIComponent('日本')}`;

    const watchResponse = get(member.url, `${encoded}?wait=true&waitIndex=1`);
    const written = await sendRaw(member.urlFor(transport), 'PUT', raw, transport);
    const rawRead = await sendRaw(member.urlFor(transport), 'GET', raw, transport);
    const read = await get(member.url, encoded);
    const listing = await get(member.url, '/v2/keys/');

    expect([written.status, rawRead.status]).toEqual([201, 200]);
    expect(parseV2Response(read).node).toMatchObject({ key: '/日本', value: '1' });
    expect(parseV2Response(listing).node?.nodes).toMatchObject([{ key: '/日本' }]);
    expect(parseV2Response(await watchResponse).node?.key).toBe('/日本');
  });

  it.skipIf(!hasEtcd).each(targets)(
    '%s get the same response as from etcd',
    async (_label, target) => {
      await using member = await startHttpAndHttpsMember();
      await using etcd = await startEtcd();
      const maskIndexes = ({ status, body }: RawResponse): RawResponse => {
        return { status, body: body.replaceAll(/("(?:created|modified)Index":)\d+/g, '$1N') };
      };

      for (const method of ['PUT', 'GET']) {
        const actual = await sendRaw(member.urlFor(transport), method, target, transport);
        const expected = await sendRaw(etcd.url, method, target, transport);

        expect(maskIndexes(actual), method).toEqual(maskIndexes(expected));
      }
    },
  );
});
