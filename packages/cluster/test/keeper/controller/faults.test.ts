// Tests the set of active faults: their effects, that each heals independently of the others, and
// which are rejected.
import { ManualClock, RecordingLog } from '@corral/kit/testing';
import { describe, expect, it } from 'vitest';
import { linksBetween } from '@corral/trials';
import { Faults } from '../../../src/keeper/controller/faults.js';
import { linksOfMembers } from '../../../src/keeper/controller/leaderless.js';
import { endedWell } from '../../../src/model/runtime/runtime.js';
import type { LinkRule } from '../../../src/model/runtime/runtime.js';
import { ClusterError } from '../../../src/model/errors.js';
import { makePlan } from '../../../src/model/make-plan/plan.js';
import { MemoryRuntime } from '../../support/memory-runtime.js';
import type { MemoryNode } from '../../support/memory-runtime.js';

const given = { number: 7, discoveryPort: 4000, token: 't', createdAt: '' };
const wallTime = Date.UTC(2026, 0, 1);

async function world(): Promise<{
  readonly runtime: MemoryRuntime;
  readonly clock: ManualClock;
  readonly faults: Faults;
  readonly log: RecordingLog;
  readonly rule: (link: string) => LinkRule | undefined;
  readonly states: () => string;
}> {
  const runtime = new MemoryRuntime();
  const clock = new ManualClock({ wallTime });
  const log = new RecordingLog();
  const spec = { name: 'm', central: 3, workers: 0, cloudConfigs: {}, ignoreUnknown: false };
  const { plan } = makePlan(spec, given);
  for (const node of plan.nodes) await runtime.create(node).start();
  await runtime.discovery.start();
  const handle = (name: string): MemoryNode => {
    const node = runtime.nodes.get(name);
    if (node !== undefined) return node;
    throw new ClusterError('E_UNKNOWN_NODE', name);
  };
  const start = (name: string): Promise<void> => handle(name).start();
  const faults = new Faults({
    runtime,
    clock,
    logger: log,
    handle,
    start,
    linksOfMembers: () => linksOfMembers(plan),
  });
  return {
    runtime,
    clock,
    faults,
    log,
    rule: (link) => runtime.rules.get(link),
    states: () => [...runtime.nodes.values()].map((node) => node.state).join(' '),
  };
}

