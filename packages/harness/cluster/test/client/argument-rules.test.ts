// Tests that the library rejects the options and arguments that would have no effect, and no others.
import { checkEndpoints, runSequence } from '@corral/check/check';
import { linksBetween } from '@corral/check';
import { errorMessage } from '@corral/kit';
import { expect, it } from 'vitest';
import { runCheck } from '../../src/client/check/run.js';
import { Cluster } from '../../src/client/cluster.js';
import { bootTestCluster } from '../../src/testing/test-cluster.js';
import { callUnchecked, createMemoryCluster } from '../support/memory-cluster.js';

const links = linksBetween(['n1'], ['n2']);
const service = { add: () => Promise.resolve(), read: () => Promise.resolve([]) };

it.for([
  ['pause', ['n1', { forMS: 5 }], 'the option "forMS": did you mean "forMs"?'],
  [
    'kill',
    ['n1', { seed: 1 }],
    'the option "seed": its options are forMs, onReach, allowMisses, unit',
  ],
  ['kill', ['n1', 'n2'], "argument 2: 'n2' is not an object; its options are forMs,"],
  ['pause', ['n1', ['n2']], "argument 2: [ 'n2' ] is not an object"],
  ['loseLeader', [5_000], 'argument 1: 5000 is not an object'],
  ['fillDisk', ['n1', { unit: 'a' }], 'the option "unit"'],
  ['slow', ['n1', 'n2', { delayMs: 1, oneWay: false }], 'the option "oneWay"'],
  ['refuse', ['n1', 'n2', {}, 5], 'argument 4: it takes only 3'],
  ['resetConnections', ['n1', 'n2', { forMs: 5 }], 'the option "forMs"'],
  ['inject', [{ kind: 'reset', links }, { forMs: 5 }], 'the option "forMs": a reset is over'],
  ['inject', [{ kind: 'kill', node: 'n1', forMs: 5 }], 'the option "forMs": its options are kind'],
  ['inject', [{ kind: 'cut', links, delayMs: 5 }], 'the option "delayMs"'],
  ['inject', [{ kind: 'no-leader', node: 'n1' }], 'the option "node"'],
  ['status', [null], 'argument 1: null is not an object'],
  ['faults', ['n1'], 'argument 1: it takes none'],
  ['heal', ['n1', 'n2'], 'argument 2: it takes only 1'],
  ['status', [{ pidOf: 'a' }], 'the option "pidOf": the status always has'],
  ['workload', [{ client: 2 }], 'the option "client": did you mean "clients"?'],
  ['workload', [{ leaseTtlSeconds: 2 }], `the option "leaseTtlSeconds": it needs keys: 'lock'`],
  ['workload', [{ probeTimeoutMs: 2 }], 'the option "probeTimeoutMs": it needs "through"'],
  ['replaceOutdatedDaemon', [{}], 'argument 1: it must be a function'],
] as const)('cluster.%s(...%j) is rejected before it acts', async ([method, args, reason]) => {
  const { cluster, faults } = await createMemoryCluster();

  await expect(callUnchecked(cluster, method, ...args)).rejects.toMatchObject({
    code: 'E_CONFIG',
    message: expect.stringContaining(`cluster.${method}() does not accept ${reason}`) as unknown,
  });

  expect(faults.list()).toEqual([]);
});

it('also checks waits, clients, commands, specs and checks', async () => {
  const { cluster, home } = await createMemoryCluster();
  const invalidSpec = { config: `${home}/missing.yaml` };

  const calls = [
    callUnchecked(cluster.waitFor, 'healthy', { timeout: 5 }),
    callUnchecked(cluster.recordingClient(), 'via', 'n1', { timeout: 5, timeoutMs: 5 }),
    callUnchecked(cluster.fleet(), 'waitFor', 'a', 'no state', { whithin: 1 }),
    callUnchecked(cluster, 'exec', 'n9', 'true', { timeout: 5 }),
    callUnchecked(Cluster, 'up', { home, central: 1, spec: invalidSpec }),
    callUnchecked(Cluster, 'up', { home, spec: { ...invalidSpec, worker: 1 } }),
    callUnchecked({ bootTestCluster }, 'bootTestCluster', { ...invalidSpec, name: 'a' }, {}),
    callUnchecked({ runCheck }, 'runCheck', cluster, { time: 1 }),
    callUnchecked({ checkEndpoints }, 'checkEndpoints', {}, { faults: ['kill'] }),
    callUnchecked({ runSequence }, 'runSequence', {}, {}, {}, { attempt: 1 }),
  ];
  const messages = await Promise.all(calls.map((call) => call.then(String, errorMessage)));

  expect(messages.map((text) => text.split(': ')[0])).toEqual([
    'waitFor.healthy() does not accept the option "timeout"',
    'client.via() does not accept the option "timeout"',
    'fleet.waitFor() does not accept the option "whithin"',
    'cluster.exec() does not accept the option "timeout"',
    'Cluster.up() does not accept the option "central"',
    'Cluster.up() does not accept the option "spec.worker"',
    'the cluster fixture does not accept the option "spec.name"',
    'runCheck() does not accept the option "time"',
    'checkEndpoints() does not accept the option "faults"',
    'runSequence() does not accept the option "attempt"',
  ]);
});

