// Tests that the proxy avoids a member that is still waiting for its first quorum, as long as
// another member is serving.
import type { Socket } from 'node:net';
import { expect, it } from 'vitest';
import { RawClient } from './support/raw-client.js';
import { sendRequest, startProxyFor, startRawMember } from './support/fixture.js';

const okResponse = (body: string): string =>
  `HTTP/1.1 200 OK\r\nContent-Length: ${body.length}\r\n\r\n${body}`;

/**
 * Starts a fake member whose probe response reports `serves`. It answers other requests with its
 * name even when it is not serving, so that a misrouted request is visible.
 */
async function startProbedMember(name: string, serves: boolean | 'silent', port = 0) {
  const state = { serves, probes: 0 };
  const respondToProbe = (): string | undefined => {
    state.probes += 1;
    return state.serves === 'silent'
      ? undefined
      : okResponse(JSON.stringify({ serves: state.serves }));
  };
  const respond = (socket: Socket): void =>
    void socket.on('data', () => socket.write(okResponse(name)));
  return { state, ...(await startRawMember(respond, { port, respondToProbe })) };
}

/** Sends four requests in a row, and returns the names of the members that responded. */
async function respondingMembers(
  url: string,
  method = 'PUT',
  path = '/v2/keys/a',
): Promise<string> {
  const names = new Set<string>();
  for (let i = 0; i < 4; i += 1) names.add((await sendRequest(url, path, { method })).text);
  return [...names].sort().join();
}

it('skips a restarted member until a probe shows that it is serving', async () => {
  const [a, b] = [await startProbedMember('a', true), await startProbedMember('b', true)];
  const { url } = await startProxyFor([a.url, b.url]);
  expect(await respondingMembers(url)).toBe('a,b');

  await a.stop();
  const restarted = await startProbedMember('a', false, Number(new URL(a.url).port));

  expect(await respondingMembers(url)).toBe('b');
  expect(await respondingMembers(url, 'POST', '/v3/watch')).toBe('b');
  restarted.state.serves = true;
  await expect.poll(() => respondingMembers(url), { timeout: 10_000 }).toBe('a,b');
  expect([a.state.probes, b.state.probes]).toEqual([1, 1]);
});

it.each([false, 'silent'] as const)(
  'does not send gRPC clients to a member that is not serving (probe: %s)',
  async (serves) => {
    const [a, b] = [await startProbedMember('<a>', serves), await startProbedMember('<b>', true)];
    const { url } = await startProxyFor([a.url, b.url]);

    for (let i = 0; i < 2; i += 1) {
      const client = new RawClient(url);
      client.socket.write('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n');
      expect(await client.readUntil('>')).toContain('<b>');
    }
  },
);

it('forwards to a member that is not serving yet if there is no other', async () => {
  const { url } = await startProxyFor([(await startProbedMember('a', false)).url]);

  expect(await respondingMembers(url)).toBe('a');
});
