// Password-guessing floods against the real bcrypt. A client with the right password must still get in.
import { once } from 'node:events';
import { Agent, request as httpRequest } from 'node:http';
import { connect } from 'node:net';
import { poll, systemClock } from '@corral/kit';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { sendRawRequest } from '../support/api/exchange.js';
import { startSingleMember } from '../support/member.js';
import type { TestMember } from '../support/member.js';

let member: TestMember;

beforeEach(async () => {
  member = await startSingleMember();
  const put = (path: string, body = ''): Promise<{ readonly status: number }> =>
    sendRawRequest(member.url, { method: 'PUT', path, body });
  const created = await put('/v2/auth/users/root', '{"user":"root","password":"right"}');
  const enabled = await put('/v2/auth/enable');
  expect([created.status, enabled.status]).toEqual([201, 200]);
});
afterEach(() => member[Symbol.asyncDispose]());

function basicAuth(password: string): string {
  return `Basic ${Buffer.from(`root:${password}`).toString('base64')}`;
}

function login(password: string, localAddress: string, agent?: Agent): Promise<number> {
  return new Promise((resolve, reject) => {
    const { hostname, port } = new URL(member.url);
    const headers = { Authorization: basicAuth(password) };
    const options = { host: hostname, port, path: '/v2/auth/users', headers, localAddress };
    const request = httpRequest({ ...options, agent: agent ?? false }, (response) => {
      response.resume();
      resolve(response.statusCode ?? 0);
    });
    request.on('error', reject);
    request.end();
  });
}

describe('a login with the right password', () => {
  it('succeeds during a flood of guesses from another address', async () => {
    const agent = new Agent({ keepAlive: true, maxSockets: 100 });
    let isStopped = false;
    let guesses = 0;
    const guessRepeatedly = async (): Promise<void> => {
      while (!isStopped) {
        guesses += 1;
        await login(`guess${guesses}`, '127.0.0.2', agent).catch(() => undefined);
      }
    };
    const flood = Array.from({ length: 12 }, guessRepeatedly);
    await poll(() => (guesses > 30 ? true : undefined), {
      what: 'the flood',
      timeoutMs: 20_000,
      clock: systemClock,
    });

    const status = await login('right', '127.0.0.1');

    isStopped = true;
    agent.destroy();
    await Promise.all(flood);
    expect(status).toBe(200);
  });

  it('succeeds after a connection has pipelined too many guesses', async () => {
    const socket = connect(Number(new URL(member.url).port), '127.0.0.1');
    socket.on('error', () => undefined);
    const closed = once(socket, 'close');
    const requests = Array.from({ length: 1_100 }, (_, i) => {
      const head = `GET /v2/auth/users HTTP/1.1\r\nHost: a\r\nAuthorization: ${basicAuth(`guess${i}`)}`;
      return `${head}\r\n\r\n`;
    });

    socket.write(requests.join(''));
    socket.resume();
    await closed;

    expect(await login('right', '127.0.0.1')).toBe(200);
  });
});