it.for([
  ['workload', { add: service.add }, 'read'],
  ['workload', { read: service.read }, 'add'],
  ['inject', { kind: 'kil', node: 'n1' }, '"kind" must be'],
] as const)('leaves the error of %s(%j) to the method', async ([method, argument, message]) => {
  const { cluster } = await createMemoryCluster();

  await expect(callUnchecked(cluster, method, argument)).rejects.toThrow(message);
});

it('accepts options that apply, or that are undefined', async () => {
  const { cluster, faults } = await createMemoryCluster();

  // The waits may time out, but a rejected option would throw before they return a promise.
  await cluster.waitFor.leader({ not: 'n1', within: 1 }).catch(() => undefined);
  await cluster.waitFor.converged({ api: 'v2', within: 1 }).catch(() => undefined);
  await cluster.inject({ kind: 'reset', links }, { forMs: 0 });
  await cluster.inject({ kind: 'clock', node: 'n1', offsetMs: 1 });
  await cluster.replaceOutdatedDaemon(() => undefined);
  await callUnchecked(cluster, 'pause', 'n1', { other: undefined }, undefined);
  cluster.workload({ keys: 'lock', api: 'v3', leaseTtlSeconds: 3 });
  cluster.workload({ through: ['n1'], probeTimeoutMs: 1 });
  cluster.workload(service);
  await cluster.inject({ kind: 'cut', links }, { forMs: 5 });

  expect(faults.list().map(({ spec }) => spec.kind)).toEqual(['clock', 'pause', 'cut']);
});

const options = { forMs: 1_000 };
const forward = [{ from: 'n1', to: 'n2' }];

it.for([
  ['kill', [['n1', 'leader'], options], { kind: 'kill', node: 'n1,n2' }],
  ['pause', ['w1', { ...options, unit: 'a' }], { kind: 'pause', node: 'w1', unit: 'a.service' }],
  ['powerLoss', ['n1', { ...options, seed: 7 }], { kind: 'power-loss', node: 'n1', seed: 7 }],
  ['slowDisk', ['n1', { ...options, delayMs: 7 }], { kind: 'disk', node: 'n1', delayMs: 7 }],
  ['fillDisk', ['n1', options], { kind: 'disk', node: 'n1', full: true }],
  ['failDisk', ['n1', options], { kind: 'disk', node: 'n1', error: true }],
  ['shiftClock', ['n1', { ...options, offsetMs: 7 }], { kind: 'clock', node: 'n1', offsetMs: 7 }],
  ['partition', ['n1', 'leader', options], { kind: 'cut', links }],
  ['partition', ['n1', 'n2', { ...options, oneWay: true }], { kind: 'cut', links: forward }],
  ['refuse', ['n1', 'n2', options], { kind: 'refuse', links: forward }],
  [
    'slow',
    ['n1', 'n2', { ...options, delayMs: 1, jitterMs: 2, bytesPerSecond: 3_000 }],
    { kind: 'slow', links: forward, delayMs: 1, jitterMs: 2, bytesPerSecond: 3_000 },
  ],
  [
    'drop',
    ['n1', 'n2', { ...options, lossRatio: 0.5 }],
    { kind: 'drop', links: forward, lossRatio: 0.5 },
  ],
  ['loseLeader', [options], { kind: 'no-leader' }],
  [
    'isolate',
    ['leader', options],
    { kind: 'cut', links: linksBetween(['n2'], ['n1', 'n3', 'w1']) },
  ],
] as const)('cluster.%s(...%j) applies all its options', async ([method, args, spec]) => {
  const { cluster, clock, faults, warnings } = await createMemoryCluster({ runtime: 'docker' });

  await callUnchecked(cluster, method, ...args);

  const until = new Date(clock.wallTime() + options.forMs).toISOString();
  expect(faults.list()).toEqual([expect.objectContaining({ spec, until })]);
  expect(warnings).toEqual([]);
});
