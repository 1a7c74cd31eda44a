// Tests that the list of faults matches their effect, after faults that overlap, expire, are replaced
// or are healed in part.
import { linksBetween } from '@corral/check';
import type { Fault } from '@corral/check';
import { getAffectedNodes } from '@corral/check/faults';
import { hasErrorCode, seededPrng } from '@corral/kit';
import type { Prng } from '@corral/kit';
import { describe, expect, it } from 'vitest';
import type { InspectOptions } from '../../../src/model/runtime/runtime.js';
import { createFaultFixture, unitNames } from '../../support/fault-fixture.js';
import type { FaultFixture } from '../../support/fault-fixture.js';

const names = ['n1', 'n2', 'n3', 'w1'];
const pauseA = { kind: 'pause', node: 'w1', unit: 'a.service' } as const;

describe('the pause of a unit', () => {
  it('outlasts the kill of another unit, and can still be healed', async () => {
    const { controller, node, listSpecs } = await createFaultFixture();
    await controller.inject(pauseA, 0);

    await controller.inject({ kind: 'kill', node: 'w1', unit: 'b.service' }, 0);
    expect(listSpecs()).toEqual([pauseA]);

    await controller.heal({});
    expect([...node('w1').unitFaults.paused]).toEqual([]);
  });

  it('ends where the unit is killed, and lasts on the other nodes', async () => {
    const { controller, events, listSpecs } = await createFaultFixture();
    await controller.inject({ ...pauseA, node: 'n1,w1' }, 0);
    const kill = { ...pauseA, kind: 'kill', node: 'n1' } as const;

    const result = await controller.inject(kill, 0);

    expect(result).toEqual({
      spec: kill,
      reach: { reached: ['the processes of a.service on n1'], missed: [] },
    });
    expect(listSpecs()).toEqual([pauseA]);
    expect(events.slice(1)).toEqual([
      { kind: 'fault', fault: null, spec: kill },
      { kind: 'healed', fault: 1, spec: { ...pauseA, node: 'n1' }, isPartial: true },
    ]);
  });

  it('is dropped within a second after the unit has restarted, and its remains resume', async () => {
    const { controller, clock, node, listSpecs } = await createFaultFixture();
    const pauseB = { ...pauseA, unit: 'b.service' };
    await controller.inject(pauseA, 0);
    await controller.inject(pauseB, 0);
    await clock.advance(3_000);
    expect(listSpecs()).toEqual([pauseA, pauseB]);

    node('w1').unitFaults.ended.add('a.service');
    await clock.advance(1_000);

    expect(listSpecs()).toEqual([pauseB]);
    expect([...node('w1').unitFaults.paused]).toEqual(['b.service']);
  });

  it('is still watched after a check has failed, with one timer that ends with the daemon', async () => {
    const { controller, faults, clock, log, node } = await createFaultFixture();
    await faults.inject(pauseA, 0);
    await faults.inject(pauseA, 0);
    node('w1').unitFaults.hasEnded = () => Promise.reject(new Error('no response'));

    await clock.advance(2_000);
    expect(log.lines).toMatchObject([
      { fields: { error: 'no response' } },
      { fields: { node: 'w1' } },
    ]);

    controller.faults.close();
    expect(clock.pendingTimers).toBe(0);
    await faults.inject({ ...pauseA, node: 'n1' }, 0);
    expect(clock.pendingTimers).toBe(0);
  });

  it('can be healed while its check hangs, as on a paused node', async () => {
    const { faults, clock, node } = await createFaultFixture();
    await faults.inject(pauseA, 0);
    node('w1').unitFaults.hasEnded = () => clock.sleep(60_000).then(() => false);
    await clock.advance(1_000);

    await faults.heal(1);

    expect([...node('w1').unitFaults.paused]).toEqual([]);
  });

  it('is rejected on a node that has only just gone down', async () => {
    const { faults, node } = await createFaultFixture();
    const cached = await node('w1').inspect();
    node('w1').inspect = (options?: InspectOptions) =>
      Promise.resolve(options?.fresh === true ? { ...cached, state: 'killed' } : cached);

    await expect(faults.inject(pauseA, 0)).rejects.toThrow('the node is killed');
  });

  it('is no longer watched once it is healed', async () => {
    const { faults, clock } = await createFaultFixture();
    await faults.inject(pauseA, 0);

    await faults.heal(1);
    await clock.advance(1_000);

    expect(clock.pendingTimers).toBe(0);
  });

  it('is not undone by the slow end of an earlier pause', async () => {
    const { faults, clock, node } = await createFaultFixture();
    const { unitFaults } = node('w1');
    const resume = unitFaults.resume.bind(unitFaults);
    unitFaults.resume = (unit) => clock.sleep(10).then(() => resume(unit));
    await faults.inject(pauseA, 0);

    await Promise.all([faults.heal(1), faults.inject(pauseA, 0), clock.advance(10)]);

    expect([...unitFaults.paused]).toEqual(['a.service']);
  });

  it.for([
    { node: 'n1', message: 'cannot pause a.service on n1: the node is paused' },
    { node: 'n2', message: 'cannot pause a.service on n2: the node has no units' },
    { node: 'n3', message: 'running units: none' },
    { node: 'w1', unit: 'c.service', message: 'running units: a.service, b.service' },
  ])('is rejected with "$message"', async ({ message, ...target }) => {
    const { faults, node } = await createFaultFixture();
    await node('n1').pause();
    Object.assign(node('n2'), { unitFaults: undefined });
    node('n3').unitFaults.listTargets = () => Promise.resolve([]);

    await expect(faults.inject({ ...pauseA, ...target }, 0)).rejects.toThrow(message);
  });

  it('replaces an earlier pause that has ended unnoticed', async () => {
    const { controller, faults, clock, node } = await createFaultFixture();
    await controller.inject(pauseA, 0);
    node('w1').unitFaults.ended.add('a.service');

    await controller.inject(pauseA, 0);
    await clock.advance(1_000);

    expect(faults.list()).toMatchObject([{ id: 2 }]);
  });
});

