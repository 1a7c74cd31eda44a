// Tests the verdicts of the snapshot sequence on a fake v2 cluster, whose follower may lose events or TTLs.
import { EventEmitter, on } from 'node:events';
import { fetchDirectly } from '@corral/kit';
import { expect, it, onTestFinished, vi } from 'vitest';
import type { SequenceResult } from '../../src/check/sequences/sequence.js';
import { installSnapshotUnderWatch } from '../../src/check/sequences/snapshot-install.js';
import { storeApis } from '../../src/store/store-apis.js';
import { installFakeClock } from '../support/fake-clock.js';

vi.mock(import('@corral/kit'), async (importOriginal) => ({
  ...(await importOriginal()),
  fetchDirectly: vi.fn(),
}));

type FakeNode = {
  readonly key: string;
  readonly value: string | undefined;
  readonly expiration?: Date | undefined;
  readonly modifiedIndex: number;
  readonly nodes: readonly FakeNode[];
};
/** How the follower deviates from a correct one that installs a snapshot. */
type Deviation = {
  /** The value of the write that its watch does not deliver. */
  readonly skippedValue?: string;
  readonly losesTtls?: true;
  readonly needsNoSnapshot?: true;
};

function installWith(deviation: Deviation): Promise<SequenceResult> {
  const nodes = new Map<string, FakeNode>();
  const events = new EventEmitter();
  let index = 0;
  let installCount = 0;
  const write = (action: string, key: string, value?: string, ttl?: number) => {
    const expiration = ttl === undefined ? undefined : new Date(ttl * 1_000);
    const node = { key, value, expiration, modifiedIndex: (index += 1), nodes: [] };
    if (action === 'set') nodes.set(key, node);
    else nodes.delete(key);
    if (key.includes('/watched/') && (value ?? '') !== deviation.skippedValue)
      events.emit('event', { action, node });
    return Promise.resolve({ node });
  };
  const etcd2 = {
    keys: {
      set: (key: string, value?: string, options?: { readonly ttl?: number }) =>
        write('set', key, value, options?.ttl),
      delete: (key: string) => write('delete', key),
      get(key: string) {
        const children = [...nodes.values()].map((node) =>
          deviation.losesTtls ? { ...node, expiration: undefined } : node,
        );
        return Promise.resolve({ etcdIndex: index, node: { key, nodes: children } });
      },
    },
    async *watch(_key: string, { signal }: { readonly signal: AbortSignal }) {
      for await (const [event] of on(events, 'event', { signal })) yield event;
    },
  };
  const store = {
    etcd2,
    list: () => Promise.resolve({ index }),
    perform: () => Promise.resolve({}),
    close: () => undefined,
  };
  const readMetrics = () =>
    Promise.resolve(new Response(`etcd_network_snapshot_receive_success ${installCount}`));
  const spies = [
    vi.spyOn(storeApis.v2, 'connect').mockReturnValue(store as never),
    vi.mocked(fetchDirectly).mockImplementation(readMetrics),
  ];
  onTestFinished(() => spies.forEach((spy) => spy.mockRestore()));
  const cluster = {
    waitFor: {
      roles: () => Promise.resolve({ leader: 'n1', followers: ['n2', 'n3'] }),
      until: (_description: string, check: () => Promise<unknown>) => check(),
    },
    status: () => Promise.resolve({ nodes: [] }),
    inject: () => Promise.resolve({ id: 1 }),
    heal: () => Promise.resolve((installCount += deviation.needsNoSnapshot ? 0 : 1)),
  };
  const client = { histories: new Map([['v2', {}]]) };
  return installFakeClock().settle(installSnapshotUnderWatch(cluster as never, client as never));
}

it('passes only if the follower has installed a snapshot', async () => {
  expect(await installWith({})).toEqual({ kind: 'passed' });
  expect(await installWith({ needsNoSnapshot: true })).toHaveProperty('kind', 'not-covered');
});

it.for<[string, Deviation, RegExp]>([
  ['delivers no event before the fault', { skippedValue: 'before' }, /^on n2, its watcher/],
  ['skips an event in the snapshot', { skippedValue: 'first' }, /a snapshot, its watcher/],
  ['stops its watch after the snapshot', { skippedValue: 'after' }, /a snapshot, its watcher/],
  ['loses the TTLs in the snapshot', { losesTtls: true }, /a snapshot, v2 key .*no TTL.* on n2/],
])('reports a follower that %s', async ([, deviation, reason]) => {
  expect(await installWith(deviation)).toEqual({
    kind: 'violation',
    reason: expect.stringMatching(reason) as string,
  });
});
