// Edge cases of the JSON gateway: streams, size limits and clients that disconnect.
import { once } from 'node:events';
import { createServer } from 'node:http';
import { connect } from 'node:net';
import type { AddressInfo } from 'node:net';
import { GrpcError } from '@corral/grpc';
import { ManualClock } from '@corral/kit/testing';
import { describe, expect, it } from 'vitest';
import { Admission } from '../../../src/api/v3/calls/admission.js';
import type { CallTable } from '../../../src/api/v3/calls/calls.js';
import { createGateway } from '../../../src/api/v3/gateway.js';
import { JsonBodyWriter } from '../../../src/api/v3/json-body-writer.js';
import { Scheduler } from '../../../src/api/v3/machine/scheduler.js';
import { sendRawRequest, openRawRequest } from '../../support/api/exchange.js';
import { sharedMember } from '../../support/member.js';
import { idleBackend } from '../../support/api/fake-backend.js';

const member = sharedMember(['--enable-v3']);
const largeLimitMember = sharedMember(['--enable-v3', '--max-request-bytes', '10485760']);

describe('the JSON gateway', () => {
  it('reports the first failure of a stream and ignores everything after it', async () => {
    const leaseKeepAlive: CallTable['streams']['leaseKeepAlive'] = (client) => ({
      receive({ id }) {
        if (id === 1n) client.send({ id });
        client.fail(new GrpcError(14, 'first'));
        client.fail(new GrpcError(14, 'second'));
        client.send({ id });
        client.end();
      },
    });
    const bodies = new JsonBodyWriter(new Scheduler(setImmediate, () => undefined));
    const calls = { unary: {}, streams: { leaseKeepAlive } } as CallTable;
    const callers = { waitForToken: () => undefined };
    const admission = new Admission(
      { backend: idleBackend, authenticator: callers },
      new ManualClock(),
      1_000,
    );
    const gateway = createGateway({ calls, admission }, bodies, () => undefined, 1_000);
    const server = createServer((request, response) => {
      void gateway(request, response, request.url ?? '');
    }).listen(0, '127.0.0.1');
    await once(server, 'listening');
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const post = async (body: string): Promise<unknown> => {
      const result = await sendRawRequest(url, {
        method: 'POST',
        path: '/v3/lease/keepalive',
        body,
      });
      return [result.status, result.body];
    };

    const immediateFailure = await post('{"ID":2}{"ID":2}');
    const failureAfterMessage = await post('{"ID":1}');
    server.close();

    const failure = '{"error":{"code":14,"message":"first"}}\n';
    expect(immediateFailure).toEqual([503, failure]);
    expect(failureAfterMessage).toEqual([200, `{"result":{"ID":"1"}}\n${failure}`]);
  });

  it('applies the same message size limits as gRPC', async () => {
    const put = async (url: string, bytes: number): Promise<string> => {
      const body = `{"key":"eA==","value":"${Buffer.alloc(bytes).toString('base64')}"}`;
      const result = await sendRawRequest(url, { method: 'POST', path: '/v3/kv/put', body });
      return `${result.status} ${result.body}`;
    };

    expect(await put(largeLimitMember.url, 4_100_000)).toMatch(/^200 /);
    expect(await put(member.url, 1_600_000)).toContain('etcdserver: request is too large');
    expect(await put(member.url, 2_200_000)).toMatch(
      /^429 .*grpc: received message larger than max \(2200008 vs\. 2097152\)/,
    );
    expect(await put(member.url, 6_000_000)).toMatch(
      /^429 .*larger than max \(8000025 vs\. 2097152\)/,
    );
  });

  it('treats an empty body as a valid snapshot request, but not invalid JSON', async () => {
    const path = '/v3/maintenance/snapshot';
    const withoutBody = await sendRawRequest(member.url, { method: 'POST', path });
    const invalidJson = await sendRawRequest(member.url, { method: 'POST', path, body: '{"x":}' });

    expect(withoutBody.body).toMatch(/^\{"result":\{.*"blob":/);
    expect([invalidJson.status, invalidJson.body]).toEqual([
      400,
      `{"code":3, "message":"invalid character '}' looking for beginning of value"}`,
    ]);
  });

  it('rejects a stream message that grows beyond the size limit', async () => {
    const body = `{"create_request":{"key":"${'a'.repeat(5 * 1024 * 1024)}`;
    const result = await sendRawRequest(member.url, { method: 'POST', path: '/v3/watch', body });

    expect(result.status).toBe(429);
    expect(result.body).toContain('"code":8,"message":"grpc: received message larger than max');
  });

  it.each([
    ['a watch', '/v3/watch', '{"create_request":{"key":"bGVmdA=="}}'],
    ['a request for a lock', '/v3/lock/lock', '{"name":"aGVsZA==","lease":"0"}'],
  ])('ends %s when its client half-closes the connection', async (_label, path, body) => {
    const lockRequest = {
      method: 'POST',
      path: '/v3/lock/lock',
      body: '{"name":"aGVsZA==","lease":"0"}',
    };
    if (path === lockRequest.path) await sendRawRequest(member.url, lockRequest);
    const { hostname, port } = new URL(member.url);
    const socket = connect({ host: hostname, port: Number(port), allowHalfOpen: true });
    const length = Buffer.byteLength(body);
    socket.resume();
    socket.end(`POST ${path} HTTP/1.1\r\nHost: a\r\nContent-Length: ${length}\r\n\r\n${body}`);

    await once(socket, 'close');
  });

  it.each(['{"create_request":{"key":"bGVmdA==', 'x', ''])(
    'keeps a watch open without a response, like etcd, if the body is only %j',
    async (body) => {
      const { hostname, port } = new URL(member.url);
      const socket = connect({ host: hostname, port: Number(port) });
      const length = Buffer.byteLength(body);
      socket.write(
        `POST /v3/watch HTTP/1.1\r\nHost: a\r\nContent-Length: ${length}\r\n\r\n${body}`,
      );
      let received = '';
      socket.on('data', (chunk) => (received += String(chunk)));
      // After two round trips, any response to the watch would have arrived.
      await sendRawRequest(member.url, {
        method: 'POST',
        path: '/v3/kv/range',
        body: '{"key":"YQ=="}',
      });
      await sendRawRequest(member.url, {
        method: 'POST',
        path: '/v3/kv/range',
        body: '{"key":"YQ=="}',
      });
      socket.destroy();

      expect(received).toBe('');
    },
  );

  it('keeps streaming watch events after the request body has ended', async () => {
    const body = '{"create_request":{"key":"bGl2ZQ=="}}';
    const response = await openRawRequest(member.url, { method: 'POST', path: '/v3/watch', body });
    const lines: string[] = [];
    for await (const chunk of response as AsyncIterable<Buffer>) {
      lines.push(...chunk.toString().split('\n').slice(0, -1));
      if (lines.length === 2) break;
      const put = { method: 'POST', path: '/v3/kv/put', body: '{"key":"bGl2ZQ=="}' };
      await sendRawRequest(member.url, put);
    }

    expect(lines[0]).toMatch(/^\{"result":\{"header":\{.*\},"created":true\}\}$/);
    expect(lines[1]).toMatch(/^\{"result":\{"header":\{.*\},"events":\[\{"kv":\{"key":"bGl2ZQ=="/);
  });
});