it('keeps the discovery service down until the last of its faults is healed', async () => {
  const { controller, runtime } = await createFaultFixture();
  await controller.inject({ kind: 'discovery' }, 0);
  await controller.inject({ kind: 'discovery' }, 0);

  await controller.heal({ id: 1 });
  expect(runtime.discovery.url).toBeUndefined();

  await controller.heal({ id: 2 });
  expect(runtime.discovery.url).toBeDefined();
});

it.for([1, 2, 3, 4, 5, 6])('lists exactly the faults in effect, with seed %i', async (seed) => {
  const fixture = await createFaultFixture();
  const prng = seededPrng(seed);
  const steps: string[] = [];

  for (let i = 0; i < 150; i += 1) {
    steps.push(await takeRandomStep(fixture, prng));
    expect(observeEffects(fixture), steps.join('\n')).toEqual(predictEffects(fixture.listSpecs()));
  }
  await fixture.controller.heal({});

  expect(observeEffects(fixture)).toEqual([]);
});

/** Returns a description of the step. */
async function takeRandomStep(
  { controller, faults, clock }: FaultFixture,
  prng: Prng,
): Promise<string> {
  const node = pick(prng, names);
  const ids = faults.list().map(({ id }) => id);
  switch (prng.below(9)) {
    case 0:
      await controller.heal({ node });
      return `heal ${node}`;
    case 1: {
      const id = pick(prng, [0, ...ids]);
      await controller.heal({ id });
      expect(faults.list().map((fault) => fault.id)).toEqual(ids.filter((other) => other !== id));
      return `heal ${id}`;
    }
    case 2: {
      const action = pick(prng, ['start', 'restart', 'reboot'] as const);
      await controller.lifecycle.act(node, action);
      // The daemon notices only at its next poll that a paused unit has restarted.
      await clock.advance(1_000);
      return `${action} ${node}, and wait 1 s`;
    }
    case 3: {
      const isLasting = (until: string | null): boolean =>
        until === null || Date.parse(until) > clock.wallTime() + 1_000;
      const lasting = faults.list().filter(({ until }) => isLasting(until));
      await clock.advance(1_000);
      expect(faults.list()).toEqual(lasting);
      return 'wait 1 s';
    }
    default: {
      const [spec, forMs] = [createRandomFault(prng), pick(prng, [0, 0, 1_000, 2_500])];
      // A fault on a node that is down, or a unit's kill with a duration, is rejected.
      await controller.inject(spec, forMs).catch((error: unknown) => {
        if (!hasErrorCode(error, 'E_FAILED') && !hasErrorCode(error, 'E_CONFIG')) throw error;
      });
      return `${JSON.stringify(spec)} for ${forMs} ms`;
    }
  }
}

