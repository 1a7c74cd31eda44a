// Members count as converged only if the data of every voting member was read, and is the same.
import { expect, it } from 'vitest';
import type { NodeView } from '../src/cluster-view.js';
import { compareMembers } from '../src/compare-members.js';
import type { ContentDigest } from '../src/store/store-api.js';

const same = { hash: 'aaaa', index: 9 };

function member(name: string, overrides: Partial<NodeView> = {}): NodeView {
  const raft = { role: 'follower', term: 1, applied: 9 };
  return {
    name,
    role: 'central',
    state: 'running',
    clientUrls: [name],
    raft,
    faults: [],
    ...overrides,
  };
}

/** n1 and n2 have the same data. */
async function compare(
  third: ContentDigest | undefined,
  overrides: Partial<NodeView> = {},
  leader: string | null = 'n1',
): Promise<string> {
  const nodes = [member('n1'), member('n2'), member('n3', overrides)];
  const content = (url: string) => Promise.resolve(url === 'n3' ? third : same);
  const result = await compareMembers({ state: 'healthy', leader, nodes }, { content });
  return typeof result === 'object' ? `${result.code}: ${result.message}` : (result ?? 'same');
}

it('finds members with the same data converged', async () => {
  expect(await compare(same)).toBe('same');
});

it('reports different data at the same index as divergence', async () => {
  expect(await compare({ hash: 'bbbb', index: 9 })).toBe(
    'E_DIVERGED: members have different data at the same index 9: n1 aaaa, n2 aaaa, n3 bbbb',
  );
});

it.each<[string, Parameters<typeof compare>]>([
  ['lags', [{ hash: 'bbbb', index: 8 }]],
  ['cannot be read', [undefined]],
  ['does not report its state', [same, { raft: null }]],
  ['has no leader', [same, {}, null]],
])('does not find the members converged while one %s', async (_name, args) => {
  expect(await compare(...args)).toBe('different');
});

it('does not wait for the data of a learner or a worker', async () => {
  expect(await compare(undefined, { learner: true })).toBe('same');
  expect(await compare(undefined, { role: 'worker' })).toBe('same');
});
