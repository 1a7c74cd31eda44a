// Tests what `corral fault` injects, reports and heals. A fake replaces the calls to the daemon.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Cluster } from '@corral/cluster';
import type { ClusterPlan, ClusterStatus, FaultOptions, NodeStatus } from '@corral/cluster';
import { getAffectedNodes } from '@corral/check/faults';
import type { Fault, FaultReach, FaultRecord, FaultSpec } from '@corral/check/faults';
import { ClusterError, systemClock } from '@corral/kit';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { createTempHome, runInProcess } from '../run-cli.js';
import { writeStoppedCluster } from '../stopped-cluster.js';

type HealTarget = { readonly id?: number; readonly node?: string };

const memberConfig = '#cloud-config\ncoreos:\n  etcd2:\n    name: member\n';
const defaultNames = ['n1', 'n2', 'n3', 'w1'];

/** The leader is the first member without a fault, and elections take no time. */
class FakeDaemon {
  names = defaultNames;
  faults: FaultRecord[] = [];
  /** The injections and heals, such as "inject kill n1" and "heal 1". */
  readonly changes: string[] = [];
  readonly specs: FaultSpec[] = [];
  readonly durationsMs: number[] = [];
  /** Runs at the start of each call. It may interrupt the command, or throw. */
  onCall: (call: 'status' | 'inject' | 'heal' | 'checkFault') => void = () => undefined;
  /** Only the full status shows these problems of w1. */
  problems: NonNullable<NodeStatus['problems']> = [];
  /** Every fault's record gets these fields. */
  recordFields: Partial<FaultRecord> = {};
  reach: FaultReach = { reached: ['its target'], missed: [] };
  otherMembers: NonNullable<ClusterStatus['otherMembers']> = [];
  fixedLeader: string | null | undefined;
  #lastId = 0;

  status({ units = true } = {}): ClusterStatus {
    this.onCall('status');
    const isCutOff = (name: string, spec: Fault): boolean =>
      'links' in spec &&
      spec.kind === 'cut' &&
      spec.links.filter(({ from, to }) => from === name && to.startsWith('n')).length > 1;
    const findState = (name: string): NodeStatus['state'] =>
      this.faults.some(
        ({ spec }) => 'node' in spec && spec.kind === 'kill' && spec.node.includes(name),
      )
        ? 'killed'
        : 'running';
    const isUp = (name: string): boolean =>
      findState(name) === 'running' && !this.faults.some(({ spec }) => isCutOff(name, spec));
    const leader =
      this.fixedLeader === undefined ? (this.names.find(isUp) ?? null) : this.fixedLeader;
    const nodes = this.names.map((name): NodeStatus => ({
      name,
      role: name === 'w1' ? 'worker' : 'central',
      state: findState(name),
      address: '',
      clientUrls: [],
      peerUrls: [],
      memberId: null,
      pid: null,
      container: null,
      hostname: name,
      root: null,
      raft:
        name === 'w1'
          ? null
          : { role: name === leader ? 'leader' : 'follower', term: 2, commit: 1, applied: 1 },
      units: [],
      faults: this.faults.flatMap(({ spec }) =>
        spec.kind === 'no-leader' || getAffectedNodes(spec).includes(name) ? spec.kind : [],
      ),
      dev: {},
      problems: units && name === 'w1' ? this.problems : [],
    }));
    const isHealthy = this.faults.length === 0 && (!units || this.problems.length === 0);
    const state = isHealthy ? 'healthy' : 'degraded';
    const timings = { total: 0, steps: [] };
    return {
      schema: 1,
      name: 'default',
      runtime: 'process',
      state,
      tolerates: 1,
      leader,
      discovery: null,
      nodes,
      timings,
      otherMembers: this.otherMembers,
    };
  }

  inject(spec: Fault, { forMs = 0, onReach }: FaultOptions = {}): FaultRecord | undefined {
    this.onCall('inject');
    this.specs.push(spec);
    this.durationsMs.push(forMs);
    this.changes.push(
      `inject ${spec.kind}${'node' in spec ? ` ${spec.node}` : ''}${forMs > 0 ? ' for a time' : ''}`,
    );
    onReach?.(this.reach);
    if (spec.kind === 'reset' || (spec.kind === 'kill' && 'unit' in spec)) return undefined;
    const until = forMs > 0 ? new Date(Date.now() + forMs).toISOString() : null;
    const record = {
      id: ++this.#lastId,
      spec,
      since: new Date().toISOString(),
      until,
      ...this.recordFields,
    };
    this.faults.push(record);
    return record;
  }

