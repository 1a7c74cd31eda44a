// Tests that the parser finds the end of a response, however its bytes are split.
import { seededPrng } from '@corral/kit';
import { describe, expect, it } from 'vitest';
import { ResponseParser, mayBeUnknownPath } from '../src/response-parser.js';

const responses = {
  'with Content-Length': ['HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nhello', 'hello'],
  'after interim responses': [
    'HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 103 Early Hints\r\nLink: x\r\n\r\nHTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nhi',
    'hi',
  ],
  empty: ['HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n', ''],
  '204 No Content': ['HTTP/1.1 204 No Content\r\n\r\n', ''],
  '304 Not Modified': ['HTTP/1.1 304 Not Modified\r\n\r\n', ''],
  chunked: [
    'HTTP/1.1 201 Created\r\nTransfer-Encoding: chunked\r\n\r\n' +
      '5\r\nhello\r\n0c;x=y\r\n, \r\n0\r\n\r\nyou\r\n0\r\nX-Trailer: 1\r\n\r\n',
    'hello, \r\n0\r\n\r\nyou',
  ],
} as const;

describe('ResponseParser', () => {
  it.each(Object.entries(responses))(
    'ends the response exactly at its last byte: %s',
    (_label, [text, body]) => {
      const prng = seededPrng(7);
      const bytes = Buffer.from(text);
      for (let round = 0; round < 200; round += 1) {
        const parser = new ResponseParser('GET');
        const bodyChunks: Buffer[] = [];
        const endOffsets: number[] = [];
        let headCount = 0;
        for (let offset = 0; offset < bytes.length;) {
          const end = Math.min(
            bytes.length,
            offset + 1 + prng.below(round < 50 ? 3 : bytes.length),
          );
          const chunk = parser.read(bytes.subarray(offset, end));
          if (chunk.head !== undefined) headCount += 1;
          bodyChunks.push(chunk.body);
          if (chunk.isLast) endOffsets.push(end);
          offset = end;
        }
        expect([headCount, endOffsets, Buffer.concat(bodyChunks).toString()]).toEqual([
          1,
          [bytes.length],
          body,
        ]);
      }
    },
  );

  it.each(Object.values(responses))('returns the bytes after the response %j in `rest`', (text) => {
    const parser = new ResponseParser('GET');

    const chunk = parser.read(Buffer.from(`${text}HTTP/1.1\r\n\r\n`));

    expect([chunk.isLast, parser.rest.toString()]).toEqual([true, 'HTTP/1.1\r\n\r\n']);
  });

  it('expects no body for HEAD, whatever the Content-Length', () => {
    const parser = new ResponseParser('HEAD');

    const chunk = parser.read(Buffer.from('HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\n'));

    expect([chunk.isLast, parser.isKeepAlive]).toEqual([true, true]);
  });

  it('reads a response without a length until the connection closes', () => {
    const parser = new ResponseParser('GET');

    expect(parser.read(Buffer.from('HTTP/1.0 200 OK\r\n\r\nsome')).isLast).toBe(false);
    expect([parser.endsAtClose, parser.isKeepAlive]).toEqual([true, false]);
  });

  it.each(['HTTP/1.0 200 OK\r\nContent-Length: 0', 'HTTP/1.1 200 OK'])(
    'does not keep the connection after %j',
    (head) => {
      const parser = new ResponseParser('GET');

      parser.read(Buffer.from(`${head}\r\n\r\n`));

      expect(parser.isKeepAlive).toBe(false);
    },
  );

  it.each([
    ['a head', ''],
    ['a chunk size', 'HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n'],
  ])('buffers at most 1 MiB of %s', (_label, prefix) => {
    const parser = new ResponseParser('GET');
    parser.read(Buffer.from(prefix + '0'.repeat(2 ** 20)));

    expect(() => parser.read(Buffer.from('0'))).toThrow('too long');
  });

  it('removes hop-by-hop headers', () => {
    const head =
      'HTTP/1.1 200 OK\r\nConnection: close\r\nConnection: X-Hop\r\nX-Hop: 1\r\nX-Stays: 2\r\n';
    const parser = new ResponseParser('GET');
    const chunk = parser.read(
      Buffer.from(`${head}Keep-Alive: timeout=5\r\nContent-Length: 0\r\n\r\n`),
    );

    expect(chunk.head?.lines).toBe('X-Stays: 2\r\nContent-Length: 0\r\n');
    expect(parser.isKeepAlive).toBe(false);
  });

  it.each([
    ['SSH-2.0-OpenSSH\r\n\r\n', 'status line is invalid'],
    ['HTTP/1.1 101 Switching Protocols\r\n\r\n', 'status line is invalid'],
    ['HTTP/1.1 200 OK\r\nContent-Length: 1\r\nContent-Length: 1\r\n\r\n', 'not a number'],
    ['HTTP/1.1 200 OK\r\nContent-Length: 1\r\nTransfer-Encoding: chunked\r\n\r\n', 'coding'],
    ['\r\n\r\n', 'status line is invalid'],
    ['HTTP/1.1 200 OK\r\nTransfer-Encoding: gzip\r\n\r\n', 'coding'],
    ['HTTP/1.1 200 OK\r\nContent-Length: -1\r\n\r\n', 'not a number'],
    ['HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\nz\r\n', 'no size'],
    [
      'HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1\r\nabc\r\n',
      'longer than its declared size',
    ],
    ['HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1\na', 'does not end with CRLF'],
    [
      'HTTP/1.1 200 OK\r\nTransfer-Encoding : chunked\r\nContent-Length: 1\r\n\r\n',
      'a header is malformed',
    ],
    ['HTTP/1.1 200 OK\r\nX-A: 1\nX-B: 2\r\n\r\n', 'a header is malformed'],
    ['HTTP/1.1 200 OK\r\nnonsense\r\n\r\n', 'a header is malformed'],
  ])('rejects %j', (text, reason) => {
    expect(() => new ResponseParser('GET').read(Buffer.from(text))).toThrow(
      expect.objectContaining({
        code: 'E_PROXY_ANSWER',
        message: expect.stringContaining(reason) as string,
      }) as Error,
    );
  });
});

it.each([
  [404, '19', true],
  [404, '70', false],
  [200, '19', false],
])('mayBeUnknownPath for status %i and length %s is %s', (status, length, expected) => {
  expect(mayBeUnknownPath({ status, length, lines: '' })).toBe(expected);
});
