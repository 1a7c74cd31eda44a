// Tests the page of the Raft trace for clusters and members that have no events to offer.
import { createServer } from 'node:http';
import type { RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { once } from 'node:events';
import { rawFetch } from '@corral/kit/testing';
import { expect, it } from 'vitest';
import { startDashboard } from '../../src/index.js';
import { FakeSource } from '../support/fake-source.js';

async function getPage(source: FakeSource): Promise<string> {
  const server = await startDashboard({ source, token: 'secret' });
  try {
    return (await rawFetch(`${server.url}raft`)).body;
  } finally {
    await server.close();
  }
}

/** Returns the page of a cluster whose only node responds with `handler`. */
async function getPageWithMember(handler: RequestListener): Promise<string> {
  await using member = createServer(handler).listen(0, '127.0.0.1');
  await once(member, 'listening');
  const source = new FakeSource();
  const clientUrls = [`http://127.0.0.1:${(member.address() as AddressInfo).port}`];
  source.updateStatus({ nodes: [{ ...(await source.status()).nodes[0]!, clientUrls }] });
  return await getPage(source);
}

it.each([
  ['etcd', 'runs a real etcd'],
  ['compose', 'Compose services'],
])('says why a cluster with %s has no trace', async (field, reason) => {
  const source = new FakeSource();
  source.updateStatus({ nodes: [] });
  Object.assign(source.plan, { [field]: {} });

  expect(await getPage(source)).toContain(reason);
});

it('stops waiting for a member that does not respond', async () => {
  expect(await getPageWithMember(() => undefined)).toContain('does not respond');
});

it('marks a member whose version has no record of events', async () => {
  const page = await getPageWithMember((_request, response) => response.writeHead(404).end());

  expect(page).toContain('serves no Raft events (HTTP 404)');
});

it.for([6, -6])('corrects the times of a member whose clock is off by %i hours', async (hours) => {
  const nowMs = Date.now() + hours * 3_600_000;
  const events = [{ node: 'n1', atMs: nowMs, notes: ['starts'], sent: [] }];

  const page = await getPageWithMember((_request, response) =>
    response.end(JSON.stringify({ nowMs, events })),
  );

  const [eventMs = NaN, collectedMs = NaN] = [...page.matchAll(/<time>([\d:.]+)</g)]
    .slice(-2)
    .map(([, time]) => Date.parse(`1970-01-01T${time}Z`));
  expect((collectedMs - eventMs + 86_400_000) % 86_400_000).toBeLessThan(3_600_000);
});
