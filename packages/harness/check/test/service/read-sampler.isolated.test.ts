// Tests the background reads of a set, in simulated time.
import { setImmediate } from 'node:timers/promises';
import { systemClock } from '@corral/kit';
import { afterEach, expect, it, vi } from 'vitest';
import type { RunningWorkload } from '../../src/workload/service-workload.js';
import { ReadSampler } from '../../src/service/read-sampler.js';
import { probe } from '../../src/workload/service-workload.js';

/** A read takes `ms`, and fails if it has no `ids`. */
type Read = { readonly ms: number; readonly ids?: readonly string[] };
type Write = readonly [key: string, outcome: string, returnedAt: number];

afterEach(() => void vi.restoreAllMocks());

/** Returns a function that moves the system clock to its next timer, and runs that timer. */
function simulateTime(): () => Promise<void> {
  const timers = new Set<{ readonly at: number; readonly run: () => void }>();
  const now = vi.spyOn(systemClock, 'now').mockReturnValue(0);
  vi.spyOn(systemClock, 'setTimer').mockImplementation((delayMs, run) => {
    const timer = { at: systemClock.now() + delayMs, run };
    timers.add(timer);
    return { cancel: () => void timers.delete(timer) };
  });
  return async () => {
    const [next] = [...timers].sort((a, b) => a.at - b.at);
    timers.delete(next!);
    now.mockReturnValue(next!.at);
    next!.run();
    await setImmediate();
  };
}

/** Answers with `reads`, and stops the sampler during one more read, which must leave no sample. */
async function sample(reads: readonly Read[], writes: readonly Write[] = []) {
  const advance = simulateTime();
  const nodes: string[] = [];
  const readSet = async ({ node }: { readonly node: string }) => {
    const { ms, ids }: Read = reads[nodes.push(node) - 1] ?? { ms: 1e6 };
    await systemClock.sleep(ms);
    if (ids === undefined) throw new Error('refused');
    return ids;
  };
  const operations = writes.map(([key, kind, returnedAt]) => ({
    key,
    action: { kind: 'set' },
    outcome: { kind },
    returnedAt,
  }));
  const sampler = new ReadSampler([
    { [probe]: {} },
    { [probe]: { readSet, timeoutMs: 1_000, nodes: ['n1', 'n2'] }, history: { operations } },
  ] as unknown as RunningWorkload[]);
  while (nodes.length <= reads.length) await advance();
  await sampler[Symbol.asyncDispose]();
  return { samples: sampler.samples, nodes };
}

it('stays with a node until it fails, and records failures only after the first success', async () => {
  const [success, failure] = [{ ms: 10, ids: [] }, { ms: 10 }];

  const { samples, nodes } = await sample([failure, success, success, failure, success]);

  expect(nodes).toEqual(['n1', 'n2', 'n2', 'n2', 'n1', 'n1']);
  expect(samples.map(({ currentAsOf }) => currentAsOf)).toEqual([210, 420, undefined, 840]);
});

it('counts a read as current up to its start, or to the first acknowledged write that it lacks', async () => {
  const { samples } = await sample(
    ['a', 'a', 'a b', 'a b c', 'a b c later'].map((ids) => ({ ms: 10, ids: ids.split(' ') })),
    [
      ['unacknowledged', 'unknown', 20],
      ['a', 'ok', 30],
      ['b', 'ok', 40],
      ['c', 'ok', 50],
      ['later', 'ok', 635],
    ],
  );

  expect(samples.map(({ currentAsOf }) => currentAsOf)).toEqual([0, 40, 50, 630, 840]);
});

it('keeps its pace after a fault has held up one read', async () => {
  const { samples } = await sample([10, 900, 10].map((ms) => ({ ms, ids: [] })));

  expect(samples[2]!.invokedAt - samples[1]!.returnedAt).toBe(200);
});

it('gives a set that is always slow to read longer pauses and a longer timeout', async () => {
  const durations = [...Array.from({ length: 8 }, () => 900), 1_500];

  const { samples } = await sample(durations.map((ms) => ({ ms, ids: [] })));

  const [previous, last] = samples.slice(-2);
  expect(last!.invokedAt - previous!.returnedAt).toBe(4 * 900);
  expect(last!.currentAsOf).toBe(last!.invokedAt);
});
