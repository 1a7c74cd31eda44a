// Automatic compaction follows the schedule of etcd 3.5 and runs only on the leader.
import { setImmediate as nextIteration } from 'node:timers/promises';
import { compactionRequest, putRequest } from '@corral/v3-protocol';
import { seededPrng } from '@corral/kit';
import { ManualClock, RecordingLog } from '@corral/kit/testing';
import { expect, it, onTestFinished } from 'vitest';
import { AutoCompactor, compactionTargetOf } from '../../../src/api/v3/auto-compaction.js';
import type { AutoCompaction } from '../../../src/config/limits.js';
import { commandType } from '../../../src/api/v3/machine/commands.js';
import { etcdError } from '../../../src/api/v3/calls/errors.js';
import { createV3Components } from '../../../src/api/v3/v3-api.js';
import { V3Machine } from '../../../src/api/v3/machine/v3-machine.js';
import { V3Member } from '../../../src/api/v3/calls/v3-member.js';
import { readV3Settings } from '../../../src/config/v3-settings.js';
import { FakeHasher } from '../../support/api/fake-hasher.js';
import { idleBackend } from '../../support/api/fake-backend.js';
import { startCluster } from '../../support/test-cluster.js';

const minuteMs = 60_000;

/** A history whose revision grows by one each minute. It records each compaction with its time. */
class FakeHistory {
  readonly clock = new ManualClock();
  readonly log = new RecordingLog();
  readonly compacted: (readonly [minute: number, revision: number])[] = [];
  isLeader = true;
  failure: Error | undefined;

  constructor(config: AutoCompaction) {
    const compactor = new AutoCompactor(this, config, this.clock, this.log);
    onTestFinished(() => compactor.close());
  }

  get revision(): number {
    return Math.round(this.clock.now() / minuteMs) + 1;
  }

  compact(revision: number): Promise<void> {
    this.compacted.push([this.revision - 1, revision]);
    return this.failure === undefined ? Promise.resolve() : Promise.reject(this.failure);
  }

  async advanceMinutes(minutes: number): Promise<this> {
    for (let i = 0; i < minutes; i += 1) {
      await this.clock.advance(minuteMs);
      await nextIteration();
    }
    return this;
  }
}

it('compacts hourly with a two-hour retention, starting after two hours', async () => {
  const history = new FakeHistory({ mode: 'periodic', periodMs: 120 * minuteMs });

  await history.advanceMinutes(250);

  // The revision is sampled every six minutes, and each compaction goes up to the oldest of the 21
  // retained samples.
  expect(history.compacted).toEqual([
    [120, 1],
    [180, 55],
    [240, 115],
  ]);
});

it('compacts every ten minutes with a ten-minute retention', async () => {
  const history = new FakeHistory({ mode: 'periodic', periodMs: 10 * minuteMs });

  await history.advanceMinutes(30);

  expect(history.compacted).toEqual([
    [10, 1],
    [20, 10],
    [30, 20],
  ]);
});

it('retries a failed compaction after a tenth of the period', async () => {
  const history = new FakeHistory({ mode: 'periodic', periodMs: 10 * minuteMs });
  history.failure = etcdError('timedOut');
  await history.advanceMinutes(11);
  history.failure = etcdError('compacted');

  await history.advanceMinutes(10);

  expect(history.compacted.map(([minute]) => minute)).toEqual([10, 11, 12]);
  expect(history.log.lines.filter(({ level }) => level === 'warn')).toHaveLength(2);
});

it('does not compact as a follower, but uses its samples once it becomes the leader', async () => {
  const history = new FakeHistory({ mode: 'periodic', periodMs: 10 * minuteMs });
  history.isLeader = false;
  await history.advanceMinutes(35);
  history.isLeader = true;

  await history.advanceMinutes(1);

  expect(history.compacted).toEqual([[36, 26]]);
});

it('retains a fixed number of revisions, checking every five minutes', async () => {
  const history = new FakeHistory({ mode: 'revision', revisions: 8 });

  await history.advanceMinutes(16);

  expect(history.compacted).toEqual([
    [10, 3],
    [15, 8],
  ]);
});

it('starts sampling revisions only after the log has been replayed', async () => {
  const clock = new ManualClock();
  const compacted: number[] = [];
  const { machine, makeApi } = createV3Components({
    settings: readV3Settings((flag) => (flag === 'auto-compaction-retention' ? '10m' : '')),
    electionMs: 1_000,
    hasher: new FakeHasher(),
    clock,
    prng: seededPrng(1),
    logger: new RecordingLog(),
    defer: (run) => void setImmediate(run),
  });
  const api = makeApi({
    ...idleBackend,
    raft: { ...idleBackend.raft, role: 'leader' },
    writeV3({ type, bytes }) {
      if (type === commandType.compact) compacted.push(compactionRequest.decode(bytes).revision);
      return Promise.resolve({ ok: true, answer: { ok: true, response: undefined } });
    },
  });
  onTestFinished(() => api.drain());
  const put = putRequest.decode(putRequest.encode({ key: 'a', value: '1' }));
  for (let i = 0; i < 3; i += 1) machine.store.put(put);

  api.start();
  await clock.advance(10 * minuteMs);

  expect(compacted).toEqual([4]);
});

it('replicates a compaction, so that all members compact to the same revision', async () => {
  const machines = new Map<string, V3Machine>();
  const testCluster = startCluster(['a1', 'b2', 'c3'], {
    makeV3: (id, clock) => {
      const defer = (run: () => void): void => void setImmediate(run);
      const machine = new V3Machine({ clock, defer });
      machines.set(id, machine);
      return machine;
    },
  });
  const leader = await testCluster.leader();
  const member = new V3Member(leader.server.backend, machines.get(leader.id)!, testCluster.clock);
  const history = compactionTargetOf(member);
  const put = putRequest.encode({ key: 'a', value: '1' });
  for (let i = 0; i < 3; i += 1) {
    await testCluster.waitFor(member.propose(commandType.put, put));
  }

  await testCluster.waitFor(history.compact(history.revision - 1));
  await testCluster.until('compacted members', () =>
    [...machines.values()].every(({ store }) => store.compactRevision === 3) ? true : undefined,
  );

  expect([history.revision, history.isLeader]).toEqual([4, true]);
});
