import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { describe, expect, it, onTestFinished } from 'vitest';
import { compareMemberState } from '../../src/check/member-state.js';
import type { ClusterView } from '../../src/cluster-view.js';

const expiration = '2030-01-01T00:00:00.000Z';

describe('compareMemberState', () => {
  it('ignores the remaining time', async () => {
    expect(
      await compare(
        [
          { expiration, ttl: 9 },
          { expiration, ttl: 8 },
        ],
        [7, 7],
      ),
    ).toEqual({ kind: 'passed' });
  });

  it('says how the members differ at the same applied index', async () => {
    expect(await compare([{ expiration }, {}], [7, 7])).toEqual({
      kind: 'violation',
      reason: `the members differ at applied index 7: v2 key /key is "x" (expires ${expiration}) on n1, "x" (no TTL) on n2`,
    });
  });

  it('does not report a difference between members at different indexes', async () => {
    expect(await compare([{ expiration }, {}], [7, 8], 200)).toHaveProperty('kind', 'not-covered');
  });
});

async function compare(
  keyFields: readonly object[],
  indexes: readonly number[],
  withinMs = 30_000,
) {
  const members = await Promise.all(
    keyFields.map(async (fields, i) => ({ name: `n${i + 1}`, url: await serveKey(fields) })),
  );
  const status: ClusterView = {
    state: 'healthy',
    leader: 'n1',
    nodes: members.map(({ name, url }, i) => ({
      name,
      role: 'central',
      state: 'running',
      clientUrls: [url],
      raft: { role: 'follower', term: 1, applied: indexes[i] ?? 0 },
      faults: [],
    })),
  };
  const cluster = { status: () => Promise.resolve(status) };
  return compareMemberState({ members, apis: ['v2'], directory: '' }, cluster, withinMs);
}

/** Starts a fake v2 member whose `/key` has `fields`, and returns its URL. */
async function serveKey(fields: object): Promise<string> {
  const nodes = [
    { key: '/expected', value: '{}' },
    { key: '/key', value: 'x', ...fields },
  ];
  const body = JSON.stringify({ action: 'get', node: { dir: true, nodes } });
  const server = createServer((_request, response) => response.end(body)).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}
