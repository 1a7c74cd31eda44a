// Tests what clients see when a member is told to stop, which matches etcd 3.5 and 3.6.
import { once } from 'node:events';
import { Agent, request } from 'node:http';
import type { IncomingMessage } from 'node:http';
import { connect } from 'node:http2';
import { Socket } from 'node:net';
import { systemErrorCode } from '@corral/kit';
import { expect, it } from 'vitest';
import { etcd } from '../src/config/flags.js';
import { singleMemberWords, start, temporaryDirectory } from './support/member.js';
import { V3Client } from './support/v3-client.js';

/** Longer than the test timeout. */
const longMs = 600_000;

it('a stopping member keeps serving open requests, closes idle connections and refuses new ones', async () => {
  await using directory = await temporaryDirectory();
  const member = await start(singleMemberWords(directory.path), undefined, {}, etcd);
  const [url = ''] = member.clientUrls;
  using watcher = new V3Client(url);
  const watch = watcher.open('watch');
  watch.send({ createRequest: { key: 'k' } });
  await watch.next();
  const idle = connect(url);
  using other = new V3Client(idle);
  const web = await keptConnection(url);
  const body = '{"key":"YQ==","value":"MQ=="}';
  const headers = { 'content-length': body.length };
  const half = request(`${url}/v3/kv/put`, { method: 'POST', headers });
  half.write(body.slice(0, 9));
  const [socket] = (await once(half, 'socket')) as [Socket];
  await once(socket, 'connect');
  // Once this call returns, the member has read the partial request.
  await other.call('put', { key: 'other', value: 'v' });

  const stopped = member.stop({ graceMs: longMs });
  await Promise.all([once(idle, 'close'), once(web, 'close')]);
  half.end(body.slice(9));
  const [answer] = (await once(half, 'response')) as [IncomingMessage];
  const refused = await dial(url);
  watch.send({ progressRequest: {} });
  const progress = await watch.next();
  watch.end();
  watch.raw.close();
  await stopped;

  expect(refused).toBe('ECONNREFUSED');
  expect(answer.statusCode).toBe(200);
  expect(progress).toMatchObject({ header: { revision: 3 }, events: [] });
});

/** Returns an idle keep-alive connection that has completed one request. */
async function keptConnection(url: string): Promise<Socket> {
  const agent = new Agent({ keepAlive: true });
  const asked = request(`${url}/version`, { agent }).end();
  const [answer] = (await once(asked, 'response')) as [IncomingMessage];
  const { socket } = answer;
  await once(answer.resume(), 'end');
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
