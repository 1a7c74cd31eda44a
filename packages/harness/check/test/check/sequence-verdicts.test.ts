// Tests the verdicts of the aimed sequences with scripted responses. A sequence passes only if its
// situation arose, and the default schedule lists every other one as not covered.
import { ClusterError } from '@corral/kit';
import { describe, expect, it, vi } from 'vitest';
import { listSequences, toNamedStep } from '../../src/check/default-schedule.js';
import type { EtcdCluster } from '../../src/check/etcd-target.js';
import type { CheckedCluster } from '../../src/check/run.js';
import {
  deposeLeaderWithLeases,
  readFromDeposedLeader,
} from '../../src/check/sequences/deposed-leader.js';
import { ExpiringLeases } from '../../src/check/sequences/expiring-leases.js';
import { writeToIsolatedLeader } from '../../src/check/sequences/isolated-leader.js';
import { readFromLaggingFollower } from '../../src/check/sequences/lagging-follower.js';
import { loseResponseToWorker } from '../../src/check/sequences/lost-response.js';
import type {
  Sequence,
  SequenceClient,
  SequenceCluster,
} from '../../src/check/sequences/sequence.js';
import { runRounds } from '../../src/engine/runner.js';
import { createFakeTarget } from '../support/fake-target.js';

/** How the fake store deviates from a correct one in which each situation arises. */
type Script = {
  /** What linearizable reads return while a fault is active. */
  readonly tryGet?: 'previous' | 'nothing';
  readonly get?: 'previous';
  readonly tryLocalGet?: 'latest' | 'nothing';
  readonly acknowledgesTryPut?: true;
  /** Acknowledges only the `tryPut` with this number, counted from 1. */
  readonly acknowledgedTryPut?: number;
  readonly stepsDown?: 'at once' | 'on resume' | 'never';
};

function createFakes(
  script: Script,
): [SequenceCluster & CheckedCluster & EtcdCluster, SequenceClient] {
  const valuesByKey = new Map<string, string[]>();
  const put = (key: string, value: string): Promise<unknown> =>
    Promise.resolve(valuesByKey.set(key, [value, ...(valuesByKey.get(key) ?? [])]));
  const read = (key: string, age: 'latest' | 'previous' | 'nothing'): readonly string[] => {
    const [latest = '', previous = latest] = valuesByKey.get(key) ?? [];
    return { latest: [latest], previous: [previous], nothing: [] }[age];
  };
  let tryPuts = 0;
  let hasSteppedDown = script.stepsDown === 'at once';
  const session = {
    put,
    tryPut(key: string, value: string) {
      tryPuts += 1;
      const isAcknowledged = script.acknowledgesTryPut ?? tryPuts === script.acknowledgedTryPut;
      return put(key, value).then(() => isAcknowledged);
    },
    get: (key: string) => Promise.resolve(read(key, script.get ?? 'latest')[0]),
    tryGet: (key: string) => Promise.resolve(read(key, script.tryGet ?? 'latest')),
    tryLocalGet: (key: string) => Promise.resolve(read(key, script.tryLocalGet ?? 'previous')),
  };
  const view = (role: string) => ({
    nodes: [
      { name: 'n1', role: 'central', raft: { role }, clientUrls: ['http://127.0.0.1:1'] },
      { name: 'w1', role: 'worker' },
    ],
  });
  const cluster = {
    status: () => Promise.resolve(view(hasSteppedDown ? 'follower' : 'leader')),
    inject: () => Promise.resolve({ id: 1 }),
    heal() {
      hasSteppedDown ||= script.stepsDown === 'on resume';
      return Promise.resolve();
    },
    waitFor: {
      healthy: () => Promise.resolve(),
      roles: () => Promise.resolve({ leader: 'n1', followers: ['n2', 'n3'] }),
      leader: () => Promise.resolve({ name: 'n2' }),
      until(_what: string, check: (status: object) => unknown) {
        const result = check(view(script.stepsDown === 'never' ? 'leader' : 'follower'));
        return result === undefined
          ? Promise.reject(new ClusterError('E_TIMEOUT', 'timed out'))
          : Promise.resolve(result);
      },
    },
  };
  const client = { histories: new Map([['v2', {}]]), via: () => session };
  return [
    cluster as unknown as SequenceCluster & CheckedCluster & EtcdCluster,
    client as unknown as SequenceClient,
  ];
}

it.for([
  ['violation', 'violation'],
  ['passed', 'not-covered'],
] as const)(
  'reports the result %s of the leases as %s if the deposed leader has stepped down',
  async ([kind, expected]) => {
    using _ = vi.spyOn(ExpiringLeases.prototype, 'start').mockResolvedValue();
    using __ = vi.spyOn(ExpiringLeases.prototype, 'verify').mockResolvedValue({ kind, reason: '' });
    const [cluster, client] = createFakes({ stepsDown: 'on resume' });
    vi.spyOn(cluster.waitFor, 'roles').mockResolvedValue({ leader: 'n1', followers: [] } as never);

    expect((await deposeLeaderWithLeases(cluster, client)).kind).toBe(expected);
  },
);

