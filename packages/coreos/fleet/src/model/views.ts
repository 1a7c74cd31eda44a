// Units and machines as they are presented to users, whether through the API or directly from the
// registry.
import { readRequirements } from './requirements.js';
import { currentState } from './snapshot.js';
import type { Job, Machine, Snapshot, TargetState, UnitState } from './snapshot.js';
import type { UnitFile } from './unit-text.js';

export type UnitView = {
  readonly name: string;
  readonly file: UnitFile;
  readonly targetState: TargetState;
  readonly currentState: TargetState;
  readonly machineId: string | undefined;
};

export type MachineView = Pick<Machine, 'id' | 'publicIp' | 'metadata'>;

export function unitView(snapshot: Snapshot, job: Job): UnitView {
  const { name, file, targetState, target } = job;
  return { name, file, targetState, currentState: currentState(snapshot, job), machineId: target };
}

export function unitViews(snapshot: Snapshot): readonly UnitView[] {
  return [...snapshot.jobs.values()].map((job) => unitView(snapshot, job));
}

/** Returns all unit states, sorted by unit and then by machine. */
export function allStates({ states }: Snapshot): readonly UnitState[] {
  return [...states.values()].flatMap((byMachine) => [...byMachine.values()]);
}

export function isGlobal({ name, file }: Pick<UnitView, 'name' | 'file'>): boolean {
  return readRequirements(name, file.options).isGlobal;
}
