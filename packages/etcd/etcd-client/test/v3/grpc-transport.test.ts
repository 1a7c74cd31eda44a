// Tests a client with a certificate, which uses gRPC, against fake servers.
import { once } from 'node:events';
import { createSecureServer } from 'node:http2';
import type { IncomingHttpHeaders, ServerHttp2Stream } from 'node:http2';
import { createServer } from 'node:https';
import type { AddressInfo, Server } from 'node:net';
import { rpcs } from '@corral/v3-protocol';
import { issueCertificates, systemClock } from '@corral/kit';
import { connectionRefusedUrl } from '@corral/kit/testing';
import { expect, it, onTestFinished } from 'vitest';
import { Etcd3Caller } from '../../src/v3/caller.js';

const { authority, server, issueClient } = issueCertificates({
  authorityName: 'test',
  hosts: ['127.0.0.1'],
  now: systemClock.wallTime(),
});
const serverTlsOptions = { ca: authority, requestCert: true, ...server };

type StreamHandler = (stream: ServerHttp2Stream, headers: IncomingHttpHeaders) => void;

async function listen(fakeServer: Server): Promise<string> {
  fakeServer.listen(0, '127.0.0.1');
  await once(fakeServer, 'listening');
  onTestFinished(() => void fakeServer.close());
  return `https://127.0.0.1:${(fakeServer.address() as AddressInfo).port}`;
}

const startMember = (handle: StreamHandler): Promise<string> => {
  const fakeServer = createSecureServer({ ...serverTlsOptions, allowHTTP1: true });
  fakeServer.on('stream', (stream: ServerHttp2Stream, headers: IncomingHttpHeaders) => {
    stream.on('error', () => undefined);
    stream.resume();
    stream.once('end', () => handle(stream, headers));
  });
  return listen(fakeServer);
};

function createCaller(...endpoints: readonly string[]): Etcd3Caller {
  const clientPair = issueClient('ann');
  const caller = new Etcd3Caller({ endpoints, ca: [authority], ...clientPair, rounds: 1 });
  onTestFinished(() => caller.close());
  return caller;
}

const grpcHeaders = { ':status': 200, 'content-type': 'application/grpc' };

/** Responds with `messages`, each split into two writes, followed by a status trailer. */
function respond(
  stream: ServerHttp2Stream,
  messages: readonly Buffer[],
  status = '0',
  statusMessage = '',
): void {
  stream.respond(grpcHeaders, { waitForTrailers: true });
  stream.on('wantTrailers', () => {
    stream.sendTrailers({
      'grpc-status': status,
      'grpc-message': encodeURIComponent(statusMessage),
    });
  });
  for (const message of messages) {
    const frameHeader = Buffer.alloc(5);
    frameHeader.writeUInt32BE(message.length, 1);
    stream.write(frameHeader.subarray(0, 3));
    stream.write(Buffer.concat([frameHeader.subarray(3), message]));
  }
  stream.end();
}

const rangeResponse = rpcs.range.response.encode({ count: 3, kvs: [{ key: 'a', value: '\xff' }] });

it('calls over gRPC with its token, and preserves raw bytes', async () => {
  const requests: unknown[] = [];
  const url = await startMember((stream, headers) => {
    requests.push([headers[':path'], headers['authorization'], headers['te']]);
    const token = rpcs.authenticate.response.encode({ token: 't.1' });
    respond(stream, [headers[':path'] === rpcs.range.path ? rangeResponse : token]);
  });
  const clientPair = issueClient('ann');
  const options = {
    endpoints: [url],
    ca: [authority],
    ...clientPair,
    username: 'u',
    password: 'p',
  };
  const caller = new Etcd3Caller(options);
  onTestFinished(() => caller.close());

  const { count, kvs } = await caller.call('range', { key: 'a' });

  expect([count, kvs[0]?.value]).toEqual([3, '\xff']);
  expect(requests).toEqual([
    [rpcs.authenticate.path, undefined, 'trailers'],
    [rpcs.range.path, 't.1', 'trailers'],
  ]);
});

it("reports a rejection with the server's status and message", async () => {
  const url = await startMember((stream) =>
    respond(stream, [], '7', 'etcdserver: permission dénied'),
  );

  await expect(createCaller(url).call('put', { key: 'a' })).rejects.toMatchObject({
    message: 'etcdserver: permission dénied',
    status: 7,
  });
});

it('fails over a write after a refused connection or REFUSED_STREAM', async () => {
  const deadUrl = (await connectionRefusedUrl()).replace('http:', 'https:');
  const draining = await startMember((stream) => stream.close(7));
  const healthy = await startMember((stream) => respond(stream, [Buffer.alloc(0)]));

  const { endpoint } = await createCaller(deadUrl, draining, healthy).call('put', { key: 'a' });

  expect(endpoint).toBe(healthy);
});

it('reports an unknown outcome for a write whose connection closes', async () => {
  const url = await startMember((stream) => stream.session?.destroy());

  await expect(createCaller(url).call('put', { key: 'a' })).rejects.toMatchObject({
    code: 'E_UNKNOWN_OUTCOME',
  });
});

it("yields a stream's messages and then throws its error", async () => {
  const events = [1, 2].map((revision) => rpcs.watch.response.encode({ header: { revision } }));
  const url = await startMember((stream) => respond(stream, events, '14', 'no leader'));
  const revisions: unknown[] = [];
  const read = async (): Promise<void> => {
    for await (const { header } of createCaller(url).stream(url, 'watch', {})) {
      revisions.push(header?.revision);
    }
  };

  await expect(read()).rejects.toThrow('no leader');
  expect(revisions).toEqual([1, 2]);
});

it('falls back to the JSON gateway for a server without HTTP/2', async () => {
  const paths: (string | undefined)[] = [];
  const http1Server = createServer(serverTlsOptions, ({ url }, response) => {
    paths.push(url);
    response.end('{"count":"4"}');
  });
  const url = await listen(http1Server);

  expect((await createCaller(url).call('range', { key: 'a' })).count).toBe(4);
  expect(paths).toEqual(['/v3/kv/range']);
});

it('fails a call after its timeout', async () => {
  const url = await startMember(() => undefined);

  await expect(createCaller(url).call('put', { key: 'a' }, { timeoutMs: 50 })).rejects.toThrow(
    /no response within \d+ ms/,
  );
});

it('does not destroy its session while Node is delivering responses', async () => {
  const event = rpcs.watch.response.encode({ header: { revision: 1 } });
  const streams: ServerHttp2Stream[] = [];
  // Respond to both streams at once, so that the client receives the responses in one read.
  const url = await startMember((stream) => {
    if (streams.push(stream) === 2) for (const each of streams) respond(each, [event]);
  });
  const caller = createCaller(url);
  const readAndClose = async (): Promise<unknown> => {
    for await (const { header } of caller.stream(url, 'watch', {})) {
      caller.close();
      return header?.revision;
    }
    return undefined;
  };

  expect(await Promise.all([readAndClose(), readAndClose()])).toEqual([1, 1]);
});
