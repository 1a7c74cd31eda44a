import { describe, expect, it } from 'vitest';
import { withSmallSnapshots } from '../../src/client/check/small-snapshots.js';
import type { ClusterSpec } from '../../src/model/plan/cluster-plan.js';
import { makePlan } from '../../src/model/planner/plan.js';

describe('withSmallSnapshots', () => {
  it("sets the interval and the retention for Corral's etcd", () => {
    expect(withSmallSnapshots({})).toEqual({
      set: { 'snapshot-count': 100, 'snapshot-catchup-entries': 1_000 },
    });
  });

  it('applies the settings that a seed has chosen', () => {
    const settings = { snapshotCount: 40, retainedEntries: 700, progressIntervalMs: 250 };

    expect(withSmallSnapshots({ set: {} }, settings).set).toEqual({
      'snapshot-count': 40,
      'snapshot-catchup-entries': 700,
      'watch-progress-notify-interval': '250ms',
    });
    expect(withSmallSnapshots({ store: 'etcd', set: {} }, settings).set).toEqual({
      'snapshot-count': 40,
    });
  });

  it('gives one member a long log, unless it is a real etcd or the spec has its own interval', () => {
    const settings = { snapshotCount: 40, retainedEntries: 700, longLogSnapshotCount: 10_000 };
    const specs = [{}, { store: 'etcd' }, { set: { ETCD_SNAPSHOT_COUNT: 7 } }] as const;

    expect(
      specs.map((spec) => withSmallSnapshots<Partial<ClusterSpec>>(spec, settings).setByNode),
    ).toEqual([{ n2: { 'snapshot-count': 10_000 } }, undefined, undefined]);
  });

  it('gives a real etcd only the flag that every version has', () => {
    expect(withSmallSnapshots({ store: 'etcd' })).toEqual({
      store: 'etcd',
      set: { 'snapshot-count': 100 },
    });
  });

  it("keeps the spec's own settings, in any spelling", () => {
    const set = { 'snapshot-count': 7, ETCD_EXPERIMENTAL_SNAPSHOT_CATCHUP_ENTRIES: 3 };
    expect(withSmallSnapshots({ set })).toEqual({ set });
  });
});

it("gives only n2's plan the long interval", () => {
  const settings = { snapshotCount: 40, retainedEntries: 700, longLogSnapshotCount: 10_000 };
  const spec: ClusterSpec = {
    name: 'x',
    central: 3,
    workers: 0,
    cloudConfigs: {},
    ignoreUnknown: false,
  };
  const allocation = { number: 7, discoveryPort: 4000, token: 't', createdAt: '' };

  const { nodes } = makePlan(withSmallSnapshots(spec, settings), allocation).plan;

  expect(nodes.map(({ environment }) => environment['ETCD_SNAPSHOT_COUNT'])).toEqual([
    '40',
    '10000',
    '40',
  ]);
});
