// Tests when `RaftHost` runs and when it yields.
import { expect, it, onTestFinished } from 'vitest';
import { Counter, addSlowly } from '../support/counter.js';
import { TestCluster, namesPublished, turns } from '../support/test-cluster.js';

it('handles pending input before overdue ticks after a stall', async () => {
  let stalled = false;
  const waiting: (() => void)[] = [];
  const defer = (run: () => void): void => {
    if (stalled) waiting.push(run);
    else setImmediate(run);
  };
  const three = new TestCluster(['a1', 'b2', 'c3'], { defer });
  onTestFinished(() => three.close());
  const leader = await three.leader();

  // Simulate a continuous stream of input, during which no deferred callback runs.
  stalled = true;
  three.network.drops = () => true;
  await three.clock.advance(5_000);

  const views = [...three.members.values()].map(({ server }) => server.backend.raft.leaderId);
  expect(views).toEqual([leader.id, leader.id, leader.id]);
  expect(waiting.length).toBeGreaterThan(0);
});

it('applies a long backlog of entries in steps, yielding in between', async () => {
  const jumps: number[] = [];
  const late = { applied: () => 0 };
  const defer = (run: () => void): void => {
    setImmediate(() => {
      const before = late.applied();
      run();
      jumps.push(late.applied() - before);
    });
  };
  const three = new TestCluster(['a1', 'b2', 'c3'], { defer });
  onTestFinished(() => three.close());
  const leader = await three.leader();
  const [away] = await three.followers();
  const storage = await three.kill(away.id);
  const writes = Array.from({ length: 20 }, (_, i) => {
    return three.write(leader, `key-${i}`, 'x'.repeat(100_000));
  });
  await three.outcome(Promise.all(writes));

  const { backend } = three.start(away.id, storage).server;
  late.applied = () => backend.raft.appliedIndex;
  await three.outcome(backend.readBarrier());

  expect(three.value(three.member(away.id), 'key-19')).toHaveLength(100_000);
  expect(Math.max(...jumps)).toBeLessThanOrEqual(3);
});

it('confirms the reads of other members while it applies a long command', async () => {
  const counters = new Map<string, Counter>();
  const makeV3 = (id: string): Counter => {
    const counter = new Counter();
    counters.set(id, counter);
    return counter;
  };
  const three = new TestCluster(['a1', 'b2', 'c3'], { makeV3 });
  onTestFinished(() => three.close());
  const leader = await three.leader();
  const [follower] = await three.followers();
  await namesPublished(three, leader);
  const totals: unknown[] = [];
  three.network.drops = ({ kind }, from) => {
    if (kind === 'readIndexAnswer') totals.push(counters.get(from)?.content.total);
    return false;
  };

  const long = leader.server.backend.writeV3(addSlowly(200));
  await turns(10);
  await three.outcome(Promise.all([long, follower.server.backend.readBarrier()]));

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
  const one = new TestCluster(['a1'], { makeV3 });
  onTestFinished(() => one.close());
  const leader = await one.leader();
  await namesPublished(one, leader);
  await one.outcome(leader.server.backend.writeV3(addSlowly(50)));
  for (const key of ['a', 'b']) await one.outcome(one.write(leader, key));

  one.start('a1', await one.kill('a1'));

  expect(counters.map(({ content }) => content.total)).toEqual([50, 50]);
});
