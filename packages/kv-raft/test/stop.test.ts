// Tests what clients see when a member is told to stop, which matches etcd 3.5 and 3.6.
import { once } from 'node:events';
import { Agent, request } from 'node:http';
import type { IncomingMessage } from 'node:http';
import { connect } from 'node:http2';
import { Socket } from 'node:net';
import { systemErrorCode } from '@corral/kit';
import { expect, it } from 'vitest';
import { etcd } from '../src/config/flags.js';
import { singleMemberArgs, startFromArgs, temporaryDirectory } from './support/member.js';
import { V3Client } from './support/api/v3-client.js';

/** Longer than the test timeout. */
const longGraceMs = 600_000;

it('finishes open requests while stopping, but closes idle connections and refuses new ones', async () => {
  await using directory = await temporaryDirectory();
  const member = await startFromArgs(singleMemberArgs(directory.path), undefined, {}, etcd);
  const [url = ''] = member.clientUrls;
  using watcher = new V3Client(url);
  const watch = watcher.open('watch');
  watch.send({ createRequest: { key: 'k' } });
  await watch.next();
  const idleSession = connect(url);
  using otherClient = new V3Client(idleSession);
  const idleHttpSocket = await openKeepAliveConnection(url);
  const body = '{"key":"YQ==","value":"MQ=="}';
  const headers = { 'content-length': body.length };
  const partialRequest = request(`${url}/v3/kv/put`, { method: 'POST', headers });
  partialRequest.write(body.slice(0, 9));
  const [socket] = (await once(partialRequest, 'socket')) as [Socket];
  await once(socket, 'connect');
  // This round trip ensures that the member has read the start of the partial request.
  await otherClient.call('put', { key: 'other', value: 'v' });

  const stopped = member.stop({ graceMs: longGraceMs });
  await Promise.all([once(idleSession, 'close'), once(idleHttpSocket, 'close')]);
  partialRequest.end(body.slice(9));
  const [response] = (await once(partialRequest, 'response')) as [IncomingMessage];
  const dialError = await dial(url);
  watch.send({ progressRequest: {} });
  const progress = await watch.next();
  watch.end();
  watch.raw.close();
  await stopped;

  expect(dialError).toBe('ECONNREFUSED');
  expect(response.statusCode).toBe(200);
  expect(progress).toMatchObject({ header: { revision: 3 }, events: [] });
});

/** Returns an idle keep-alive connection that has completed one request. */
async function openKeepAliveConnection(url: string): Promise<Socket> {
  const agent = new Agent({ keepAlive: true });
  const versionRequest = request(`${url}/version`, { agent }).end();
  const [response] = (await once(versionRequest, 'response')) as [IncomingMessage];
  const { socket } = response;
  await once(response.resume(), 'end');
  return socket;
}

/** Returns the error code of a connection attempt, or undefined if it succeeds. */
function dial(url: string): Promise<string | undefined> {
  const { hostname, port } = new URL(url);
  return new Promise((resolve) => {
    const socket = new Socket();
    socket.once('error', (error) => resolve(systemErrorCode(error)));
    socket.connect(Number(port), hostname, () => {
      socket.destroy();
      resolve(undefined);
    });
  });
}
