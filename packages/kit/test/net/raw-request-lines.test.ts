// Tests request lines with non-ASCII bytes against an ordinary Node server, for every way of
// splitting them into two packets.
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { Server } from 'node:http';
import { connect } from 'node:net';
import type { AddressInfo, Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { describe, expect, it, onTestFinished } from 'vitest';
import { acceptRawRequestLines } from '../../src/index.js';

type RecordedRequest = {
  readonly line: string;
  readonly name: string | undefined;
  readonly body: string;
};

function createRecordingServer(responseBody = ''): {
  readonly server: Server;
  readonly requests: RecordedRequest[];
} {
  const requests: RecordedRequest[] = [];
  const server = createServer((request, response) => {
    const chunks: Buffer[] = [];
    const { method = '', url = '', headers } = request;
    request.on('data', (chunk: Buffer) => chunks.push(chunk));
    request.on('end', () => {
      const body = Buffer.concat(chunks).toString();
      requests.push({
        line: `${method} ${url}`,
        name: headers['x-name'] as string | undefined,
        body,
      });
      response.end(responseBody);
    });
  });
  acceptRawRequestLines(server);
  return { server, requests };
}

/**
 * Delivers each of `packets` separately on a new connection to the server. Resolves with the status
 * lines of the responses.
 */
async function send(
  server: Server,
  packets: readonly Buffer[],
  responseCount: number,
): Promise<string[]> {
  let text = '';
  let resolveDone = (): void => undefined;
  const done = new Promise<void>((resolve) => (resolveDone = resolve));
  const statusLines = (): string[] => text.match(/HTTP\/1\.1 \d+/g) ?? [];
  const socket = new Duplex({
    read: () => undefined,
    write(chunk: Buffer, _encoding, callback) {
      text += chunk.toString();
      if (statusLines().length >= responseCount) resolveDone();
      callback();
    },
  });
  server.emit('connection', socket);
  for (const packet of packets) socket.push(packet);
  await done;
  socket.destroy();
  return statusLines();
}

const body = 'value=日本 GET /é HTTP/1.1\r\n\r\nGET /ü';
const chunk = 'é\r\n\r\nGET /é HTTP/1.1\r\n\r\n';
const pipelinedRequests = Buffer.from(
  [
    `PUT /v2/keys/日本 HTTP/1.1\r\nHost: a\r\nX-Name: é\r\n`,
    `Content-Length: ${Buffer.byteLength(body)}\r\n\r\n${body}`,
    '\r\nGET /é?x=ü HTTP/1.1\r\nHost: a\r\n\r\n',
    'POST /ö HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n',
    `${Buffer.byteLength(chunk).toString(16)}\r\n${chunk}\r\n0\r\nX-End: é\r\n\r\n`,
    'PUT /a HTTP/1.1\r\nHost: a\r\nContent-Length: 0\r\n\r\n',
    'GET /\xff HTTP/1.1\r\nHost: a\r\n\r\n',
  ].join(''),
);
const expectedRequests: readonly RecordedRequest[] = [
  { line: 'PUT /v2/keys/%E6%97%A5%E6%9C%AC', name: 'Ã©', body },
  { line: 'GET /%C3%A9?x=%C3%BC', name: undefined, body: '' },
  { line: 'POST /%C3%B6', name: undefined, body: chunk },
  { line: 'PUT /a', name: undefined, body: '' },
  { line: 'GET /%C3%BF', name: undefined, body: '' },
];

describe('non-ASCII bytes in request lines', () => {
  it('percent-encodes request lines but not headers or bodies, wherever the packets are split', async () => {
    const { server, requests } = createRecordingServer();
    const { length } = pipelinedRequests;

    for (let cut = 1; cut <= length; cut += 1) {
      const packets = [pipelinedRequests.subarray(0, cut), pipelinedRequests.subarray(cut)];
      const statusLines = await send(
        server,
        packets.filter((packet) => packet.length > 0),
        expectedRequests.length,
      );

      expect(statusLines, `cut at ${cut}`).toEqual(expectedRequests.map(() => 'HTTP/1.1 200'));
      expect(requests.splice(0), `cut at ${cut}`).toEqual(expectedRequests);
    }
  });

  it('handles requests that arrive one byte at a time', async () => {
    const { server, requests } = createRecordingServer();

    await send(
      server,
      Array.from(pipelinedRequests, (byte) => Buffer.of(byte)),
      expectedRequests.length,
    );

    expect(requests).toEqual(expectedRequests);
  });

  it('handles pipelined requests while large responses cause backpressure', async () => {
    const { server, requests } = createRecordingServer('x'.repeat(100_000));
    server.listen(0, '127.0.0.1');
    await once(server, 'listening');
    const socket: Socket = connect((server.address() as AddressInfo).port, '127.0.0.1');
    onTestFinished(() => {
      socket.destroy();
      server.close();
    });
    const lines = Array.from({ length: 300 }, (_, i) => `GET /é${i}`);

    socket.write(lines.map((line) => `${line} HTTP/1.1\r\nHost: a\r\n\r\n`).join(''));
    let bytes = 0;
    for await (const data of socket) {
      bytes += (data as Buffer).length;
      if (bytes >= lines.length * 100_000 && requests.length === lines.length) break;
    }

    expect(requests.map(({ line }) => line)).toEqual(
      lines.map((line) => encodeURI(line).replace('%20', ' ')),
    );
  });

  it('still lets Node reject a malformed request', async () => {
    const { server, requests } = createRecordingServer();
    const invalidRequest = 'GET /é HTTP/1.1\r\nHost: a\r\nContent-Length: x\r\n\r\n';

    const statusLines = await send(server, [Buffer.from(invalidRequest)], 1);

    expect(statusLines).toEqual(['HTTP/1.1 400']);
    expect(requests).toEqual([]);
  });
});