  heal({ id, node }: HealTarget): ClusterStatus {
    this.onCall('heal');
    this.changes.push(`heal ${id ?? node ?? 'everything'}`);
    this.faults = this.faults.filter((fault) => id !== undefined && fault.id !== id);
    return this.status();
  }
}

function createFixture(
  planOverrides: Partial<ClusterPlan> = {},
  nodeOverrides = {},
  names = defaultNames,
) {
  const home = createTempHome(onTestFinished);
  const planFile = join(writeStoppedCluster(home, 'default'), 'plan.json');
  const plan = JSON.parse(readFileSync(planFile, 'utf8')) as ClusterPlan;
  const nodes = names.map((name) => ({
    ...plan.nodes[0],
    ...nodeOverrides,
    name,
    role: name === 'w1' ? 'worker' : 'central',
    ...(name !== 'w1' && { cloudConfig: { file: 'member.yaml', text: memberConfig } }),
  }));
  writeFileSync(planFile, JSON.stringify({ ...plan, runtime: 'process', nodes, ...planOverrides }));
  const daemon = new FakeDaemon();
  daemon.names = names;
  const respond = <T>(getResponse: () => T): Promise<T> => Promise.resolve().then(getResponse);
  const { prototype } = Cluster;
  const settle = vi.spyOn(prototype, 'settle');
  const spies = [
    settle,
    vi.spyOn(prototype, 'isRunning').mockResolvedValue(true),
    vi.spyOn(prototype, 'replaceOutdatedDaemon').mockResolvedValue(),
    vi
      .spyOn(prototype, 'status')
      .mockImplementation((options) => respond(() => daemon.status(options))),
    vi.spyOn(prototype, 'faults').mockImplementation(() => respond(() => [...daemon.faults])),
    vi
      .spyOn(prototype, 'checkFault')
      .mockImplementation(() => respond(() => daemon.onCall('checkFault'))),
    vi
      .spyOn(prototype, 'inject')
      .mockImplementation((spec, options) => respond(() => daemon.inject(spec as Fault, options))),
    vi
      .spyOn(prototype, 'heal')
      .mockImplementation((target) => respond(() => daemon.heal(target as HealTarget))),
  ];
  onTestFinished(() => spies.forEach((spy) => spy.mockRestore()));
  const interruption = new AbortController();
  const corral = (line: string, options: Partial<Parameters<typeof runInProcess>[1]> = {}) =>
    runInProcess([...line.split(' '), '-n', 'default'], {
      home,
      signal: interruption.signal,
      ...options,
    });
  const interrupt = (): void => interruption.abort(new Error('interrupted'));
  const interruptAt = (moment: string): void => {
    daemon.changes.length = 0;
    daemon.onCall = (call) => {
      if (call === moment) interrupt();
    };
  };
  return { daemon, corral, settle, interrupt, interruptAt };
}

