// A service on three workers that records what a schedule does to it.
import type { Operation } from '@corral/history-checker';
import { ClusterError, systemClock } from '@corral/kit';
import type { Round, ScheduledFault } from '../../src/engine/schedule.js';
import type { CheckedService, FaultableService } from '../../src/service/checked-service.js';
import type { ServiceLayout } from '../../src/service/project.js';
import { describeFault } from '../../src/timeline.js';
import type { RunningWorkload } from '../../src/workload/service-workload.js';

const workers = ['w1', 'w2', 'w3'];
const listNone = (): Promise<never[]> => Promise.resolve([]);

export const layout: ServiceLayout = {
  unit: 'db.service',
  nodesByUnit: { 'db.service': workers },
  targets: workers,
  clientNodes: workers,
  services: [{ name: 'db', unit: 'db.service', nodes: workers, group: '', mustRun: true }],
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

/** Returns a write that ends now. */
export function createWrite(
  node: string,
  key = '1',
  kind: 'ok' | 'not-taken' | 'unknown' = 'ok',
): Operation {
  const now = systemClock.now();
  return {
    client: 0,
    node,
    key,
    action: { kind: 'create', value: key },
    invokedAt: now,
    returnedAt: now,
    outcome: kind === 'ok' ? { kind, node: undefined, previous: undefined } : { kind },
  };
}

/** Returns a client that has always just had a write acknowledged by each node in `listWriters()`. */
export function createBusyClient(
  listWriters: () => readonly string[] = () => workers,
): Pick<RunningWorkload, 'history' | 'isHalted' | 'failures'> {
  return {
    isHalted: false,
    failures: [],
    history: {
      marks: [],
      get operations() {
        return listWriters().map((node) => createWrite(node));
      },
    },
  };
}

/** A service of units that always run, on a host that is never busy. */
export class IdleService implements Omit<CheckedService, 'inject' | 'heal' | 'workload'> {
  readonly layout: ServiceLayout;
  readonly userNodes: readonly string[];
  readonly userUnits: readonly string[] = [];
  readonly addresses = {};
  readonly nodeAddresses = {};
  readonly flushMs = 0;

  constructor(serviceLayout = layout) {
    this.layout = serviceLayout;
    this.userNodes = serviceLayout.targets;
  }

  readonly listJobs = listNone;
  readonly listDataNodes = () => Promise.resolve(this.layout.diskTargets);
  readonly listPowerSets = listNone;
  readonly listServerNodes = listNone;
  readonly requireRoom = () => Promise.resolve();
  readonly endRound = () => undefined;
  readonly skipRestartDelays = () => Promise.resolve(false);
  readonly findUnhealthy = listNone;
  readonly listNotes = () => [];
  readonly measureCpuShare = () => 1;
  readonly readExits = listNone;
  readonly findClues: CheckedService['findClues'] = listNone;
  readonly restoreUnit: CheckedService['restoreUnit'] = () => Promise.resolve(undefined);
  readonly findUnitFailure = () => Promise.resolve(undefined);
  readonly listMarks = () => [];
  readonly syncDisks = () => Promise.resolve();
}

export function createFakeService(
  overrides: Partial<FaultableService> = {},
): Omit<CheckedService, 'workload'> & { readonly events: string[] } {
  const events: string[] = [];
  const record = (text: string): number => events.push(`${systemClock.now()} ${text}`);
  const recorded: Pick<FaultableService, 'inject' | 'heal' | 'restoreUnit'> = {
    inject: (spec) =>
      Promise.resolve({
        id: record(describeFault(spec)),
        spec,
        since: '',
        until: null,
      }),
    heal: (faults) => Promise.resolve(record(`heal ${faults.map(({ id }) => id).join()}`)),
    restoreUnit: (node) => Promise.resolve(void record(`restore ${node}`)),
  };
  return Object.assign(new IdleService(overrides.layout), { events, ...recorded, ...overrides });
}

/** Rejects like the kill of a unit that is not running. */
export function findNoProcess(): Promise<never> {
  const details = { isUnitDown: true };
  return Promise.reject(new ClusterError('E_FAILED', 'found no process', { details }));
}