describe('Faults', () => {
  it('keeps a node fault active and listed until it is healed', async () => {
    const { faults, states } = await world();

    const killed = await faults.inject({ kind: 'kill', node: 'n1' }, 0);
    await faults.inject({ kind: 'pause', node: 'n2' }, 0);
    await faults.inject({ kind: 'stop', node: 'n3' }, 0);
    const during = states();
    const words = ['n1', 'n2', 'n3'].map((node) => faults.wordsOf(node));
    await faults.healAll();

    expect(killed).toEqual({
      id: 1,
      spec: { kind: 'kill', node: 'n1' },
      since: '2026-01-01T00:00:00.000Z',
      until: null,
    });
    expect(during).toBe('killed paused stopped');
    expect(words).toEqual([['kill'], ['pause'], ['stop']]);
    expect(states()).toBe('running running running');
    expect(faults.list()).toEqual([]);
  });

  it('reports a pending injection on a node, even after a concurrent one finishes', async () => {
    const { faults, runtime } = await world();
    const node = runtime.nodes.get('n1')!;
    node.slowUnits = ['db.service'];

    const stopping = faults.inject({ kind: 'stop', node: 'n1' }, 0);
    await faults.inject({ kind: 'kill', node: 'n1' }, 0);
    const during = ['n1', 'n2'].map((name) => faults.isBreaking(name));
    node.release(endedWell);
    await stopping;

    expect(during).toEqual([true, false]);
    expect(faults.isBreaking('n1')).toBe(false);
  });

  it('accepts "client" as a link endpoint, for injecting and for healing', async () => {
    const { faults, rule } = await world();

    await faults.inject({ kind: 'cut', links: linksBetween(['client'], ['n1', 'n2']) }, 0);
    const during = rule('client>n1')?.cut;
    const words = faults.wordsOf('n1');
    await faults.healNode('n1');
    const left = faults.list().map(({ spec }) => ('links' in spec ? spec.links : []));
    await faults.healNode('client');

    expect(during).toBe(true);
    expect(words).toEqual(['cut:client>n1', 'cut:n1>client']);
    expect(left).toEqual([linksBetween(['client'], ['n2'])]);
    expect(faults.list()).toEqual([]);
    expect(rule('client>n2')?.cut).toBe(false);
  });

  it('heals only the expired fault when its duration ends', async () => {
    const { faults, clock, rule, states } = await world();
    await faults.inject({ kind: 'kill', node: 'n3' }, 0);
    const cut = await faults.inject(
      { kind: 'cut', links: linksBetween(['n1'], ['n2'], { oneWay: true }) },
      5_000,
    );

    await clock.advance(4_999);
    const before = rule('n1>n2');
    await clock.advance(1);

    expect(cut?.until).toBe('2026-01-01T00:00:05.000Z');
    expect(before?.cut).toBe(true);
    expect(rule('n1>n2')?.cut).toBe(false);
    expect(states()).toBe('running running killed');
    expect(faults.list().map(({ spec }) => spec.kind)).toEqual(['kill']);
  });

  it('verifies a fault while it is active, and counts that time toward its duration', async () => {
    const { faults, clock, runtime, rule } = await world();
    const probe = runtime.probeLink.bind(runtime);
    const cutFor = async (proofMs: number): Promise<unknown> => {
      runtime.probeLink = async (link) => {
        await clock.advance(proofMs);
        return probe(link);
      };
      const links = [{ from: 'n1', to: 'n2' }];
      const record = await faults.inject({ kind: 'cut', links }, 2_000);
      const proven = rule('n1>n2')?.cut;
      const leftMs = Date.parse(record?.until ?? '') - clock.wallTime();
      await clock.advance(leftMs);
      return { proven, leftMs, after: rule('n1>n2')?.cut };
    };

    expect(await cutFor(500)).toEqual({ proven: true, leftMs: 1_500, after: false });
    // If the probe takes longer than the fault's duration, the fault ends as soon as the probe has
    // finished.
    expect(await cutFor(3_000)).toEqual({ proven: true, leftMs: 0, after: false });
  });

  it('cancels the expiry timer of a manually healed fault', async () => {
    const { faults, clock, states } = await world();
    await faults.inject({ kind: 'kill', node: 'n1' }, 1_000);
    await faults.heal(1);
    await faults.inject({ kind: 'kill', node: 'n1' }, 0);

    await clock.advance(10_000);

    expect(states()).toBe('killed running running');
    expect(clock.pendingTimers).toBe(0);
  });

  it('logs a failed automatic heal and keeps the fault', async () => {
    const { faults, clock, log, runtime } = await world();
    await faults.inject({ kind: 'kill', node: 'n1' }, 1_000);
    runtime.nodes.get('n1')!.startError = new Error('no such program');

    await clock.advance(1_000);

    expect(log.lines.map(({ message, fields }) => [message, fields['error']])).toEqual([
      ['failed to heal a fault automatically', 'no such program'],
    ]);
    expect(faults.wordsOf('n1')).toEqual(['kill']);
    runtime.nodes.get('n1')!.startError = undefined;
    await faults.heal(1);
    expect(faults.wordsOf('n1')).toEqual([]);
  });

  it('replaces an earlier fault on the same node', async () => {
    const { faults, clock, states } = await world();
    await faults.inject({ kind: 'pause', node: 'n1' }, 1_000);
    await faults.inject({ kind: 'kill', node: 'n1' }, 0);

    await clock.advance(2_000);

    expect(states()).toBe('killed running running');
    expect(faults.wordsOf('n1')).toEqual(['kill']);
  });

  it('keeps the existing fault when an injection fails', async () => {
    const { faults, states } = await world();
    await faults.inject({ kind: 'kill', node: 'n1' }, 0);

    await expect(faults.inject({ kind: 'pause', node: 'n1' }, 0)).rejects.toThrow('n1 is killed');

    expect(faults.wordsOf('n1')).toEqual(['kill']);
    expect(states()).toBe('killed running running');
  });

  it('rejects an unknown node or unavailable kind without side effects', async () => {
    const { faults, runtime } = await world();
    const links = [{ from: 'n1', to: 'n9' }];

    await expect(faults.inject({ kind: 'cut', links }, 0)).rejects.toMatchObject({
      code: 'E_UNKNOWN_NODE',
    });
    await expect(faults.inject({ kind: 'clock', on: 'n1' }, 0)).rejects.toMatchObject({
      code: 'E_FAULT_UNAVAILABLE',
      message: 'fault clock is not available here: process nodes share the clock of this machine',
    });
    expect(faults.list()).toEqual([]);
    expect(runtime.rules.size).toBe(0);
  });
});