describe('an interruption', () => {
  it.for([
    'fault kill leader',
    'fault pause n2,n3 --for 1h',
    'fault pause w1 --unit db --no-wait',
    'fault kill discovery',
    'fault partition n1 / n2',
    'fault isolate w1',
    'fault no-leader',
    'fault slow n1:n2 --delay 1s',
    'node kill n2',
  ])('during the injection of `%s` heals only that fault', async (line) => {
    const { daemon, corral, interruptAt } = createFixture();
    daemon.inject({ kind: 'clock', node: 'n1,n2,w1', offsetMs: 1 });
    interruptAt('inject');

    expect(await corral(line)).toMatchObject({ code: 130, stdout: '', stderr: '' });
    expect(daemon.changes).toEqual([expect.stringMatching(/^inject/), 'heal 2']);
  });

  it('of a power loss says what healing cannot bring back', async () => {
    const { daemon, corral, interruptAt } = createFixture();
    daemon.recordFields = { unsyncedData: [{ node: 'w1', path: '/data', bytes: 77 }] };
    interruptAt('inject');

    const { stderr } = await corral('fault power-loss w1');

    expect(stderr).toMatch(/^the power of w1 was already cut, .* 77 bytes in w1:\/data/);
  });

  it('does not repeat the corruption that its fault has replaced', async () => {
    const { daemon, corral, interruptAt } = createFixture();
    daemon.inject({ kind: 'corrupt', node: 'w1' });
    interruptAt('inject');

    await corral('fault stop w1');

    expect(daemon.faults.at(-1)?.spec).toEqual({ kind: 'kill', node: 'w1' });
  });

  it('before the injection injects nothing', async () => {
    const { daemon, corral, interruptAt } = createFixture();
    interruptAt('status');

    expect((await corral('fault kill leader')).code).toBe(130);
    expect(daemon.changes).toEqual([]);
  });

  it.for([undefined, 'n1'])(
    'ends the wait for an election, and heals the fault (%#)',
    async (leader) => {
      const { daemon, corral, interrupt } = createFixture();
      daemon.fixedLeader = leader;
      let pollCount = 0;
      daemon.onCall = (call) => {
        if (call === 'status' && daemon.faults.length > 0 && ++pollCount === 1) interrupt();
      };

      expect(await corral('fault kill n1')).toMatchObject({ code: 130, stdout: '' });
      expect(daemon.changes).toEqual(['inject kill n1', 'heal 1']);
      expect(pollCount).toBe(1);
    },
  );

  it('ends the wait of `node kill` for an election', async () => {
    const { daemon, corral, interrupt } = createFixture();
    daemon.fixedLeader = 'n1';
    let pollCount = 0;
    daemon.onCall = (call) => {
      if (call === 'status' && daemon.faults.length > 0 && ++pollCount === 1) interrupt();
    };

    expect(await corral('node kill n1')).toMatchObject({ code: 130, stdout: '' });
    expect([pollCount, daemon.faults]).toEqual([1, []]);
  });

  it('during the report heals the fault, after a notice has announced that', async () => {
    const { daemon, corral, interrupt } = createFixture();
    const notices: unknown[] = [];

    const { code } = await corral('fault kill n1', {
      onStdout: interrupt,
      onLeave: (notice) => notices.push(notice?.undoing),
    });

    expect([code, daemon.faults, notices]).toEqual([130, [], ['Healing the fault']]);
  });

  it.for<[Fault, number, readonly string[]]>([
    [{ kind: 'kill', node: 'n2,n3' }, 0, ['inject kill n2', 'heal 2']],
    [{ kind: 'pause', node: 'n1,n2' }, 3_600_000, ['heal 2', 'inject pause n1,n2 for a time']],
    [{ kind: 'kill', node: 'n3' }, 0, ['heal 2']],
  ])('restores what the fault has replaced of %j', async ([earlier, forMs, changes]) => {
    const { daemon, corral, interruptAt } = createFixture();
    daemon.inject(earlier, { forMs });
    interruptAt('inject');

    await corral('fault kill n1,n2');

    expect(daemon.changes).toEqual(['inject kill n1,n2', ...changes]);
  });

  it('restores a fault without an end as such', async () => {
    const { daemon, corral, interruptAt } = createFixture();
    daemon.inject({ kind: 'kill', node: 'n1' });
    interruptAt('inject');

    await corral('fault kill n1');

    expect(daemon.durationsMs).toEqual([0, 0, 0]);
  });

  it('does not restore a fault that expires at this moment', async () => {
    const clock = vi.spyOn(systemClock, 'wallTime').mockReturnValue(1_000);
    onTestFinished(() => clock.mockRestore());
    const { daemon, corral, interruptAt } = createFixture();
    const record = daemon.inject({ kind: 'kill', node: 'n1' }) ?? expect.unreachable();
    daemon.faults = [{ ...record, until: new Date(1_000).toISOString() }];
    interruptAt('inject');

    await corral('fault kill n1');

    expect(daemon.changes).toEqual(['inject kill n1', 'heal 2']);
  });

  it('says that a one-shot fault cannot be healed', async () => {
    const { daemon, corral, interruptAt } = createFixture();
    interruptAt('inject');

    expect(await corral('fault reset n1:n2')).toMatchObject({
      code: 130,
      stderr: 'the fault has already happened, and left nothing to heal\n',
    });
    expect(daemon.changes).toEqual(['inject reset']);
  });

  it.for(['inject', 'heal'])('warns if `%s` then fails', async (failingCall) => {
    const { daemon, corral, interrupt } = createFixture();
    daemon.onCall = (call) => {
      if (call === 'inject') interrupt();
      if (call === failingCall) throw new ClusterError('E_FAILED', 'n1 is broken');
    };

    expect(await corral('fault kill n1')).toMatchObject({
      code: 130,
      stderr:
        'warning: n1 is broken\nthe fault may be active; to list the faults: corral fault ls\n',
    });
  });

  it.for([
    ['status', []],
    ['heal', ['heal n1']],
  ] as const)(
    'of `fault heal` at the call `%s` does not exit with 0',
    async ([moment, changes]) => {
      const { daemon, corral, interruptAt } = createFixture();
      interruptAt(moment);

      expect((await corral('fault heal n1')).code).toBe(130);
      expect(daemon.changes).toEqual(changes);
    },
  );
});

