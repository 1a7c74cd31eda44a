// A service on three workers that records what a schedule does to it.
import { systemClock } from '@corral/kit';
import type { Fault } from '../../src/faults.js';
import type { FaultableService } from '../../src/service/run-faults.js';
import type { Round, ScheduledFault, ServiceLayout } from '../../src/service/schedule.js';
import { describeFault } from '../../src/timeline.js';

const workers = ['w1', 'w2', 'w3'];

export const layout: ServiceLayout = {
  unit: 'db.service',
  targets: workers,
  diskTargets: workers,
  others: ['n1'],
  central: ['n1'],
};

/** Each text is a kind and its nodes, such as "kill w1,w2". The faults start one second apart. */
export function toRound(...texts: readonly string[]): Round {
  const faults = texts.map((text, i) => {
    const [kind, nodes = ''] = text.split(' ');
    return { kind, nodes: nodes.split(','), atMs: i * 1_000 } as ScheduledFault;
  });
  return { restMs: 1_000, holdMs: 5_000, faults };
}

export function createFakeService(
  overrides: Partial<FaultableService> = {},
): FaultableService & { readonly events: string[] } {
  const events: string[] = [];
  const record = (text: string): number => events.push(`${systemClock.now()} ${text}`);
  return {
    layout,
    events,
    inject: (spec) =>
      Promise.resolve({
        id: record(describeFault(spec as Fault)),
        spec: spec as Fault,
        since: '',
        until: null,
      }),
    heal: (faults) => Promise.resolve(record(`heal ${faults.map(({ id }) => id).join()}`)),
    restoreUnit: (node) => Promise.resolve(void record(`restore ${node}`)),
    ...overrides,
  };
}
