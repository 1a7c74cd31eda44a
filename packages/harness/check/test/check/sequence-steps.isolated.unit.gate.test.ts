// Tests the order of the faults and requests of each aimed sequence. A sequence that skips a step
// would pass without having created its situation.
import { ClusterError, systemClock } from '@corral/kit';
import { describe, expect, it } from 'vitest';
import { readFromDeposedLeader } from '../../src/check/sequences/deposed-leader.js';
import { writeToIsolatedLeader } from '../../src/check/sequences/isolated-leader.js';
import { readFromLaggingFollower } from '../../src/check/sequences/lagging-follower.js';
import { loseResponseToWorker } from '../../src/check/sequences/lost-response.js';
import {
  abortWaitsOn,
  findStaleRead,
  inject,
  runSequence,
} from '../../src/check/sequences/sequence.js';
import type {
  Sequence,
  SequenceClient,
  SequenceCluster,
} from '../../src/check/sequences/sequence.js';
import type { Fault } from '../../src/faults.js';
import type { InjectOptions } from '../../src/inject-options.js';
import { describeFault } from '../../src/timeline.js';
import { installFakeClock } from '../support/fake-clock.js';

type Script = {
  readonly electionMs?: number;
  /** The role that n1 reports after the election. */
  readonly laterRole?: 'leader' | 'none';
  readonly waitError?: Error;
  readonly workers?: readonly string[];
  /** The responses of the two APIs to `tryGet` via n1. */
  readonly tryGet?: () => readonly string[];
};

/** Each step takes 1 ms. In `steps`, one that starts before another has ended is marked with `&`. */
function setUp(script: Script = {}) {
  const clock = installFakeClock();
  const steps: string[] = [];
  const durations: number[] = [];
  const values = new Map<string, readonly string[]>();
  let runningSteps = 0;
  const step = async <T>(text: string, result?: T, ms = 1): Promise<T | undefined> => {
    steps.push(runningSteps > 0 ? `& ${text}` : text);
    runningSteps += 1;
    await systemClock.sleep(ms);
    runningSteps -= 1;
    return result;
  };
  const view = (role: string) => ({
    nodes: [
      { name: 'n2', role: 'central' },
      { name: 'n1', role: 'central', raft: role === 'none' ? undefined : { role } },
      { name: 'n3', role: 'central' },
      { name: 'n4', role: 'central', removed: true },
      ...(script.workers ?? ['w1']).map((name) => ({ name, role: 'worker' })),
    ],
  });
  const cluster = {
    status: ({ units }: { units: boolean }) =>
      units
        ? Promise.reject(new Error('listing units is too slow'))
        : Promise.resolve(view('leader')),
    inject(fault: Fault, { forMs }: InjectOptions) {
      const id = durations.push(forMs);
      return step(`fault ${id}: ${describeFault(fault)}`, { id });
    },
    heal: (fault?: { id: number }) => step(`heal ${fault?.id ?? 'all'}`),
    waitFor: {
      healthy: () => step('wait until healthy'),
      roles: () => Promise.resolve({ leader: 'n1', followers: ['n2', 'n3'] }),
      leader: ({ not }: { not: string }) =>
        step(`replace ${not}`, { name: 'n2' }, script.electionMs),
      async until(
        what: string,
        check: (status: object) => unknown,
        { within }: { within: number },
      ) {
        const result = check(view(script.laterRole ?? 'follower'));
        await step(`wait ${within} ms for ${what}`, undefined, within);
        if (result === undefined)
          throw script.waitError ?? new ClusterError('E_TIMEOUT', 'timed out');
        return result;
      },
    },
  };
  const via = (node: string) => {
    const write = (method: string) => (key: string, value: string) => {
      values.set(key, [value, ...(values.get(key) ?? [])]);
      return step(`${node} ${method} ${value}`, false);
    };
    const latest = (key: string) => values.get(key)?.[0];
    const scripted = node === 'n1' ? script.tryGet : undefined;
    return {
      put: write('put'),
      tryPut: write('tryPut'),
      get: (key: string) => step(`${node} get`, latest(key)),
      tryGet: (key: string) => step(`${node} tryGet`, scripted?.() ?? [latest(key), latest(key)]),
      tryLocalGet: (key: string) => step(`${node} tryLocalGet`, [values.get(key)?.[1]]),
    };
  };
  const client = { histories: { size: 2 }, via };
  const fakes = abortWaitsOn(
    new AbortController().signal,
    cluster as unknown as SequenceCluster,
    client as unknown as SequenceClient,
  );
  const run = (sequence: Sequence) => clock.settle(sequence(...fakes));
  return { ...clock, steps, durations, fakes, run };
}

