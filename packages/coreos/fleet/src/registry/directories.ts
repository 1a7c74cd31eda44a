// Converts the registry's etcd directories into machines, jobs and unit states. An invalid value is
// skipped and reported, and does not affect the others.
import type { EtcdNode } from '@corral/etcd-client';
import { readRequirements } from '../model/requirements.js';
import type { Job, Machine, Run, StartRequest, UnitState } from '../model/snapshot.js';
import { validateUnitName } from '../model/unit-name.js';
import type { UnitFile } from '../model/unit-text.js';
import { decodeJobHash, decodeMachine, decodeTargetState, decodeUnitState } from './encoding.js';

export type InvalidKeyHandler = (node: EtcdNode, reason: string) => void;

export function keyBasename(node: EtcdNode): string {
  return node.key.slice(node.key.lastIndexOf('/') + 1);
}

export function findChild(directory: EtcdNode, name: string): EtcdNode | undefined {
  return directory.nodes.find((node) => keyBasename(node) === name);
}

function sortedChildren(directory: EtcdNode | undefined): readonly EtcdNode[] {
  return [...(directory?.nodes ?? [])].sort((a, b) => (a.key < b.key ? -1 : 1));
}

/** Returns the machines that are currently present, by ID. */
export function readMachines(
  directory: EtcdNode | undefined,
  onInvalidKey: InvalidKeyHandler,
): ReadonlyMap<string, Machine> {
  const machines = new Map<string, Machine>();
  for (const entry of sortedChildren(directory)) {
    const node = findChild(entry, 'object');
    // Skip a machine without an `object` key, because it is down. Its directory can remain to hold metadata
    // that users have set.
    if (node === undefined) continue;
    const machine = decodeMachine(node.value ?? '');
    if (machine?.id !== keyBasename(entry)) {
      onInvalidKey(node, 'it is not a valid machine record');
      continue;
    }
    const metadata = new Map(machine.metadata);
    for (const override of findChild(entry, 'metadata')?.nodes ?? []) {
      const key = keyBasename(override);
      if (override.value === undefined || override.value === '') metadata.delete(key);
      else metadata.set(key, override.value);
    }
    machines.set(machine.id, { ...machine, metadata });
  }
  return machines;
}

/** A job whose unit file has not been looked up yet. */
type JobEntry = Omit<Job, 'file' | 'requirements'> & {
  readonly hash: string;
  readonly node: EtcdNode;
};

export function readJobEntries(
  directory: EtcdNode | undefined,
  onInvalidKey: InvalidKeyHandler,
): readonly JobEntry[] {
  return sortedChildren(directory).flatMap((entry) => {
    const name = keyBasename(entry);
    const node = findChild(entry, 'object');
    // Skip a unit without an `object` key. It was destroyed, but an agent's late write recreated its
    // directory.
    if (node === undefined) return [];
    const hash = decodeJobHash(node.value ?? '');
    const problem = validateUnitName(name);
    if (hash === undefined || problem !== undefined) {
      onInvalidKey(node, problem ?? 'it does not refer to a unit file');
      return [];
    }
    return {
      name,
      hash,
      node,
      targetState: decodeTargetState(findChild(entry, 'target-state')?.value),
      target: readMachineId(findChild(entry, 'target')),
      launchedOn: readMachineId(findChild(entry, 'job-state')),
      startRequest: readStartRequest(findChild(entry, 'generation')),
      run: readRun(entry),
    };
  });
}

function readMachineId(node: EtcdNode | undefined): string | undefined {
  return node?.value === '' ? undefined : node?.value;
}

function readRun(entry: EtcdNode): Run {
  const id = String(findChild(entry, 'target-state')?.modifiedIndex ?? 0);
  return { id, isCompleted: findChild(entry, 'completed')?.value === id };
}

function readStartRequest(node: EtcdNode | undefined): StartRequest | undefined {
  if (node === undefined) return undefined;
  const command = node.value === 'restart' ? 'restart' : 'start';
  return { generation: node.modifiedIndex, command };
}

/**
 * Joins each job entry with its unit file, and skips those whose file is missing. Requirements are
 * reused from `cache.jobs` if the file is unchanged.
 */
export function attachUnitFiles(
  entries: readonly JobEntry[],
  cache: {
    readonly files: ReadonlyMap<string, UnitFile>;
    readonly jobs: ReadonlyMap<string, Job>;
  },
  onInvalidKey: InvalidKeyHandler,
): ReadonlyMap<string, Job> {
  const jobs = new Map<string, Job>();
  for (const { hash, node, ...entry } of entries) {
    const file = cache.files.get(hash);
    if (file === undefined) {
      onInvalidKey(node, `its unit file ${hash} is missing or invalid`);
      continue;
    }
    const previousJob = cache.jobs.get(entry.name);
    const requirements =
      previousJob?.file === file
        ? previousJob.requirements
        : readRequirements(entry.name, file.options);
    jobs.set(entry.name, { ...entry, file, requirements });
  }
  return jobs;
}

/** Returns the states by unit name, then by machine ID. */
export function readStates(
  directory: EtcdNode | undefined,
  onInvalidKey: InvalidKeyHandler,
): ReadonlyMap<string, ReadonlyMap<string, UnitState>> {
  const states = new Map<string, ReadonlyMap<string, UnitState>>();
  for (const unit of sortedChildren(directory)) {
    const byMachine = new Map<string, UnitState>();
    for (const node of sortedChildren(unit)) {
      const location = { unit: keyBasename(unit), machineId: keyBasename(node) };
      const state = decodeUnitState(node.value ?? '', location);
      if (state === undefined) onInvalidKey(node, 'it is not a valid unit state');
      else byMachine.set(location.machineId, state);
    }
    if (byMachine.size > 0) states.set(keyBasename(unit), byMachine);
  }
  return states;
}
