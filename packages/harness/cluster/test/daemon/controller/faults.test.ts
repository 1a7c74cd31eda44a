// Tests `FaultManager`: the effect of each fault, healing one fault without affecting the others,
// and rejecting invalid faults.
import { ManualClock, RecordingLog } from '@corral/kit/testing';
import { describe, expect, it } from 'vitest';
import { linksBetween } from '@corral/check';
import { FaultManager } from '../../../src/daemon/controller/faults.js';
import { listMemberLinks } from '../../../src/daemon/controller/member-links.js';
import { cleanStop } from '../../../src/model/runtime/runtime.js';
import type { LinkRule } from '../../../src/model/runtime/runtime.js';
import { ClusterError } from '../../../src/model/errors.js';
import { makePlan } from '../../../src/model/planner/plan.js';
import { MemoryRuntime } from '../../support/memory-runtime.js';
import type { MemoryNode } from '../../support/memory-runtime.js';

const planInputs = { number: 7, discoveryPort: 4000, token: 't', createdAt: '' };
const wallTime = Date.UTC(2026, 0, 1);

async function createFixture(): Promise<{
  readonly runtime: MemoryRuntime;
  readonly clock: ManualClock;
  readonly faults: FaultManager;
  readonly log: RecordingLog;
  readonly rule: (link: string) => LinkRule | undefined;
  readonly states: () => string;
}> {
  const runtime = new MemoryRuntime();
  const clock = new ManualClock({ wallTime });
  const log = new RecordingLog();
  const spec = { name: 'm', central: 3, workers: 0, cloudConfigs: {}, ignoreUnknown: false };
  const { plan } = makePlan(spec, planInputs);
  for (const node of plan.nodes) await runtime.create(node).start();
  await runtime.discovery.start();
  const getNode = (name: string): MemoryNode => {
    const node = runtime.nodes.get(name);
    if (node !== undefined) return node;
    throw new ClusterError('E_UNKNOWN_NODE', name);
  };
  const start = (name: string): Promise<void> => getNode(name).start();
  const faults = new FaultManager({
    runtime,
    getPlan: () => plan,
    hasRecovered: () => Promise.resolve(true),
    chooseSeed: () => 1,
    clock,
    logger: log,
    getHandle: getNode,
    start,
    changeAddresses: () => expect.unreachable(),
    listMemberLinks: () => listMemberLinks(plan),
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

describe('FaultManager', () => {
  it('keeps a node fault active and listed until it is healed', async () => {
    const { faults, states } = await createFixture();

    const killRecord = await faults.inject({ kind: 'kill', node: 'n1' }, 0);
    await faults.inject({ kind: 'pause', node: 'n2' }, 0);
    await faults.inject({ kind: 'stop', node: 'n3' }, 0);
    const faultyStates = states();
    const labels = ['n1', 'n2', 'n3'].map((node) => faults.listLabels(node));
    await faults.healAll();

    expect(killRecord).toEqual({
      id: 1,
      spec: { kind: 'kill', node: 'n1' },
      since: '2026-01-01T00:00:00.000Z',
      until: null,
      reach: { reached: ['all processes of n1'], missed: [] },
    });
    expect(faultyStates).toBe('killed paused stopped');
    expect(labels).toEqual([['kill'], ['pause'], ['stop']]);
    expect(states()).toBe('running running running');
    expect(faults.list()).toEqual([]);
  });

  it('keeps `isInjecting()` true for a node until all its concurrent injections have finished', async () => {
    const { faults, runtime } = await createFixture();
    const node = runtime.nodes.get('n1')!;
    node.slowUnits = ['db.service'];
    // The fake's own `kill` would also finish the stop.
    node.kill = () => Promise.resolve();

    const stopping = faults.inject({ kind: 'stop', node: 'n1' }, 0);
    await faults.inject({ kind: 'kill', node: 'n1' }, 0);
    const isInjecting = ['n1', 'n2'].map((name) => faults.isInjecting(name));
    node.finishStop(cleanStop);
    await stopping;

    expect(isInjecting).toEqual([true, false]);
    expect(faults.isInjecting('n1')).toBe(false);
  });

  it('accepts `client` as a link endpoint when injecting and healing', async () => {
    const { faults, rule } = await createFixture();

    await faults.inject({ kind: 'cut', links: linksBetween(['client'], ['n1', 'n2']) }, 0);
    const wasCut = rule('client>n1')?.cut;
    const labels = faults.listLabels('n1');
    await faults.healNode('n1');
    const remainingLinks = faults.list().map(({ spec }) => ('links' in spec ? spec.links : []));
    await faults.healNode('client');

    expect(wasCut).toBe(true);
    expect(labels).toEqual(['cut:client>n1', 'cut:n1>client']);
    expect(remainingLinks).toEqual([linksBetween(['client'], ['n2'])]);
    expect(faults.list()).toEqual([]);
    expect(rule('client>n2')?.cut).toBe(false);
  });

  it('heals a fault when its duration ends, and keeps the other faults', async () => {
    const { faults, clock, rule, states } = await createFixture();
    await faults.inject({ kind: 'kill', node: 'n3' }, 0);
    const cutRecord = await faults.inject(
      { kind: 'cut', links: linksBetween(['n1'], ['n2'], { oneWay: true }) },
      5_000,
    );

    await clock.advance(4_999);
    const ruleBeforeExpiry = rule('n1>n2');
    await clock.advance(1);

    expect(cutRecord.until).toBe('2026-01-01T00:00:05.000Z');
    expect(ruleBeforeExpiry?.cut).toBe(true);
    expect(rule('n1>n2')?.cut).toBe(false);
    expect(states()).toBe('running running killed');
    expect(faults.list().map(({ spec }) => spec.kind)).toEqual(['kill']);
  });

  it('counts the time spent verifying a fault toward its duration', async () => {
    const { faults, clock, runtime, rule } = await createFixture();
    const probe = runtime.probeLink.bind(runtime);
    const injectCut = async (probeMs: number): Promise<unknown> => {
      runtime.probeLink = async (link) => {
        await clock.advance(probeMs);
        return probe(link);
      };
      const links = [{ from: 'n1', to: 'n2' }];
      const record = await faults.inject({ kind: 'cut', links }, 2_000);
      const wasCut = rule('n1>n2')?.cut;
      const remainingMs = Date.parse(record.until ?? '') - clock.wallTime();
      await clock.advance(remainingMs);
      return { wasCut, remainingMs, isCut: rule('n1>n2')?.cut };
    };

    expect(await injectCut(500)).toEqual({ wasCut: true, remainingMs: 1_500, isCut: false });
    // A probe that outlasts the fault's duration leaves no time remaining.
    expect(await injectCut(3_000)).toEqual({ wasCut: true, remainingMs: 0, isCut: false });
  });

  it('cancels the expiry timer of a manually healed fault', async () => {
    const { faults, clock, states } = await createFixture();
    await faults.inject({ kind: 'kill', node: 'n1' }, 1_000);
    await faults.heal(1);
    await faults.inject({ kind: 'kill', node: 'n1' }, 0);

    await clock.advance(10_000);

    expect(states()).toBe('killed running running');
    expect(clock.pendingTimers).toBe(0);
  });

  it('logs a failed automatic heal and keeps the fault', async () => {
    const { faults, clock, log, runtime } = await createFixture();
    await faults.inject({ kind: 'kill', node: 'n1' }, 1_000);
    runtime.nodes.get('n1')!.startError = new Error('no such program');

    await clock.advance(1_000);

    expect(log.lines.map(({ message, fields }) => [message, fields['error']])).toEqual([
      ['failed to heal a fault automatically', 'no such program'],
    ]);
    expect(faults.listLabels('n1')).toEqual(['kill']);
    runtime.nodes.get('n1')!.startError = undefined;
    await faults.heal(1);
    expect(faults.listLabels('n1')).toEqual([]);
  });

  it("replaces a node's earlier fault with a new one", async () => {
    const { faults, clock, states } = await createFixture();
    await faults.inject({ kind: 'pause', node: 'n1' }, 1_000);
    await faults.inject({ kind: 'kill', node: 'n1' }, 0);

    await clock.advance(2_000);

    expect(states()).toBe('killed running running');
    expect(faults.listLabels('n1')).toEqual(['kill']);
  });

  it('keeps the existing fault when an injection fails', async () => {
    const { faults, states } = await createFixture();
    await faults.inject({ kind: 'kill', node: 'n1' }, 0);

    await expect(faults.inject({ kind: 'pause', node: 'n1' }, 0)).rejects.toThrow('n1 is killed');

    expect(faults.listLabels('n1')).toEqual(['kill']);
    expect(states()).toBe('killed running running');
  });

  it('rejects a fault with an unknown node or an unavailable kind, and changes nothing', async () => {
    const { faults, runtime } = await createFixture();
    const links = [{ from: 'n1', to: 'n9' }];

    await expect(faults.inject({ kind: 'cut', links }, 0)).rejects.toMatchObject({
      code: 'E_UNKNOWN_NODE',
    });
    await expect(
      faults.inject({ kind: 'drop', links: [{ from: 'n1', to: 'n2' }], lossRatio: 1 }, 0),
    ).rejects.toMatchObject({
      code: 'E_FAULT_UNAVAILABLE',
      details: { fault: 'drop' },
    });
    expect(faults.list()).toEqual([]);
    expect(runtime.rules.size).toBe(0);
  });
});

describe('faults on several nodes', () => {
  /** Makes each node's `method` block until it has been called on `count` nodes. */
  function requireConcurrency(
    runtime: MemoryRuntime,
    method: 'kill' | 'start',
    count: number,
  ): void {
    const waiting: (() => void)[] = [];
    for (const node of runtime.nodes.values()) {
      const original = node[method].bind(node);
      node[method] = async () => {
        await new Promise<void>((resolve) => {
          if (waiting.push(resolve) === count) for (const release of waiting) release();
        });
        await original();
      };
    }
  }

  it('kills the nodes together as one fault, and starts them together when it ends', async () => {
    const { faults, runtime, clock, states } = await createFixture();
    requireConcurrency(runtime, 'kill', 2);
    requireConcurrency(runtime, 'start', 2);

    const record = await faults.inject({ kind: 'kill', node: 'n1,n3' }, 1_000);

    expect(faults.list()).toEqual([record]);
    expect(states()).toBe('killed running killed');
    expect(faults.listLabels('n3')).toEqual(['kill']);
    await clock.advance(1_000);
    expect(states()).toBe('running running running');
  });

  it('keeps the fault on the other nodes when one is healed or gets a new fault', async () => {
    const { faults, clock, states } = await createFixture();
    await faults.inject({ kind: 'pause', node: 'n1,n2,n3' }, 1_000);

    await faults.healNode('n1');
    await faults.inject({ kind: 'kill', node: 'n2' }, 0);

    expect(faults.list().map(({ spec }) => spec)).toEqual([
      { kind: 'pause', node: 'n3' },
      { kind: 'kill', node: 'n2' },
    ]);
    await clock.advance(1_000);
    expect(states()).toBe('running killed running');
  });

  it('changes no node if one target is invalid', async () => {
    const { faults, states } = await createFixture();
    await faults.inject({ kind: 'kill', node: 'n3' }, 0);

    await expect(faults.inject({ kind: 'kill', node: 'n1,n9' }, 0)).rejects.toThrow('n9');
    await expect(faults.inject({ kind: 'pause', node: 'n1,n3' }, 0)).rejects.toThrow(
      'n3 is killed',
    );

    expect(states()).toBe('running running killed');
  });

  it('keeps the fault only on the node that does not start', async () => {
    const { faults, runtime, states } = await createFixture();
    await faults.inject({ kind: 'kill', node: 'n1,n2' }, 0);
    runtime.nodes.get('n2')!.startError = new Error('no such program');

    await expect(faults.heal(1)).rejects.toThrow('no such program');

    expect(states()).toBe('running killed running');
    expect(faults.list()).toMatchObject([{ id: 1, spec: { node: 'n2' } }]);
  });
});

describe('link faults', () => {
  it('combines faults on one link and heals each separately', async () => {
    const { faults, rule } = await createFixture();
    const links = [{ from: 'n1', to: 'n2' }];
    const slow = { kind: 'slow', links, delayMs: 10, jitterMs: 1 } as const;
    await faults.inject({ ...slow, bytesPerSecond: 500 }, 0);
    await faults.inject({ ...slow, bytesPerSecond: 300 }, 0);
    await faults.inject({ kind: 'cut', links }, 0);

    const combinedRule = rule('n1>n2');
    await faults.heal(3);
    const slowRule = rule('n1>n2');
    await faults.heal(1);

    expect(combinedRule).toMatchObject({
      cut: true,
      delayMs: 20,
      jitterMs: 2,
      bytesPerSecond: 300,
    });
    expect(slowRule).toMatchObject({ cut: false, delayMs: 20 });
    expect(rule('n1>n2')).toMatchObject({ cut: false, delayMs: 10, bytesPerSecond: 300 });
    expect(faults.listLabels('n2')).toEqual(['slow:n1>n2']);
    expect(faults.listLabels('n3')).toEqual([]);
  });

  it('heals the links of one node without affecting the others', async () => {
    const { faults, rule } = await createFixture();
    await faults.inject({ kind: 'cut', links: linksBetween(['n1'], ['n2', 'n3']) }, 0);
    await faults.inject({ kind: 'kill', node: 'n2' }, 0);

    await faults.healNode('n2');

    expect([rule('n1>n2')?.cut, rule('n2>n1')?.cut]).toEqual([false, false]);
    expect([rule('n1>n3')?.cut, rule('n3>n1')?.cut]).toEqual([true, true]);
    expect(faults.listLabels('n2')).toEqual([]);
    expect(faults.listLabels('n1')).toEqual(['cut:n1>n3', 'cut:n3>n1']);
  });

  it('cuts all links between members while a `no-leader` fault is active', async () => {
    const { faults, clock, runtime } = await createFixture();
    const countCuts = (): number => [...runtime.rules.values()].filter(({ cut }) => cut).length;

    const record = await faults.inject({ kind: 'no-leader' }, 5_000);
    const whileActive = [countCuts(), faults.listLabels('n2')];
    await clock.advance(4_999);
    const cutsBeforeExpiry = countCuts();
    await clock.advance(1);

    expect(record).toMatchObject({
      spec: { kind: 'no-leader' },
      until: '2026-01-01T00:00:05.000Z',
    });
    expect([...whileActive, cutsBeforeExpiry, countCuts()]).toEqual([6, ['no-leader'], 6, 0]);
    expect(faults.list()).toEqual([]);
  });

  it('heals a whole `no-leader` fault when one node is healed, but keeps unrelated `cut` faults', async () => {
    const { faults, rule } = await createFixture();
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

  it('drops open connections on both `refuse` and `reset` faults, but keeps only the `refuse` fault active', async () => {
    const { faults, runtime, rule } = await createFixture();
    const links = [{ from: 'n1', to: 'n2' }];

    const resetRecord = await faults.inject({ kind: 'reset', links }, 0);
    const ruleAfterReset = rule('n1>n2');
    await faults.inject({ kind: 'refuse', links }, 0);

    expect(resetRecord.id).toBeUndefined();
    expect(ruleAfterReset).toBeUndefined();
    expect(rule('n1>n2')?.refuse).toBe(true);
    expect(runtime.resets).toEqual(['n1>n2', 'n1>n2']);
    expect(faults.list().length).toBe(1);
  });

  it('rolls back and reports a fault that has no effect', async () => {
    const { faults, runtime, rule } = await createFixture();
    runtime.ineffectiveLinks.add('n1>n2');

    await expect(
      faults.inject({ kind: 'cut', links: [{ from: 'n1', to: 'n2' }] }, 0),
    ).rejects.toThrow('the fault had no effect: traffic still passes on n1:n2');

    expect(faults.list()).toEqual([]);
    expect(rule('n1>n2')?.cut).toBe(false);
  });

  it('heals the links of a removed node, so that a later node does not inherit their rules', async () => {
    const { faults, rule } = await createFixture();
    await faults.inject({ kind: 'cut', links: linksBetween(['n1', 'n3'], ['n2']) }, 0);

    await faults.releaseLinks('n2');

    expect(faults.list()).toEqual([]);
    expect([rule('n1>n2')?.cut, rule('n2>n3')?.cut]).toEqual([false, false]);
  });

  it("keeps listing a node's link fault if healing the node fails", async () => {
    const { faults, runtime } = await createFixture();
    const spec = { kind: 'cut', links: linksBetween(['n1'], ['n2', 'n3']) } as const;
    await faults.inject(spec, 0);
    runtime.setLink = () => Promise.reject(new Error('cannot apply the link rules'));

    await expect(faults.healNode('n2')).rejects.toThrow('cannot apply the link rules');

    expect(faults.list()).toMatchObject([{ id: 1, spec }]);
  });
});
