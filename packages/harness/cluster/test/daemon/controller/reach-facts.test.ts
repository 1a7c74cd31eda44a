// Tests the facts that are collected about a node, for each kind of fault and each state of the node.
import type { Fault } from '@corral/check';
import { ManualClock } from '@corral/kit/testing';
import { describe, expect, it } from 'vitest';
import { collectNodeFacts } from '../../../src/daemon/controller/reach-facts.js';
import type { ClusterPlan } from '../../../src/model/plan/cluster-plan.js';
import { createProgramsScript } from '../../../src/model/reach/user-programs.js';
import type { InspectOptions, NodeState } from '../../../src/model/runtime/runtime.js';
import { MemoryNode } from '../../support/memory-runtime.js';
import { testPlan } from '../../support/plan.js';

type Setup = Partial<ClusterPlan> & {
  readonly node?: string;
  readonly state?: NodeState;
  readonly isOutdated?: boolean;
  /** The node's own fields to replace. */
  readonly overrides?: object;
};

const links = [{ from: 'n1', to: 'w1' }];
const powerLoss: Fault = { kind: 'power-loss', node: 'n1' };
const full: Fault = { kind: 'disk', node: 'n1', full: true };
const clock: Fault = { kind: 'clock', node: 'n1', offsetMs: 1 };
const drop: Fault = { kind: 'drop', links, lossRatio: 0.5 };
const reportedUnits = [{ name: 'reported.service' }];
const queriedUnits = [{ name: 'queried.service' }];

/** The node has reported one of the user's units as running, and a script on it finds another. */
async function collect(spec: Fault, setup: Setup = {}) {
  const { node: name = 'n1', state = 'running', isOutdated, overrides, ...options } = setup;
  const plan: ClusterPlan = { ...testPlan({ workers: 1 }), runtime: 'docker', ...options };
  const node = new MemoryNode(plan.nodes.find((candidate) => candidate.name === name)!);
  const scripts: string[] = [];
  const info = await node.inspect();
  const names = ['etcd2.service', 'reported.service', 'finished.service'];
  if (isOutdated !== undefined)
    Object.assign(node.machine, { isOutdated: () => Promise.resolve(isOutdated) });
  Object.assign(
    node,
    {
      inspect({ units, asTold, pidOf }: InspectOptions) {
        // A query of systemd would block on a slow disk.
        const knowsUnits = units && asTold === true;
        return Promise.resolve({
          ...info,
          state,
          units: knowsUnits ? names.map((unit) => ({ name: unit, state: 'active' })) : [],
          pid: knowsUnits && pidOf !== 'finished.service' ? 1 : null,
        });
      },
      run(script: string) {
        scripts.push(script);
        const stdout = '1/cgroup:0::/init.scope\n2/cgroup:0::/queried.service';
        return Promise.resolve({ code: 0, stdout, stderr: '' });
      },
    },
    overrides,
  );
  return { ...(await collectNodeFacts(spec, node, plan, new ManualClock())), scripts };
}

describe.each([powerLoss, full, clock])('for $kind', (spec) => {
  it('queries the programs of a running node', async () => {
    expect(await collect(spec)).toMatchObject({ wasDown: false, programs: queriedUnits });
  });

  it('counts a paused node as up, with the units that it last reported', async () => {
    expect(await collect(spec, { state: 'paused' })).toMatchObject({
      wasDown: false,
      programs: reportedUnits,
      scripts: [],
    });
  });

  it.each(['killed', 'stopped'] as const)('counts a %s node as down', async (state) => {
    expect(await collect(spec, { state })).toMatchObject({
      wasDown: true,
      programs: [],
      scripts: [],
    });
  });
});

it.each([
  ['runs no scripts', { run: undefined }],
  ['prints nothing', { run: () => Promise.resolve({ code: 1, stdout: '', stderr: '' }) }],
])('uses the reported units of a node that %s', async (_, overrides) => {
  expect((await collect(clock, { overrides })).programs).toEqual(reportedUnits);
});

it('does not count a node that cannot be inspected as down', async () => {
  const overrides = { inspect: () => Promise.reject(new Error('no response')) };

  expect(await collect(powerLoss, { overrides })).toMatchObject({ wasDown: false, programs: [] });
});

it.each<[Fault['kind'], Setup, { isOutdated: boolean; programs: readonly object[] }]>([
  ['cut', { runtime: 'process', isOutdated: true }, { isOutdated: false, programs: queriedUnits }],
  ['cut', { isOutdated: true }, { isOutdated: false, programs: [] }],
  ['reset', { isOutdated: true }, { isOutdated: true, programs: queriedUnits }],
  ['refuse', { isOutdated: true }, { isOutdated: true, programs: queriedUnits }],
  ['reset', { isOutdated: false }, { isOutdated: false, programs: [] }],
  ['reset', { runtime: 'process' }, { isOutdated: false, programs: queriedUnits }],
  [
    'reset',
    { runtime: 'process', overrides: { machine: undefined } },
    { isOutdated: false, programs: queriedUnits },
  ],
  ['kill', { runtime: 'process', isOutdated: true }, { isOutdated: false, programs: [] }],
])('lists programs only if %s can miss them, with %j', async (kind, setup, facts) => {
  const spec = (kind === 'kill' ? { kind, node: 'n1' } : { kind, links }) as Fault;

  expect(await collect(spec, setup)).toMatchObject(facts);
});

it.each<[Fault, string, readonly string[], string | undefined]>([
  [powerLoss, 'n1', ['/all'], '/var/lib/etcd2'],
  [full, 'n1', ['/all'], '/var/lib/etcd2'],
  [full, 'w1', ['/all', '/own'], undefined],
  [clock, 'n1', [], undefined],
])('for %j on %s, looks for files on %j and in %s', async (spec, node, paths, dataDir) => {
  const disk = [
    { path: '/all', bytes: 1 },
    { target: 'w1', path: '/own', bytes: 1 },
  ] as const;

  expect(await collect(spec, { node, disk })).toMatchObject({
    name: node,
    slot: node,
    dataDir,
    scripts: [createProgramsScript(paths)],
  });
});

it.each<[Fault, Setup, readonly number[]]>([
  [{ kind: 'cut', links }, {}, [80, 2379]],
  [drop, {}, [80]],
  [drop, { isEngineInVm: true }, [80, 2379]],
])('lists each published port that %j spares with %j once', async (spec, setup, ports) => {
  const publish = [
    { port: 80 },
    { target: 'n1', port: 80 },
    { port: 2379 },
    { target: 'w1', port: 81 },
  ] as const;

  expect((await collect(spec, { ...setup, publish })).publishedPorts).toEqual(ports);
});

it("counts a process node's services that are restarting or wait for a timer, for a link fault", async () => {
  const states = {
    'a.service': 'activating',
    'b.timer': 'active',
    'b.service': 'inactive',
    'c.service': 'inactive',
  };
  const units = Object.entries(states).map(([name, state]) => ({ name, state }));
  const inspect = () => Promise.resolve({ state: 'running', units, pid: null });
  const plan = testPlan({ workers: 1 });
  const node = Object.assign(new MemoryNode(plan.nodes.at(-1)!), {
    inspect,
    run: () => Promise.resolve({ stdout: '' }),
  });

  const { programs } = await collectNodeFacts(
    { kind: 'cut', links },
    node,
    plan,
    new ManualClock(),
  );

  expect(programs).toEqual([{ name: 'a.service' }, { name: 'b.service' }]);
});