it.for(['fault kill n1', 'fault isolate n1', 'fault heal --all', 'node kill n1'])(
  'lets `%s` go on if its output pipe is closed',
  async (line) => {
    const events: string[] = [];

    await createFixture().corral(line, {
      ignoreClosedPipes: () => events.push('ignore'),
      onStdout: () => events.push('print'),
    });

    expect(events).toEqual(['ignore', 'print']);
  },
);

describe('the report', () => {
  const newLeader = ' · n2 is the leader, term 2, observed after N ms';

  it.for([
    ['kill leader', `killed n1 (leader, term 2)${newLeader}`],
    ['kill n3 n1', `killed n1 (leader, term 2), n3 (follower, term 2)${newLeader}`],
    ['kill leader --no-wait', 'killed n1 (leader, term 2)'],
    ['kill n2 --for 1h', 'killed n2 (follower, term 2)'],
    ['kill w1', 'killed w1 (worker)'],
    ['kill w1 --unit db', 'killed db.service on w1 · its restart policy now applies'],
    ['pause w1 n2 --unit db --for 1h', 'paused db.service on n2, w1'],
    ['kill discovery', 'the discovery service is down'],
    ['isolate leader', `isolated n1${newLeader}`],
    ['isolate w1', 'isolated w1'],
    ['isolate client', 'client -x- n1,n2,n3,w1'],
    ['partition n1', `n1 -x- n2,n3,w1${newLeader}`],
    ['partition n2,n3 / n1', `n2,n3 -x- n1${newLeader}`],
    ['partition n1 / n2 --one-way', 'n1 -x> n2'],
    ['partition n2 / n3', 'n2 -x- n3'],
    ['partition n2:n3', 'n2 -> n3 cut'],
    ['refuse n2', 'n2 -> n1,n3,w1 refused'],
  ] as const)('of `%s` starts with what happened', async ([line, expected]) => {
    const { daemon, corral } = createFixture();

    const { code, stdout, stderr } = await corral(`fault ${line} -q`);

    expect([code, stderr]).toEqual([0, '']);
    expect(stdout.replace(/\d+ ms/, 'N ms')).toBe(` ${expected}\n reached its target\n`);
    expect(daemon.changes).toEqual([expect.stringMatching(/^inject/)]);
    expect(daemon.changes[0]?.endsWith('for a time')).toBe(line.includes('--for'));
  });

  it.for([
    ['fault no-leader', null, ' cut all links between central nodes · no leader\n'],
    [
      'fault no-leader --no-wait',
      'n1',
      ' cut all links between central nodes · n1 has not stepped down yet\n',
    ],
  ] as const)('of `%s` says whether a leader remains', async ([line, leader, expected]) => {
    const { daemon, corral } = createFixture();
    daemon.fixedLeader = leader;

    expect((await corral(line)).stdout).toContain(expected);
  });

  it('says if the fault has already expired', async () => {
    const { daemon, corral } = createFixture();
    daemon.onCall = () => void (daemon.faults = []);

    expect((await corral('fault kill n2 --for 1h')).stdout).toContain(
      ' · already healed automatically (--for 1h)\n',
    );
  });

  it('names the worker in the headline', async () => {
    expect((await createFixture().corral('fault kill w1')).stdout).toContain(
      '\nDEGRADED  worker w1 is killed · 3 of 3 central nodes up\n',
    );
  });

  it.for([
    'fault heal --all',
    'fault kill w1 --unit fleet',
    'fault heal --all -q -o json',
    'wait leader -o json',
  ])('of `%s` does not call the cluster healthy from a quick status', async (line) => {
    const { daemon, corral } = createFixture();
    daemon.problems = [{ service: 'fleet.service', cause: 'is stopped' }];

    expect((await corral(line)).stdout).toMatch(
      /^DEGRADED {2}fleet does not work on w1|"state":"degraded"/m,
    );
  });

  it('shows a failed check, and what is not confirmed', async () => {
    const { daemon, corral } = createFixture();
    daemon.problems = [{ service: 'units', cause: 'could not be checked: x', isUnchecked: true }];

    expect((await corral('status')).stdout).toMatch(/^w1 +worker +unchecked /m);
    expect((await corral('wait ready --timeout 1ms')).stderr).toContain(
      'units on w1 could not be checked: x',
    );
  });
});

