// Tests that the parser finds the end of a response, however its bytes are split.
import { seededPrng } from '@corral/kit';
import { describe, expect, it } from 'vitest';
import { AnswerReader } from '../src/answer-reader.js';

const answers = {
  counted: ['HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nhello', 'hello'],
  'behind interim ones': [
    'HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 103 Early Hints\r\nLink: x\r\n\r\nHTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nhi',
    'hi',
  ],
  empty: ['HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n', ''],
  'without content': ['HTTP/1.1 204 No Content\r\n\r\n', ''],
  chunked: [
    'HTTP/1.1 201 Created\r\nTransfer-Encoding: chunked\r\n\r\n' +
      '5\r\nhello\r\n0c;x=y\r\n, \r\n0\r\n\r\nyou\r\n0\r\nX-Trailer: 1\r\n\r\n',
    'hello, \r\n0\r\n\r\nyou',
  ],
} as const;

describe('ResponseParser', () => {
  it.each(Object.entries(answers))(
    'ends the response exactly at its last byte: %s',
    (_what, [text, body]) => {
      const prng = seededPrng(7);
      const bytes = Buffer.from(text);
      for (let round = 0; round < 200; round += 1) {
        const reader = new AnswerReader('GET');
        const passed: Buffer[] = [];
        let heads = 0;
        for (let at = 0; at < bytes.length;) {
          const end = Math.min(bytes.length, at + 1 + prng.below(round < 50 ? 3 : bytes.length));
          const piece = reader.read(bytes.subarray(at, end));
          if (piece.head !== undefined) heads += 1;
          passed.push(piece.body);
          expect(piece.isOver).toBe(end === bytes.length);
          at = end;
        }
        expect([heads, Buffer.concat(passed).toString()]).toEqual([1, body]);
      }
    },
  );

  it.each(Object.values(answers))('keeps the bytes that follow the response %j', (text) => {
    const reader = new AnswerReader('GET');

    const piece = reader.read(Buffer.from(`${text}HTTP/1.1`));

    expect([piece.isOver, reader.rest.toString()]).toEqual([true, 'HTTP/1.1']);
  });

  it('expects no body for HEAD, whatever the Content-Length', () => {
    const reader = new AnswerReader('HEAD');

    const piece = reader.read(Buffer.from('HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\n'));

    expect([piece.isOver, reader.keeps]).toEqual([true, true]);
  });

  it('reads a response without a length until the connection closes', () => {
    const reader = new AnswerReader('GET');

    expect(reader.read(Buffer.from('HTTP/1.0 200 OK\r\n\r\nsome')).isOver).toBe(false);
    expect([reader.isEndless, reader.keeps]).toEqual([true, false]);
  });

  it('removes hop-by-hop headers', () => {
    const head =
      'HTTP/1.1 200 OK\r\nConnection: close\r\nConnection: X-Hop\r\nX-Hop: 1\r\nX-Stays: 2\r\n';
    const reader = new AnswerReader('GET');
    const piece = reader.read(
      Buffer.from(`${head}Keep-Alive: timeout=5\r\nContent-Length: 0\r\n\r\n`),
    );

    expect(piece.head?.lines).toBe('X-Stays: 2\r\nContent-Length: 0\r\n');
    expect(reader.keeps).toBe(false);
  });

  it.each([
    ['SSH-2.0-OpenSSH\r\n\r\n', 'status line is invalid'],
    ['HTTP/1.1 101 Switching Protocols\r\n\r\n', 'status line is invalid'],
    ['HTTP/1.1 200 OK\r\nContent-Length: 1\r\nContent-Length: 1\r\n\r\n', 'not a number'],
    ['HTTP/1.1 200 OK\r\nContent-Length: 1\r\nTransfer-Encoding: chunked\r\n\r\n', 'coding'],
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
  ])('rejects %j', (text, why) => {
    expect(() => new AnswerReader('GET').read(Buffer.from(text))).toThrow(
      expect.objectContaining({
        code: 'E_PROXY_ANSWER',
        message: expect.stringContaining(why) as string,
      }) as Error,
    );
  });
});
