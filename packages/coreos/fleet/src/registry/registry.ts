// The registry operations available to users: reading a snapshot of the cluster, and changing units
// and machine metadata. Engines write through `Placements` instead, and agents through `AgentRegistry`.
import type { EtcdClient } from '@corral/etcd-client';
import type { Logger } from '@corral/kit';
import { FleetError } from '../model/errors.js';
import type { SchedulingState, Snapshot, StartRequest, TargetState } from '../model/snapshot.js';
import { isTemplate, validateUnitName } from '../model/unit-name.js';
import { unitFile } from '../model/unit-text.js';
import type { UnitOption } from '../model/unit-text.js';
import { validateUnit } from '../model/validation.js';
import { encodeJob } from './encoding.js';
import { RegistryKeys } from './keys.js';
import { EngineLeaseStore } from './engine-lease-store.js';
import { UnitFileStore } from './unit-file-store.js';
import { RegistryDecoder } from './registry-decoder.js';

/** fleet's default prefix, where its clients look. */
export const defaultKeyPrefix = '/_coreos.com/fleet/';

type RegistryOptions = {
  readonly etcd: Pick<EtcdClient, 'keys'>;
  readonly prefix?: string;
  readonly logger: Logger;
};

export type NewUnit = {
  readonly name: string;
  readonly options: readonly UnitOption[];
  readonly targetState: TargetState;
};

/** Every method rejects with an error from the etcd client if the store does not respond. */
export class Registry {
  readonly #keys: RegistryKeys;
  readonly #lease: EngineLeaseStore;
  readonly #unitFiles: UnitFileStore;
  readonly #decoder: RegistryDecoder;

  constructor(options: RegistryOptions) {
    const { etcd, prefix = defaultKeyPrefix } = options;
    this.#keys = new RegistryKeys(etcd, prefix);
    this.#lease = new EngineLeaseStore({ etcd, prefix });
    this.#unitFiles = new UnitFileStore(this.#keys);
    this.#decoder = new RegistryDecoder(this.#unitFiles, options.logger);
  }

  /** Reads the machines and units, which is all that scheduling needs. */
  async assignments(): Promise<SchedulingState> {
    const [jobs, machines] = await Promise.all([
      this.#keys.read(['job'], { recursive: true }),
      this.#keys.read(['machines'], { recursive: true }),
    ]);
    return this.#decoder.decodeAssignments(jobs, machines);
  }

  async snapshot(): Promise<Snapshot> {
    const [assignments, states, lease] = await Promise.all([
      this.assignments(),
      this.#keys.read(['states'], { recursive: true }),
      this.#lease.read(),
    ]);
    return { ...assignments, states: this.#decoder.decodeStates(states.node), lease };
  }

  /**
   * Stores a new unit, or replaces the text of an existing one. Rejects with FleetError
   * E_UNIT_REFUSED, whose message is meant for the user.
   */
  async createUnit({ name, options, targetState }: NewUnit): Promise<void> {
    throwIfProblem(
      validateUnitName(name) ??
        validateUnit(name, options) ??
        validateTemplateState(name, targetState),
    );
    const file = unitFile(options);
    await this.#unitFiles.store(file);
    await this.#keys.write(['job', name, 'object'], encodeJob(name, file.hash));
    await this.#keys.write(['job', name, 'target-state'], targetState);
  }

  /**
   * Returns false if the unit does not exist. Rejects with FleetError E_UNIT_REFUSED on an attempt
   * to activate a template.
   */
  async setTargetState(name: string, targetState: TargetState): Promise<boolean> {
    throwIfProblem(validateTemplateState(name, targetState));
    if (!(await this.#exists(name))) return false;
    await this.#keys.write(['job', name, 'target-state'], targetState);
    return true;
  }

  /**
   * Requests a start or restart of a unit, even if it is already launched. `start` has no effect on
   * a running unit.
   * Returns the request's generation, or undefined if the unit does not exist. The unit's state
   * reports that generation once the request is fulfilled. Rejects with FleetError E_UNIT_REFUSED
   * for a template.
   */
  async startUnit(name: string, command: StartRequest['command']): Promise<number | undefined> {
    throwIfProblem(validateTemplateState(name, 'launched'));
    if (!(await this.#exists(name))) return undefined;
    // Write the start request before the target state. Otherwise an agent could start the unit for
    // the new state, and then again for the request.
    const request = await this.#keys.write(['job', name, 'generation'], command);
    await this.#keys.write(['job', name, 'target-state'], 'launched');
    return request?.modifiedIndex;
  }

  /**
   * Deletes a unit, and returns false if it does not exist. Its text stays in the registry, because
   * other units may share it.
   */
  async destroyUnit(name: string): Promise<boolean> {
    return (
      isSingleKeySegment(name) && (await this.#keys.remove(['job', name], { recursive: true }))
    );
  }

  /**
   * Overrides one metadata key of a machine. The override is permanent, and survives restarts of
   * the machine. An undefined `value` hides the key.
   */
  async setMachineMetadata(
    machineId: string,
    key: string,
    value: string | undefined,
  ): Promise<void> {
    await this.#keys.write(['machines', machineId, 'metadata', key], value ?? '');
  }

  async #exists(name: string): Promise<boolean> {
    return (
      isSingleKeySegment(name) &&
      (await this.#keys.read(['job', name, 'object'])).node !== undefined
    );
  }
}

/**
 * Whether `name` is safe to use as one segment of a key. An empty name, ".", ".." or a slash would
 * address a different key.
 */
function isSingleKeySegment(name: string): boolean {
  return !/^\.{0,2}$|\//.test(name);
}

function validateTemplateState(name: string, targetState: TargetState): string | undefined {
  if (targetState === 'inactive' || !isTemplate(name)) return undefined;
  return `cannot activate template ${JSON.stringify(name)}`;
}

function throwIfProblem(problem: string | undefined): void {
  if (problem !== undefined) throw new FleetError('E_UNIT_REFUSED', problem);
}
