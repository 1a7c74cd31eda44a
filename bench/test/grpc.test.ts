// Tests the hand-encoded gRPC bytes against Node's HTTP/2 server, and the parsing of h2load's output.
import { once } from 'node:events';
import { createServer } from 'node:http2';
import type { IncomingHttpHeaders, ServerHttp2Stream } from 'node:http2';
import { connect } from 'node:net';
import type { AddressInfo } from 'node:net';
import { expect, it } from 'vitest';
import { frameMessage, encodeStreamingCall } from '../src/clients/grpc-encoding.js';
import { parseSummary } from '../src/clients/h2load.js';

it('encodes a gRPC call whose stream stays open after the first message', async () => {
  const server = createServer();
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const socket = connect((server.address() as AddressInfo).port, '127.0.0.1');
  try {
    const streamEvent = once(server, 'stream') as Promise<[ServerHttp2Stream, IncomingHttpHeaders]>;
    const message = Buffer.from('request');
    socket.write(encodeStreamingCall('here', '/Service/Method', message));
    const [stream, headers] = await streamEvent;
    expect(headers).toMatchObject({
      ':path': '/Service/Method',
      ':authority': 'here',
      'content-type': 'application/grpc',
    });
    expect((await once(stream, 'data'))[0]).toEqual(frameMessage(message));
    expect(stream.readableEnded).toBe(false);
  } finally {
    socket.destroy();
    server.close();
  }
});

it("parses the request count and data bytes from h2load's summary", () => {
  const text = [
    'requests: 20 total, 22 started, 20 done, 19 succeeded, 1 failed, 1 errored, 0 timeout',
    'traffic: 692.74KB (709363) total, 19.97KB (20452) headers (space savings 94.73%), 33B (640) data',
    '',
  ].join('\n');
  expect(parseSummary(text)).toEqual({ requests: 19, dataBytes: 640 });
  expect(() => parseSummary('no such host')).toThrow('h2load gave no result: no such host');
});
