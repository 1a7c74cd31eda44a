// HTTP-level behavior: malformed requests, incomplete bodies, pipelining and CORS.
import { connect } from 'node:net';
import { once } from 'node:events';
import { describe, expect, it } from 'vitest';
import { sendRawRequest, formType, get, parseV2Response } from '../../../support/api/exchange.js';
import { sharedMember, startSingleMember } from '../../../support/member.js';

const member = sharedMember(['--cors', 'http://good.example,http://also.example']);

/** Sends raw bytes. Resolves to everything received until the server closes the connection or `until` appears. */
async function sendRaw(bytes: string, until?: string): Promise<string> {
  const socket = connect(Number(new URL(member.url).port), '127.0.0.1');
  await once(socket, 'connect');
  socket.write(Buffer.from(bytes, 'latin1'));
  let text = '';
  try {
    for await (const chunk of socket) {
      text += (chunk as Buffer).toString('latin1');
      if (until !== undefined && text.includes(until)) break;
    }
  } catch {
    text += '(reset)';
  }
  socket.destroy();
  return text;
}

const putHead = 'PUT /v2/keys/smuggled?value=1 HTTP/1.1\r\nHost: a\r\n';
const chunkedHead = `${putHead}Transfer-Encoding: chunked\r\n\r\n`;

describe('a malformed request', () => {
  it.each([
    ['text that is not HTTP', 'hello\r\n\r\n'],
    ['two spaces after the method', 'PUT  /v2/keys/smuggled\r\n\r\n'],
    ['the first bytes of TLS', '\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03'],
    ['the first bytes of HTTP/2', 'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n'],
    ['another version', 'PUT /v2/keys/smuggled?value=1 HTTP/2.0\r\nHost: a\r\n\r\n'],
    ['a nonexistent version', 'PUT /v2/keys/smuggled?value=1 HTTP/1.2\r\nHost: a\r\n\r\n'],
    ['no version', 'PUT /v2/keys/smuggled?value=1\r\nHost: a\r\n\r\n'],
    ['a lowercase method', 'put /v2/keys/smuggled?value=1 HTTP/1.1\r\nHost: a\r\n\r\n'],
    ['no host', 'PUT /v2/keys/smuggled?value=1 HTTP/1.1\r\n\r\n'],
    ['two hosts', `${putHead}Host: b\r\n\r\n`],
    ['a space in the path', 'PUT /v2/keys/smuggled x HTTP/1.1\r\nHost: a\r\n\r\n'],
    ['a tab in the path', 'PUT /v2/keys/smuggled\tx HTTP/1.1\r\nHost: a\r\n\r\n'],
    ['a NUL byte in the path', 'PUT /v2/keys/smuggled\0 HTTP/1.1\r\nHost: a\r\n\r\n'],
    ['a NUL byte in a header value', `${putHead}X: a\0b\r\n\r\n`],
    ['a NUL byte in a header name', `${putHead}X\0: b\r\n\r\n`],
    ['a header without a name', `${putHead}: x\r\n\r\n`],
    ['a space before the colon', `${putHead}Content-Length : 0\r\n\r\n`],
    ['a folded header', `${putHead}X: a\r\n b\r\n\r\n`],
    ['lines that end in LF', putHead.replaceAll('\r\n', '\n') + '\n'],
    ['a bare CR', `${putHead}X: a\rContent-Length: 0\r\n\r\n`],
    [
      'both Content-Length and chunked encoding',
      `${putHead}Content-Length: 5\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n`,
    ],
    ['two lengths', `${putHead}Content-Length: 1\r\nContent-Length: 2\r\n\r\nxx`],
    ['two equal lengths', `${putHead}Content-Length: 1\r\nContent-Length: 1\r\n\r\nx`],
    ['a list of lengths', `${putHead}Content-Length: 1, 1\r\n\r\nx`],
    ['a length with a sign', `${putHead}Content-Length: +5\r\n\r\nvalue`],
    ['a negative length', `${putHead}Content-Length: -5\r\n\r\nvalue`],
    ['a length in hex', `${putHead}Content-Length: 0x5\r\n\r\nvalue`],
    ['a length beyond 64 bits', `${putHead}Content-Length: 99999999999999999999\r\n\r\nvalue`],
    ['an invalid chunk size', `${chunkedHead}zz\r\n`],
    ['a negative chunk size', `${chunkedHead}-1\r\n\r\n`],
    ['a chunk size beyond 64 bits', `${chunkedHead}fffffffffffffffff\r\n`],
    ['a chunk longer than its size', `${chunkedHead}1\r\naXX0\r\n\r\n`],
    ['chunks that end in LF', `${chunkedHead}1\na\n0\n\n`],
    ['another encoding', `${putHead}Transfer-Encoding: gzip\r\n\r\n`],
    ['an encoding after chunked', `${putHead}Transfer-Encoding: chunked, gzip\r\n\r\n0\r\n\r\n`],
    [
      'an encoding that only resembles chunked',
      `${putHead}Transfer-Encoding: xchunked\r\n\r\n0\r\n\r\n`,
    ],
  ])('is rejected with 400 without being executed: %s', async (_label, bytes) => {
    const response = await sendRaw(`${bytes}GET /version HTTP/1.1\r\nHost: a\r\n\r\n`);

    expect(response).toMatch(/^HTTP\/1\.1 400 /);
    expect(response.split('HTTP/1.1 ')).toHaveLength(2);
    expect((await get(member.url, '/v2/keys/smuggled')).status).toBe(404);
  });

  it('has its connection closed without a response if its method is CONNECT', async () => {
    const response = await sendRaw('CONNECT a:1 HTTP/1.1\r\nHost: a\r\n\r\n');

    expect(response).toBe('');
    expect((await get(member.url, '/version')).status).toBe(200);
  });

  it('gets 431 if its headers exceed 1 MiB', async () => {
    const response = await sendRaw(
      `GET /v2/keys HTTP/1.1\r\nHost: a\r\nX: ${'x'.repeat(1_100_000)}\r\n\r\n`,
    );

    expect(response).toMatch(/^HTTP\/1\.1 431 |^\(reset\)/);
    expect((await get(member.url, '/version')).status).toBe(200);
  });
});