it.for([
  ['heal --all', 'heal everything', 'healed everything'],
  ['heal all', 'heal everything', 'healed all'],
  ['heal 2', 'heal 2', 'healed 2'],
  ['heal #1', 'heal 1', 'healed #1'],
  ['heal client', 'heal client', 'no active faults to heal on client'],
  ['heal n2', 'heal n2', 'no active faults to heal on n2'],
  ['heal n2 n3', 'heal n2,n3', 'healed n3; no active faults to heal on n2'],
  ['heal worker', 'heal w1', 'healed worker'],
  ['heal n3 w', 'heal n3,w1', 'healed n3,w'],
] as const)('heals only the target of `%s`', async ([line, change, message]) => {
  const { daemon, corral } = createFixture();
  for (const node of ['n3', 'w1']) daemon.inject({ kind: 'kill', node });

  expect(await corral(`fault ${line} -q`)).toMatchObject({ code: 0, stdout: ` ${message}\n` });
  expect(daemon.changes.slice(2)).toEqual([change]);
});

it.for<[Fault, string, string]>([
  [{ kind: 'cut', links: [{ from: 'client', to: 'n1' }] }, 'client', 'healed client'],
  [{ kind: 'cut', links: [{ from: 'n1', to: 'client' }] }, 'client', 'healed client'],
  [{ kind: 'cut', links: [{ from: 'n1', to: 'n2' }] }, 'n2', 'healed n2'],
  [{ kind: 'no-leader' }, 'n2', 'healed n2'],
  [{ kind: 'no-leader' }, 'w1', 'no active faults to heal on w1'],
])('reports whether the healed node had a fault (%#)', async ([spec, target, message]) => {
  const { daemon, corral } = createFixture();
  daemon.inject(spec);

  expect((await corral(`fault heal ${target} -q`)).stdout).toBe(` ${message}\n`);
});

it.for([
  ['heal', 'specify what to heal'],
  ['kill n1 --for 0s', 'must be greater than zero'],
  ['kill n1 --for 0s --check', 'must be greater than zero'],
  ['kill w1 --unit db --for 1s', 'takes no --for'],
  ['refuse n1:n2 --published', 'needs a link with client'],
  ['isolate n1 --published', 'needs a link with client'],
  ['refuse n1:n1', 'must be different'],
  ['refuse n1:', 'is not a link'],
  ['refuse :n1', 'is not a link'],
  ['refuse n1:n2:n3', 'is not a link'],
  ['partition n1 n2', 'corral fault partition n1 / n2,n3,w1'],
  ['partition n1:n2 n3', 'separated by one slash'],
  ['partition n1 / n2 / n3 --check', "--fault 'partition n1 / n2,n3,w1'"],
  ['partition / n1', 'at least one node'],
  ['partition n1,n2,n3,w1', 'at least one node'],
  ['partition n1 / n1', 'on both sides'],
] as const)('rejects `%s`, and changes nothing', async ([line, message]) => {
  const { daemon, corral } = createFixture();

  const { code, stderr } = await corral(`fault ${line}`);

  expect(stderr).toContain(message);
  expect([code, daemon.changes]).toEqual([2, []]);
});

it.for([
  ['kill n1', 0],
  ['heal 7', 0],
  ['heal n1', 0],
  ['no-leader', 0],
  ['disk n1 --full', 1],
  ['partition n1', 1],
] as const)('only validates `%s` with --check', async ([line, expectedCheckCount]) => {
  const { daemon, corral } = createFixture();
  let checkCount = 0;
  daemon.onCall = (call) => void (checkCount += Number(call === 'checkFault'));

  expect(await corral(`fault ${line} --check`)).toMatchObject({ code: 0, stdout: '' });
  expect([checkCount, daemon.changes]).toEqual([expectedCheckCount, []]);
});