it.for<readonly [string, Sequence, readonly string[]]>([
  [
    'deposed-leader',
    readFromDeposedLeader,
    [
      'n1 put old',
      'fault 1: pause n1',
      'fault 2: cut n1 -x- n2 n3 w1',
      'replace n1',
      'n2 put new',
      'n1 tryGet',
      '& heal 1',
      'n1 tryGet',
      '& n1 tryLocalGet',
    ],
  ],
  [
    'isolated-leader',
    writeToIsolatedLeader,
    [
      'n1 put old',
      'fault 1: cut n1 -x- n2 n3 w1',
      'n1 tryPut uncommitted',
      '& n1 tryLocalGet',
      'replace n1',
      'n2 put new',
      'wait 10000 ms for n1 to step down',
      'fault 2: cut n1 -x- n2',
      'heal 1',
      'fault 3: cut n2 -x- n1 n3 w1',
      'replace n2',
      'n1 get',
    ],
  ],
  [
    'lagging-follower',
    readFromLaggingFollower,
    ['cut n1 -x> n2', 'refuse n1 -x- n2', 'refuse n1 -x- n2'].flatMap((fault, i) => [
      `n1 put old-${i}`,
      'n2 get',
      `fault ${i + 1}: ${fault}`,
      `n1 put new-${i}`,
      'n2 tryGet',
      '& n2 tryLocalGet',
      `heal ${i + 1}`,
    ]),
  ],
  [
    'lost-response',
    loseResponseToWorker,
    [
      'w1 put initial',
      'w1 tryGet',
      ...Array<string>(11).fill('& w1 tryGet'),
      'fault 1: cut n1 n2 n3 -x> w1',
      'w1 tryPut first',
      '& n1 tryGet',
      'n1 put second',
      'fault 2: reset w1 -x- n1 n2 n3',
      'heal 1',
      'n1 tryGet',
      'n1 get',
    ],
  ],
])('%s passes after all its steps', async ([, sequence, expected]) => {
  const { run, steps } = setUp();

  expect(await run(sequence)).toEqual({ kind: 'passed' });
  expect(steps).toEqual(expected);
});

describe('an isolated leader', () => {
  it('gets five times as long to step down as a slow election took', async () => {
    const { run, steps, advance } = setUp({ electionMs: 3_998, laterRole: 'leader' });
    await advance(5_000);

    expect(await run(writeToIsolatedLeader)).toEqual({
      kind: 'violation',
      reason: 'n1 was still leader 24 s after it lost its quorum',
    });
    expect(steps.at(-1)).toBe('wait 20000 ms for n1 to step down');
  });

  it.for([
    ['it reports no role', { laterRole: 'none' }, 'timed out'],
    ['the wait is aborted', { laterRole: 'leader', waitError: new Error('aborted') }, 'aborted'],
  ] as const)('gets no verdict if %s', async ([, script, message]) => {
    await expect(setUp(script).run(writeToIsolatedLeader)).rejects.toThrow(message);
  });
});

describe('a lost response', () => {
  it('is not covered without a worker', async () => {
    expect(await setUp({ workers: [] }).run(loseResponseToWorker)).toEqual({
      kind: 'not-covered',
      reason: 'the cluster has no worker',
    });
  });

  it('is not covered unless the chosen worker forwards the write through every API', async () => {
    const { run, steps, now } = setUp({
      workers: ['w1', 'w2'],
      tryGet: () => ['first', 'initial'],
    });

    expect(await run((...fakes) => loseResponseToWorker(...fakes, 'w2'))).toEqual({
      kind: 'not-covered',
      reason: 'w2 did not forward the write',
    });
    expect(steps).not.toContain('n1 put second');
    expect(now()).toBe(3_004);
  });

  it('is a violation if one API repeats the write', async () => {
    const responses = [['first', 'first']];
    const { run } = setUp({ tryGet: () => responses.shift() ?? ['second', 'first'] });

    expect(await run(loseResponseToWorker)).toMatchObject({ kind: 'violation' });
  });

  it('gets no verdict if the client is stopped', async () => {
    const tryGet = (): never => {
      throw new Error('stopped');
    };

    await expect(setUp({ tryGet }).run(loseResponseToWorker)).rejects.toThrow('stopped');
  });
});

it.for([
  ['five times by default', undefined, 5],
  ['only once after an abort', AbortSignal.abort(), 1],
] as const)('tries a sequence %s, on a healthy cluster', async ([, signal, count]) => {
  const { fakes, steps, settle } = setUp();
  const sequence: Sequence = () => Promise.resolve({ kind: 'not-covered', reason: '' });

  await settle(runSequence(sequence, ...fakes, { signal }));

  expect(steps).toEqual(
    Array.from({ length: count }, () => ['wait until healthy', 'heal all']).flat(),
  );
});

it('gives a cut a duration, in case the check is killed, but not a reset', async () => {
  const { run, durations } = setUp();

  await run(loseResponseToWorker);

  expect(durations).toEqual([180_000, 0]);
});

it('heals nothing for a fault that left no record', async () => {
  const { fakes, steps, settle } = setUp();
  const cluster = { ...fakes[0], inject: () => Promise.resolve(undefined) };

  const heal = await inject(cluster, { kind: 'reset', links: [] });
  await settle(heal());

  expect(steps).toEqual([]);
});

it('reports a missing key as a stale read', () => {
  expect(findStaleRead('n1', ['a', undefined], 'a')).toEqual({
    kind: 'violation',
    reason: 'a linearizable read via n1 returned no value after a write of "a" was acknowledged',
  });
});