describe('the HTTP server', () => {
  it('responds to pipelined requests in order', async () => {
    const putValue = (value: string): string =>
      `PUT /v2/keys/line?value=${value} HTTP/1.1\r\nHost: a\r\nContent-Length: 0\r\n\r\n`;
    const getRequest = 'GET /v2/keys/line HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n';

    const responses = await sendRaw(putValue('1') + putValue('2') + getRequest);

    const bodies = responses.split('\r\n').filter((line) => line.startsWith('{'));
    const values = bodies.map(
      (body) => (JSON.parse(body.split('\n')[0]!) as { node: { value: string } }).node.value,
    );
    expect(values).toEqual(['1', '2', '2']);
  });

  it('routes an absolute URL, as sent to a proxy, by its path', async () => {
    const response = await sendRawRequest(member.url, {
      method: 'GET',
      path: `${member.url}/v2/keys/nothing-here`,
    });

    expect([response.status, parseV2Response(response).cause]).toEqual([404, '/nothing-here']);
  });

  it('sends "100 Continue" to a client that expects it', async () => {
    const response = await sendRaw(
      'PUT /v2/keys/continue HTTP/1.1\r\nHost: a\r\nExpect: 100-continue\r\n' +
        `Content-Type: ${formType}\r\nContent-Length: 7\r\n\r\nvalue=1`,
      '"createdIndex"',
    );

    expect(response).toMatch(/^HTTP\/1\.1 100 Continue\r\n\r\nHTTP\/1\.1 201 /);
  });

  it('responds to a client that has half-closed the connection', async () => {
    const socket = connect(Number(new URL(member.url).port), '127.0.0.1');
    let text = '';
    socket.on('data', (chunk: Buffer) => (text += chunk.toString()));
    const request = `${putHead}Content-Length: 0\r\n\r\n`.replace('smuggled', 'last');

    socket.end(request + request);
    await once(socket, 'close');

    expect(text.match(/^HTTP\/1.1 20./gm)).toEqual(['HTTP/1.1 201', 'HTTP/1.1 200']);
  });

  it('discards a PUT whose client disconnects mid-body, without logging an error', async () => {
    const socket = connect(Number(new URL(member.url).port), '127.0.0.1');
    await once(socket, 'connect');
    socket.write(
      `PUT /v2/keys/half HTTP/1.1\r\nHost: a\r\nContent-Type: ${formType}\r\n` +
        'Content-Length: 100\r\n\r\nvalue=half',
    );
    socket.resume();
    socket.end();
    await once(socket, 'close');

    const read = await get(member.url, '/v2/keys/half');

    expect(read.status).toBe(404);
    expect(member.log.lines.filter((line) => line.level === 'error')).toEqual([]);
  });
});

describe('CORS', () => {
  it('allows a listed origin', async () => {
    const headers = { Origin: 'http://also.example' };
    const response = await sendRawRequest(member.url, { method: 'GET', path: '/version', headers });

    expect(response.headers).toMatchObject({
      'access-control-allow-origin': 'http://also.example',
      'access-control-allow-methods': 'POST, GET, OPTIONS, PUT, DELETE',
      'access-control-allow-headers': 'accept, content-type, authorization',
    });
  });

  it('serves an unlisted origin without CORS headers', async () => {
    const headers = { Origin: 'http://bad.example' };
    const response = await sendRawRequest(member.url, { method: 'GET', path: '/version', headers });

    expect(response.status).toBe(200);
    expect(response.headers['access-control-allow-origin']).toBeUndefined();
  });

  it('allows any origin if "*" is listed', async () => {
    await using permissive = await startSingleMember(['--cors', '*']);

    const response = await sendRawRequest(permissive.url, { method: 'OPTIONS', path: '/v2/keys' });

    expect(response.status).toBe(200);
    expect(response.headers['access-control-allow-origin']).toBe('*');
  });
});

describe('requests pipelined after a pending one', () => {
  it('wait their turn, up to a limit of 1,000 per connection', async () => {
    const watch = 'GET /v2/keys/quiet?wait=true HTTP/1.1\r\nHost: a\r\n\r\n';
    const next = 'GET /version HTTP/1.1\r\nHost: a\r\n\r\n';

    const floodResponse = await sendRaw(watch + next.repeat(1_001));
    const socket = connect(Number(new URL(member.url).port), '127.0.0.1');
    socket.write(watch + next);
    // Receiving the response head shows that the watch is open.
    let text = String(((await once(socket, 'data')) as [Buffer])[0]);
    await sendRawRequest(member.url, { method: 'PUT', path: '/v2/keys/quiet?value=1' });
    for await (const chunk of socket) {
      text += String(chunk);
      if (text.includes('etcdserver')) break;
    }

    expect(floodResponse).not.toContain('etcdserver');
    expect(text.indexOf('"value":"1"')).toBeGreaterThan(0);
    expect(text.indexOf('"value":"1"')).toBeLessThan(text.indexOf('etcdserver'));
  });
});