it.for([
  ['partition n1 / n2', 'n1>n2 n2>n1'],
  ['partition n1 / n2 --one-way', 'n1>n2'],
  ['partition n2,n3,w1 --one-way', 'n2>n1 n3>n1 w1>n1'],
  ['slow follower:leader --delay 1s', 'n2>n1'],
  ['refuse client:w1 --published', 'client>w1 published'],
] as const)('injects `%s` into the links %s', async ([line, expected]) => {
  const { daemon, corral } = createFixture();

  await corral(`fault ${line} --no-wait`);

  const texts = daemon.specs.flatMap((spec) =>
    'links' in spec
      ? [
          ...spec.links.map(({ from, to }) => `${from}>${to}`),
          ...(spec.published === true ? ['published'] : []),
        ]
      : [],
  );
  expect(texts.join(' ')).toBe(expected);
});

it.for([
  ['kill n1,n2', [{ lost: 'n1', withinMs: 5_000 }]],
  ['kill w1,n2 --for 1h', [{ lost: 'n2', withinMs: 5_000 }]],
  ['isolate n1', [{ lost: 'n1', withinMs: 5_000 }]],
  ['partition n1', [{ lost: 'n1', withinMs: 5_000 }]],
  ['partition n1,w1 / n2,n3', [{ lost: 'n1', withinMs: 5_000 }]],
  ['partition n1 / n2', [{ withinMs: 5_000 }]],
  ['partition n2,n3 / w1', [{ withinMs: 5_000 }]],
  ['clock n1 --offset 1s', [{ withinMs: 5_000 }]],
  ['refuse n1:n2', [{ withinMs: 5_000 }]],
  ['heal --all', [{ withinMs: 5_000 }]],
  ['refuse n1:n2 --no-wait', []],
  ['slow n1:n2 --delay 1s', []],
  ['kill discovery', []],
] as const)(
  'waits for an election after `%s` only if it may cause one',
  async ([line, expected]) => {
    const { daemon, corral, settle } = createFixture();
    settle.mockImplementation(() => Promise.resolve(daemon.status()));

    expect((await corral(`fault ${line}`)).code).toBe(0);

    expect(settle.mock.calls.map(([{ lost, withinMs }]) => ({ lost, withinMs }))).toEqual(expected);
  },
);

it('does not wait beyond the end of the fault', async () => {
  const { daemon, corral, settle } = createFixture();
  daemon.recordFields = { until: new Date(0).toISOString() };

  await corral('fault kill n1 --for 1s');

  expect(settle.mock.calls[0]?.[0].withinMs).toBeLessThanOrEqual(0);
});

it('reports what a fault missed and lost, when it is injected and in the list', async () => {
  const { daemon, corral } = createFixture();
  const miss = {
    node: 'w1',
    cause: 'node-down',
    units: [],
    message: 'missed db',
    remedy: 'x',
  } as const;
  daemon.reach = { reached: ['a', 'b'], missed: [miss] };
  const losses = [{ node: 'n2', lostWrites: 1, tornWrites: 2, keptWrites: 3 }];
  daemon.recordFields = {
    reach: daemon.reach,
    losses,
    spec: { kind: 'power-loss', node: 'n2', seed: 77 },
  };

  const injection = await corral('fault power-loss n2 -q');
  const list = await corral('fault ls');

  expect(injection.stdout).toMatch(/seed 77.* n2 lost 1, tore 2 and kept 3.*\n reached a; b\n$/);
  expect(injection.stderr).toBe('warning: missed db; fix: x\n');
  expect(list.stdout).toMatch(
    /^ID +FAULT +WHERE +AGE +ENDS +REACHED\n1 +power-loss +n2 .* when healed +a; b · .* lost 1/,
  );
  expect(list.stderr).toBe('warning: #1: missed db; fix: x\n');
  expect(JSON.parse((await corral('fault power-loss n2 -o json')).stdout)).toMatchObject({
    losses,
    reach: daemon.reach,
  });
});