describe.each<[string, Sequence, readonly (readonly [Script, RegExp])[]]>([
  [
    'deposed-leader',
    readFromDeposedLeader,
    [
      [{}, /^passed/],
      [{ tryGet: 'nothing' }, /^passed/],
      [{ tryGet: 'previous' }, /^violation: .*deposed leader n1 returned "old"/],
      [{ stepsDown: 'at once' }, /^not-covered: n1 no longer reported/],
      [{ stepsDown: 'on resume' }, /^not-covered: n1 no longer reported/],
      [{ stepsDown: 'on resume', tryGet: 'previous' }, /^violation/],
      [{ tryLocalGet: 'nothing' }, /^not-covered: n1 did not respond/],
    ],
  ],
  [
    'isolated-leader',
    writeToIsolatedLeader,
    [
      [{}, /^passed/],
      [{ acknowledgesTryPut: true }, /^violation: n1 acknowledged a write/],
      [{ stepsDown: 'never' }, /^violation: n1 was still leader/],
      [{ get: 'previous' }, /^violation: .*former leader n1 returned "old"/],
      [{ stepsDown: 'at once' }, /^not-covered/],
      [{ tryLocalGet: 'nothing' }, /^not-covered/],
    ],
  ],
  [
    'lagging-follower',
    readFromLaggingFollower,
    [
      [{}, /^passed/],
      [{ tryGet: 'previous' }, /^violation: .*lagging follower n2 returned "old-0"/],
      [{ get: 'previous' }, /^violation: .*returned "new-0" after a write of "old-1"/],
      [{ tryGet: 'nothing' }, /^not-covered/],
      [{ tryLocalGet: 'latest' }, /^not-covered/],
    ],
  ],
  [
    'lost-response',
    loseResponseToWorker,
    [
      [{}, /^passed/],
      [{ get: 'previous' }, /^violation: a write via w1 .* took effect twice/],
      [{ acknowledgesTryPut: true }, /^not-covered: the response still reached w1/],
    ],
  ],
])('%s', (_name, sequence, cases) => {
  it.each(cases)('with the responses %j has the result %s', async (script, expected) => {
    const result = await sequence(...createFakes(script));

    expect('reason' in result ? `${result.kind}: ${result.reason}` : result.kind).toMatch(expected);
  });
});

describe('the sequences as steps of a schedule', () => {
  const options = {
    seed: 1,
    timeMs: 0,
    faults: [],
    central: 3,
    faultyNodesMax: 1,
    canRunSequences: true,
    workers: [],
  };

  async function runSequences(script: Script) {
    const [cluster, client] = createFakes(script);
    const violations: string[] = [];
    const context = {
      cluster,
      client,
      violated: new AbortController().signal,
      onViolation: (reason: string) => void violations.push(reason),
    };
    const steps = Object.fromEntries(
      listSequences(options).map(([name, sequence]) => [name, toNamedStep(sequence, context)]),
    );
    const expected = Object.keys(steps);
    const first = expected.map((step) => ({ step, restMs: 0, holdMs: 0, faults: [] }));
    return {
      ...(await runRounds(createFakeTarget({ steps }), { first, expected }, options)),
      violations,
    };
  }

  it('are all covered after they have passed', async () => {
    expect(await runSequences({})).toMatchObject({ gaps: [], violations: [] });
  });

  it('are repeated and then listed if their situation does not arise', async () => {
    const { gaps, faults } = await runSequences({ stepsDown: 'at once' });

    expect(gaps).toContainEqual({
      kind: 'limit',
      subject: 'deposed-leader',
      reason: 'n1 no longer reported that it led after it was resumed',
    });
    expect(faults).toMatchObject({ 'deposed-leader': 2, 'lagging-follower': 1 });
  });

  it.for([
    ['send an isolated leader extra writes, and check their responses', true, 151, 'violation'],
    ['send no extra write to the isolated leader of an existing cluster', false, 2, 'passed'],
  ] as const)('%s', async ([, isDisposable, acknowledgedTryPut, kind]) => {
    const sequence = new Map(listSequences({ ...options, isDisposable })).get('isolated-leader');

    expect(await sequence?.(...createFakes({ acknowledgedTryPut }))).toMatchObject({ kind });
  });

  it('report a violation', async () => {
    const { violations } = await runSequences({ acknowledgesTryPut: true });

    expect(violations).toEqual(['n1 acknowledged a write while it was isolated']);
  });
});
