// Builds cluster states as the registry would describe them, without a registry.
import type { SchedulingTask } from '../../src/engine/scheduler.js';
import { readRequirements } from '../../src/model/requirements.js';
import type { SchedulingState, Job, Machine } from '../../src/model/snapshot.js';
import { parseUnitText, unitFile } from '../../src/model/unit-text.js';

export type UnitSpec = {
  readonly xFleet?: readonly string[];
  readonly on?: string | undefined;
  readonly state?: Job['targetState'];
};

export function buildMachine(id: string, metadata: Readonly<Record<string, string>> = {}): Machine {
  const defaults = { publicIp: '10.0.0.1', isEngineDisabled: false, version: 'v1.0.0' };
  return { id, metadata: new Map(Object.entries(metadata)), ...defaults };
}

export function buildJob(
  name: string,
  { xFleet = [], on, state = 'launched' }: UnitSpec = {},
): Job {
  const file = unitFile(
    parseUnitText(`[Service]\nExecStart=/bin/true\n[X-Fleet]\n${xFleet.join('\n')}`),
  );
  return {
    name,
    file,
    requirements: readRequirements(name, file.options),
    targetState: state,
    target: on,
    launchedOn: undefined,
    startRequest: undefined,
  };
}

export function buildCluster(
  machines: Readonly<Record<string, Readonly<Record<string, string>>>>,
  units: Readonly<Record<string, UnitSpec>>,
): SchedulingState {
  return {
    machines: new Map(
      Object.entries(machines).map(([id, metadata]) => [id, buildMachine(id, metadata)]),
    ),
    jobs: new Map(Object.entries(units).map(([name, spec]) => [name, buildJob(name, spec)])),
    index: 1,
  };
}

/** Applies the engine's tasks to a cluster. Throws if a task violates a precondition that the store would check. */
export function applyTasks(
  cluster: SchedulingState,
  tasks: readonly SchedulingTask[],
): SchedulingState {
  const jobs = new Map(cluster.jobs);
  for (const { kind, unit, machineId } of tasks) {
    const job = jobs.get(unit);
    const expected = kind === 'place' ? undefined : machineId;
    if (job === undefined || job.target !== expected) {
      throw new Error(`cannot ${kind} ${unit}: it is on ${job?.target ?? 'no machine'}`);
    }
    jobs.set(unit, { ...job, target: kind === 'place' ? machineId : undefined });
  }
  return { ...cluster, jobs };
}

export function placementsByUnit({ jobs }: SchedulingState): Readonly<Record<string, string>> {
  return Object.fromEntries(
    [...jobs.values()].flatMap(({ name, target }) =>
      target === undefined ? [] : [[name, target]],
    ),
  );
}