describe('link faults', () => {
  it('combines faults on one link and heals each separately', async () => {
    const { faults, rule } = await world();
    const links = [{ from: 'n1', to: 'n2' }];
    const slow = { kind: 'slow', links, delayMs: 10, jitterMs: 1 } as const;
    await faults.inject({ ...slow, bytesPerSecond: 500 }, 0);
    await faults.inject({ ...slow, bytesPerSecond: 300 }, 0);
    await faults.inject({ kind: 'cut', links }, 0);

    const all = rule('n1>n2');
    await faults.heal(3);
    const slowed = rule('n1>n2');
    await faults.heal(1);

    expect(all).toMatchObject({ cut: true, delayMs: 20, jitterMs: 2, bytesPerSecond: 300 });
    expect(slowed).toMatchObject({ cut: false, delayMs: 20 });
    expect(rule('n1>n2')).toMatchObject({ cut: false, delayMs: 10, bytesPerSecond: 300 });
    expect(faults.wordsOf('n2')).toEqual(['slow:n1>n2']);
    expect(faults.wordsOf('n3')).toEqual([]);
  });

  it('heals the links of one node without affecting the others', async () => {
    const { faults, rule } = await world();
    await faults.inject({ kind: 'cut', links: linksBetween(['n1'], ['n2', 'n3']) }, 0);
    await faults.inject({ kind: 'kill', node: 'n2' }, 0);

    await faults.healNode('n2');

    expect([rule('n1>n2')?.cut, rule('n2>n1')?.cut]).toEqual([false, false]);
    expect([rule('n1>n3')?.cut, rule('n3>n1')?.cut]).toEqual([true, true]);
    expect(faults.wordsOf('n2')).toEqual([]);
    expect(faults.wordsOf('n1')).toEqual(['cut:n1>n3', 'cut:n3>n1']);
  });

  it('cuts all links between members for the duration of no-leader', async () => {
    const { faults, clock, runtime } = await world();
    const cuts = (): number => [...runtime.rules.values()].filter(({ cut }) => cut).length;

    const record = await faults.inject({ kind: 'no-leader' }, 5_000);
    const during = [cuts(), faults.wordsOf('n2')];
    await clock.advance(4_999);
    const late = cuts();
    await clock.advance(1);

    expect(record).toMatchObject({
      spec: { kind: 'no-leader' },
      until: '2026-01-01T00:00:05.000Z',
    });
    expect([...during, late, cuts()]).toEqual([6, ['no-leader'], 6, 0]);
    expect(faults.list()).toEqual([]);
  });

  it('ends no-leader entirely when one node is healed, but keeps other cuts', async () => {
    const { faults, rule } = await world();
    await faults.inject({ kind: 'cut', links: [{ from: 'n1', to: 'n2' }] }, 0);
    await faults.inject({ kind: 'no-leader' }, 0);

    await faults.healNode('n3');

    expect([rule('n1>n2')?.cut, rule('n2>n1')?.cut, rule('n2>n3')?.cut]).toEqual([
      true,
      false,
      false,
    ]);
    expect(faults.list().map(({ spec }) => spec.kind)).toEqual(['cut']);
  });

  it('resets open connections for refuse and reset, but keeps only refuse active', async () => {
    const { faults, runtime, rule } = await world();
    const links = [{ from: 'n1', to: 'n2' }];

    const once = await faults.inject({ kind: 'reset', links }, 0);
    const after = rule('n1>n2');
    await faults.inject({ kind: 'refuse', links }, 0);

    expect(once).toBeUndefined();
    expect(after).toBeUndefined();
    expect(rule('n1>n2')?.refuse).toBe(true);
    expect(runtime.resets).toEqual(['n1>n2', 'n1>n2']);
    expect(faults.list().length).toBe(1);
  });

  it('rolls back and reports a fault that has no effect', async () => {
    const { faults, runtime, rule } = await world();
    runtime.broken.add('n1>n2');

    await expect(
      faults.inject({ kind: 'cut', links: [{ from: 'n1', to: 'n2' }] }, 0),
    ).rejects.toThrow('the fault had no effect: traffic still passes on n1:n2');

    expect(faults.list()).toEqual([]);
    expect(rule('n1>n2')?.cut).toBe(false);
  });

  it('forgets the link faults of a removed node', async () => {
    const { faults } = await world();
    await faults.inject({ kind: 'cut', links: linksBetween(['n1', 'n3'], ['n2']) }, 0);

    faults.forgetLinks('n2');

    expect(faults.list()).toEqual([]);
  });
});
