// Tests how the start of an outage is found from an election and the faults before it.
import type { Fault } from '@corral/check/faults';
import { describe, expect, it } from 'vitest';
import { findOutageStart } from '../../../src/daemon/monitor/outages.js';
import type { ClusterEvent, ElectionStep } from '../../../src/model/events/events.js';

const timestamp = (ms: number): number => Date.parse('2026-01-01T00:00:00Z') + ms;

describe('the start of an outage', () => {
  const members = ['n1', 'n2', 'n3'];
  const steps = [{ at: timestamp(1_020), node: 'n2', did: 'lost-leader' } as const];
  const election = { before: 'n1', steps, at: timestamp(1_040) };
  const faultEvent = (spec: Extract<ClusterEvent, { kind: 'fault' }>['spec']): ClusterEvent => ({
    kind: 'fault',
    fault: 1,
    spec,
    id: 1,
    at: timestamp(1_000),
  });
  const cutLeaderFrom = (...to: readonly string[]): ClusterEvent =>
    faultEvent({ kind: 'cut', links: to.map((name) => ({ from: name, to: 'n1' })) });

  it.each([
    ['the fault, if the fault kills the leader', faultEvent({ kind: 'kill', node: 'n1' }), 1_000],
    [
      'the `lost-leader` step, if the fault kills a follower',
      faultEvent({ kind: 'kill', node: 'n3' }),
      1_020,
    ],
    ['the fault, if the fault isolates the leader', cutLeaderFrom('n2', 'n3'), 1_000],
    [
      'the `lost-leader` step, if the leader keeps a majority despite the fault',
      cutLeaderFrom('n2'),
      1_020,
    ],
  ])('is the time of %s', (_label, fault, startMs) => {
    expect(findOutageStart(election, [fault], members)).toBe(timestamp(startMs));
  });

  it('is not the time of a graceful stop, during which the leader keeps serving', () => {
    const stopEvent = { ...faultEvent({ kind: 'stop', node: 'n1' }), tookMs: 500 };

    expect(findOutageStart(election, [stopEvent], members)).toBe(timestamp(1_020));
  });

  it('is not the time of a fault that was already healed', () => {
    const spec = { kind: 'pause', node: 'n1' } as const;
    const paused = { ...faultEvent(spec), at: timestamp(100) };
    const healed = { kind: 'healed', fault: 1, spec, id: 2, at: timestamp(500) } as const;

    expect(findOutageStart(election, [paused, healed], members)).toBe(timestamp(1_020));
  });

  it('does not count the links of a fault that were healed before its other links', () => {
    const isolated = { ...cutLeaderFrom('n2'), at: timestamp(100) };
    const spec = { kind: 'cut', links: [{ from: 'n2', to: 'n1' }] } as const;
    const healed = { kind: 'healed', fault: 1, spec, isPartial: true, id: 2 } as const;
    const cut = { ...cutLeaderFrom('n3'), fault: 2, at: timestamp(300) };
    const events = [isolated, { ...healed, at: timestamp(200) }, cut];

    expect(findOutageStart(election, events, members)).toBe(timestamp(1_020));
  });

  it('still counts the links of a fault that a partial healing has left cut', () => {
    const first = { ...cutLeaderFrom('n2', 'n3'), at: timestamp(100) };
    const spec = { kind: 'cut', links: [{ from: 'n2', to: 'n1' }] } as const;
    const healed = { kind: 'healed', fault: 1, spec, isPartial: true, id: 2 } as const;
    const second = { ...cutLeaderFrom('n2'), fault: 2, at: timestamp(300) };
    const events = [first, { ...healed, at: timestamp(200) }, second];

    expect(findOutageStart(election, events, members)).toBe(timestamp(300));
  });

  it('is the time of the first fault if a second fault is still in the process of replacing it', () => {
    const spec = { kind: 'pause', node: 'n1' } as const;
    const slowTiming = { at: timestamp(1_010), tookMs: 400 };
    const healed = { kind: 'healed', fault: 1, spec, id: 2, ...slowTiming } as const;
    const killEvent = {
      ...faultEvent({ kind: 'kill', node: 'n1' }),
      fault: 2,
      id: 3,
      ...slowTiming,
    };

    expect(findOutageStart(election, [faultEvent(spec), healed, killEvent], members)).toBe(
      timestamp(1_000),
    );
  });

  it('is the moment at which the leader loses its majority', () => {
    const losses = [500, 1_020, 1_030].map((ms) => ({ ...steps[0]!, at: timestamp(ms) }));

    expect(findOutageStart({ ...election, steps: losses }, [], members)).toBe(timestamp(1_020));
  });
});

describe('the start of an outage that ends after a healing', () => {
  const members = ['n1', 'n2', 'n3'];
  const loss = (node: string, ms: number) =>
    ({ at: timestamp(ms), node, did: 'lost-leader' }) as const;
  const stood = (ms: number) => ({ at: timestamp(ms), node: 'n2', did: 'stood' }) as const;
  const cut = (from: string, to: string): Fault => ({ kind: 'cut', links: [{ from, to }] });
  const down = (kind: 'kill' | 'pause', node: string): Fault => ({ kind, node });

  /** Injects a fault each second from 1 s on, and heals them all at 10 s. */
  function findStartMs(specs: readonly Fault[], steps: readonly ElectionStep[], lastWinMs = 0) {
    const events = specs.flatMap((spec, i): ClusterEvent[] => [
      { kind: 'fault', fault: i, spec, id: i, at: timestamp(1_000 * (i + 1)) },
      { kind: 'healed', fault: i, spec, id: 10 + i, at: timestamp(10_000) },
    ]);
    const lastWin = { kind: 'election', at: timestamp(lastWinMs) } as ClusterEvent;
    const election = { before: 'n1', steps, at: steps.at(-1)!.at + 10 };
    return findOutageStart(election, [lastWin, ...events], members)! - timestamp(0);
  }

  it('is the cut that took the last follower, although the followers notice only later', () => {
    const cuts = [cut('n1', 'n2'), cut('n3', 'n1'), cut('n2', 'n3')];
    const steps = [loss('n1', 3_500), loss('n2', 11_500), loss('n3', 11_505)];

    expect(findStartMs(cuts, steps)).toBe(2_000);
  });

  it('is the moment at which the leader stepped down, if no fault explains that', () => {
    expect(findStartMs([], [loss('n1', 3_500), loss('n2', 11_500)])).toBe(3_500);
  });

  it('is the kill of the leader, even if all members have restarted since', () => {
    const kills = members.map((name) => down('kill', name));

    expect(findStartMs(kills, [stood(12_000)])).toBe(1_000);
  });

  it('is the pause of the leader, if that is lost as soon as it resumes', () => {
    const pauses = members.map((name) => down('pause', name));

    expect(findStartMs(pauses, [loss('n1', 10_020), stood(11_000)])).toBe(1_000);
  });

  it('counts a member that was already down when the leader was elected', () => {
    const kills = [down('kill', 'n2'), down('kill', 'n3')];

    expect(findStartMs(kills, [loss('n1', 3_500), stood(11_000)], 1_500)).toBe(2_000);
  });

  it('is not an earlier kill of the same leader, or cuts that it survived', () => {
    const steps = [stood(20_000)];

    expect(findStartMs([down('kill', 'n1'), cut('n1', 'n2')], steps, 1_500)).toBe(20_000);
    expect(findStartMs([cut('n1', 'n2'), cut('n1', 'n3')], steps)).toBe(20_000);
  });
});