function createRandomFault(prng: Prng): Fault {
  const first = pick(prng, names);
  const second = pick(
    prng,
    names.filter((name) => name !== first),
  );
  const node = pick(prng, [first, `${first},${second}`]);
  const peers = pick(prng, [[second], [second, 'client']]);
  const links = linksBetween([first], peers, { oneWay: prng.below(2) === 0 });
  const unit = pick(prng, unitNames);
  return pick<Fault>(prng, [
    { kind: pick(prng, ['kill', 'pause', 'stop', 'power-loss'] as const), node },
    { kind: 'pause', node, unit },
    { kind: pick(prng, ['kill', 'pause'] as const), node, unit },
    { kind: 'clock', node, offsetMs: 1 },
    { kind: pick(prng, ['cut', 'refuse'] as const), links },
    { kind: 'slow', links, delayMs: 1, jitterMs: 0 },
    { kind: pick(prng, ['discovery', 'no-leader'] as const) },
  ]);
}

/** Each millisecond of a delay or of a clock's offset is one entry, because those faults add up. */
function observeEffects({ runtime, node }: FaultFixture): readonly string[] {
  const repeat = (count: number, effect: string) => Array.from({ length: count }, () => effect);
  return [
    ...(runtime.discovery.url === undefined ? ['discovery'] : []),
    ...names.flatMap((name) => {
      const { state, unitFaults, machine } = node(name);
      return [
        ...(state === 'running' ? [] : [`${state} ${name}`]),
        ...[...unitFaults.paused].map((unit) => `paused ${name} ${unit}`),
        ...repeat(machine.rule.clockOffsetMs, `clock ${name}`),
      ];
    }),
    ...[...runtime.rules].flatMap(([link, { cut, refuse, delayMs }]) => [
      ...(cut ? [`cut ${link}`] : []),
      ...(refuse ? [`refuse ${link}`] : []),
      ...repeat(delayMs, `slow ${link}`),
    ]),
  ].sort();
}

function predictEffects(specs: readonly Fault[]): readonly string[] {
  const states = {
    kill: 'killed',
    'power-loss': 'killed',
    corrupt: 'killed',
    'ip-change': 'killed',
    pause: 'paused',
    stop: 'stopped',
  };
  const effects = specs.flatMap((spec): readonly string[] => {
    if (spec.kind === 'discovery') return ['discovery'];
    if (spec.kind === 'no-leader')
      return ['n1>n2', 'n1>n3', 'n2>n1', 'n2>n3', 'n3>n1', 'n3>n2'].map((link) => `cut ${link}`);
    if ('links' in spec) return spec.links.map(({ from, to }) => `${spec.kind} ${from}>${to}`);
    const effect = spec.kind === 'clock' || spec.kind === 'disk' ? spec.kind : states[spec.kind];
    return getAffectedNodes(spec).map((name) => `${effect} ${name} ${spec.unit ?? ''}`.trim());
  });
  const addsUp = (effect: string): boolean => /^(slow|clock)/.test(effect);
  return effects.filter((effect, i) => addsUp(effect) || effects.indexOf(effect) === i).sort();
}

function pick<Item>(prng: Prng, items: readonly Item[]): Item {
  return items[prng.below(items.length)]!;
}
