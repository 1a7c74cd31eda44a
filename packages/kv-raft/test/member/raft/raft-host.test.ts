// Tests when `RaftHost` runs and when it yields.
import { expect, it, onTestFinished } from 'vitest';
import { Counter, slowAddCommand } from '../../support/counter-machine.js';
import { TestCluster, waitForPublishedNames, runEventLoop } from '../../support/test-cluster.js';

it('handles pending input before overdue ticks, so that a stall causes no election', async () => {
  let stalled = false;
  const deferred: (() => void)[] = [];
  const defer = (run: () => void): void => {
    if (stalled) deferred.push(run);
    else setImmediate(run);
  };
  const cluster = new TestCluster(['a1', 'b2', 'c3'], { defer });
  onTestFinished(() => cluster.close());
  const leader = await cluster.leader();

  // Hold back all deferred callbacks, as if the event loop were busy with a continuous stream of input.
  stalled = true;
  cluster.network.shouldDrop = () => true;
  await cluster.clock.advance(5_000);

  const leaderIds = [...cluster.members.values()].map(({ server }) => server.backend.raft.leaderId);
  expect(leaderIds).toEqual([leader.id, leader.id, leader.id]);
  expect(deferred.length).toBeGreaterThan(0);
});

it('applies a long backlog of entries in steps, yielding in between', async () => {
  const appliedPerCallback: number[] = [];
  const followerState = { appliedIndex: () => 0 };
  const defer = (run: () => void): void => {
    setImmediate(() => {
      const before = followerState.appliedIndex();
      run();
      appliedPerCallback.push(followerState.appliedIndex() - before);
    });
  };
  const cluster = new TestCluster(['a1', 'b2', 'c3'], { defer });
  onTestFinished(() => cluster.close());
  const leader = await cluster.leader();
  const [laggingMember] = await cluster.followers();
  const storage = await cluster.kill(laggingMember.id);
  const writes = Array.from({ length: 20 }, (_, i) => {
    return cluster.write(leader, `key-${i}`, 'x'.repeat(100_000));
  });
  await cluster.waitFor(Promise.all(writes));

  const { backend } = cluster.start(laggingMember.id, storage).server;
  followerState.appliedIndex = () => backend.raft.appliedIndex;
  await cluster.waitFor(backend.readBarrier());

  expect(cluster.localValue(cluster.member(laggingMember.id), 'key-19')).toHaveLength(100_000);
  expect(Math.max(...appliedPerCallback)).toBeLessThanOrEqual(3);
});

it('answers ReadIndex requests from peers while it applies a long-running command', async () => {
  const counters = new Map<string, Counter>();
  const makeV3 = (id: string): Counter => {
    const counter = new Counter();
    counters.set(id, counter);
    return counter;
  };
  const cluster = new TestCluster(['a1', 'b2', 'c3'], { makeV3 });
  onTestFinished(() => cluster.close());
  const leader = await cluster.leader();
  const [follower] = await cluster.followers();
  await waitForPublishedNames(cluster, leader);
  const totals: unknown[] = [];
  cluster.network.shouldDrop = ({ kind }, from) => {
    if (kind === 'readIndexAnswer') totals.push(counters.get(from)?.content.total);
    return false;
  };

  const slowWrite = leader.server.backend.writeV3(slowAddCommand(200));
  await runEventLoop(10);
  await cluster.waitFor(Promise.all([slowWrite, follower.server.backend.readBarrier()]));

  expect(totals).toEqual([0]);
  expect(counters.get(follower.id)?.content.total).toBe(200);
});

it('applies all committed entries during startup, including long commands', async () => {
  const counters: Counter[] = [];
  const makeV3 = (): Counter => {
    const counter = new Counter();
    counters.push(counter);
    return counter;
  };
  const cluster = new TestCluster(['a1'], { makeV3 });
  onTestFinished(() => cluster.close());
  const leader = await cluster.leader();
  await waitForPublishedNames(cluster, leader);
  await cluster.waitFor(leader.server.backend.writeV3(slowAddCommand(50)));
  for (const key of ['a', 'b']) await cluster.waitFor(cluster.write(leader, key));

  cluster.start('a1', await cluster.kill('a1'));

  expect(counters.map(({ content }) => content.total)).toEqual([50, 50]);
});