it('names the file and the offset of a corruption', async () => {
  const { daemon, corral } = createFixture();
  const damage = [{ node: 'w1', path: '/data/a\n', mode: 'truncate', offset: 5 }] as const;
  daemon.recordFields = { damage };
  const text = String.raw`truncated w1:/data/a\u000a at offset 5`;

  const injection = await corral('fault corrupt w1 --files /data/* --mode truncate -q');

  expect(daemon.faults).toMatchObject([{ spec: { files: '/data/*', mode: 'truncate' } }]);
  expect(injection.stdout).toContain(text);
  expect((await corral('fault ls')).stdout).toContain(text);
  expect(JSON.parse((await corral('fault corrupt w1 -o json')).stdout)).toMatchObject({ damage });
  expect((await corral('fault corrupt w1 --mode x')).stderr).toContain(
    '--mode x: expected flip or truncate',
  );
});

it('lists the faults in each format', async () => {
  const { daemon, corral } = createFixture();
  const list = async (format: string) => (await corral(`fault ls -o ${format}`)).stdout;
  expect(await list('table')).toBe('none\n');
  expect((await corral('fault heal --all -q')).stdout).toBe(' no active faults to heal\n');

  const record = daemon.inject({ kind: 'kill', node: 'n2' }, { forMs: 3_600_000 });

  expect(await list('name')).toBe('1\n');
  expect(JSON.parse(await list('json'))).toEqual([record]);
  expect(await list('yaml')).toContain('- id: 1\n');
  expect((await list('wide')).split(/\s+/)).toEqual(
    expect.arrayContaining(['SINCE', 'UNTIL', record?.since, record?.until]),
  );
});

it('passes --for on exactly', async () => {
  const { daemon, corral } = createFixture();

  for (const line of ['kill n2 --for 1ms', 'kill n3']) await corral(`fault ${line} --no-wait`);

  expect(daemon.durationsMs).toEqual([1, 0]);
});

it('expects a new leader if a partition leaves the leader with exactly half of the voters', async () => {
  const { daemon, corral, settle } = createFixture();
  daemon.otherMembers = [
    { id: '4', name: 'm4', peerUrls: [], clientUrls: [], raft: { role: 'follower', term: 2 } },
  ];

  await corral('fault partition n1 / n2,n3');

  expect(settle.mock.calls[0]?.[0].lost).toBe('n1');
});

it.for([
  ['heal 7', 'no active fault has the ID 7'],
  ['heal n9 --check', 'n9'],
  ['pause discovery', 'discovery'],
] as const)('rejects the target of `%s`', async ([line, message]) => {
  const { daemon, corral } = createFixture();
  daemon.inject({ kind: 'kill', node: 'n2' });

  const { code, stderr } = await corral(`fault ${line}`);

  expect(stderr).toContain(message);
  expect([code === 0, daemon.changes.slice(1)]).toEqual([false, []]);
});

const bareWithRealEtcd = { portBlock: 20_000, etcd: { file: '/usr/bin/etcd', version: '3.5.30' } };

it.for<[string, Partial<ClusterPlan>]>([
  ['no-leader --check', { nodes: [] }],
  ['no-leader --check', bareWithRealEtcd],
  ['refuse n1:n2', bareWithRealEtcd],
])('rejects `%s` in a cluster that cannot have the fault (%#)', async ([line, plan]) => {
  const { stdout } = await createFixture(plan).corral(`fault ${line} -o json`);

  expect(JSON.parse(stdout)).toMatchObject({ id: 'E_FAULT_UNAVAILABLE' });
});

it('reports a failed injection only once', async () => {
  const { daemon, corral } = createFixture();
  daemon.onCall = (call) => {
    if (call === 'inject') throw new ClusterError('E_FAILED', 'n1 is broken');
  };

  const { code, stderr } = await corral('fault kill n1');

  expect([code, stderr.match(/n1 is broken/g)?.length]).toEqual([1, 1]);
});

it('shows a dash for what a fault lacks', async () => {
  const { daemon, corral } = createFixture();
  daemon.inject({ kind: 'kill', node: 'n2' });

  const { code, stdout } = await corral('fault ls -o wide');

  expect(stdout).toMatch(/Z +- +-\n$/);
  expect(code).toBe(0);
});

it('heals only the node with the name "all", if there is one', async () => {
  const { daemon, corral } = createFixture({}, {}, ['n1', 'all']);

  await corral('fault heal all');

  expect(daemon.changes).toEqual(['heal all']);
});
