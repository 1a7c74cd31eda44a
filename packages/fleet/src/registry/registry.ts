// The registry as users see it: the whole cluster at one time, and what they may change. Engines and
// agents change the rest (placements.ts, presence.ts).
import type { EtcdClient } from '@corral/etcd-client';
import type { Logger } from '@corral/kit';
import { FleetError } from '../model/errors.js';
import type { Assignments, Job, Snapshot, StartRequest, TargetState } from '../model/snapshot.js';
import { isTemplate, unitNameProblem } from '../model/unit-name.js';
import { unitFile } from '../model/unit-text.js';
import type { UnitOption } from '../model/unit-text.js';
import { unitProblem } from '../model/validation.js';
import { readJobEntries, readMachines, readStates, withTexts } from './directories.js';
import type { OnBadKey } from './directories.js';
import { jobForm } from './forms.js';
import { RegistryKeys } from './keys.js';
import { LeaseKeys } from './lease-keys.js';
import { UnitTexts } from './texts.js';

/** fleet's own, where its clients look. */
export const defaultKeyPrefix = '/_coreos.com/fleet/';

export type RegistryOptions = {
  readonly etcd: Pick<EtcdClient, 'keys'>;
  readonly prefix?: string;
  readonly logger: Logger;
};

export type NewUnit = {
  readonly name: string;
  readonly options: readonly UnitOption[];
  readonly targetState: TargetState;
};

/** Every method rejects with an error of the client when the store gives no answer. */
export class Registry {
  readonly #keys: RegistryKeys;
  readonly #lease: LeaseKeys;
  readonly #texts: UnitTexts;
  readonly #logger: Logger;
  /** As they were last read. */
  #jobs: ReadonlyMap<string, Job> = new Map();
  /** Changes of bad keys that the log knows. */
  readonly #told = new Map<string, number>();

  constructor(options: RegistryOptions) {
    const { etcd, prefix = defaultKeyPrefix } = options;
    this.#keys = new RegistryKeys(etcd, prefix);
    this.#lease = new LeaseKeys({ etcd, prefix });
    this.#texts = new UnitTexts(this.#keys);
    this.#logger = options.logger;
  }

  /** Machines and units, which is all that placing needs. */
  async assignments(): Promise<Assignments> {
    const [jobs, machines] = await Promise.all([
      this.#keys.read(['job'], { recursive: true }),
      this.#keys.read(['machines'], { recursive: true }),
    ]);
    const entries = readJobEntries(jobs.node, this.#onBadKey);
    const files = await this.#texts.get(entries.map(({ hash }) => hash));
    this.#jobs = withTexts(entries, { files, jobs: this.#jobs }, this.#onBadKey);
    return {
      machines: readMachines(machines.node, this.#onBadKey),
      jobs: this.#jobs,
      index: Math.min(jobs.index, machines.index),
    };
  }

  async snapshot(): Promise<Snapshot> {
    const [assignments, states, lease] = await Promise.all([
      this.assignments(),
      this.#keys.read(['states'], { recursive: true }),
      this.#lease.read(),
    ]);
    const found = readStates(states.node, this.#onBadKey);
    return { ...assignments, states: found, lease };
  }

  /**
   * Stores a unit, or gives one another text. Rejects with FleetError E_UNIT_REFUSED, whose message is for
   * the user.
   */
  async createUnit({ name, options, targetState }: NewUnit): Promise<void> {
    refuse(
      unitNameProblem(name) ?? unitProblem(name, options) ?? templateProblem(name, targetState),
    );
    const file = unitFile(options);
    await this.#texts.store(file);
    await this.#keys.write(['job', name, 'object'], jobForm(name, file.hash));
    await this.#keys.write(['job', name, 'target-state'], targetState);
  }

  /** False when there is no such unit. Rejects with FleetError E_UNIT_REFUSED for a template. */
  async setTargetState(name: string, targetState: TargetState): Promise<boolean> {
    refuse(templateProblem(name, targetState));
    if (!(await this.#isThere(name))) return false;
    await this.#keys.write(['job', name, 'target-state'], targetState);
    return true;
  }

  /**
   * Launches a unit, and one that is launched already a second time: `start` starts it if it does not run,
   * `restart` in any case. The state that its machine reports then has the generation that this gives.
   * Undefined when there is no such unit. Rejects with FleetError E_UNIT_REFUSED for a template.
   */
  async startUnit(name: string, command: StartRequest['command']): Promise<number | undefined> {
    refuse(templateProblem(name, 'launched'));
    if (!(await this.#isThere(name))) return undefined;
    // First: an agent that saw the unit launched without it would start the unit twice.
    const request = await this.#keys.write(['job', name, 'generation'], command);
    await this.#keys.write(['job', name, 'target-state'], 'launched');
    return request?.modifiedIndex;
  }

  /** False when there is no such unit. Its text stays, since other units may have the same. */
  async destroyUnit(name: string): Promise<boolean> {
    return isOnePart(name) && (await this.#keys.remove(['job', name], { recursive: true }));
  }

  /** Changes what a machine says of itself, for as long as the registry lives; undefined removes a key. */
  async setMachineMetadata(
    machineId: string,
    key: string,
    value: string | undefined,
  ): Promise<void> {
    await this.#keys.write(['machines', machineId, 'metadata', key], value ?? '');
  }

  async #isThere(name: string): Promise<boolean> {
    return isOnePart(name) && (await this.#keys.read(['job', name, 'object'])).node !== undefined;
  }

  readonly #onBadKey: OnBadKey = ({ key, modifiedIndex }, why) => {
    if (this.#told.get(key) === modifiedIndex) return;
    this.#told.set(key, modifiedIndex);
    this.#logger.warn('ignored an invalid registry value', { key, why });
  };
}

/** Other names lead to keys that are no unit's. */
function isOnePart(name: string): boolean {
  return !/^\.{0,2}$|\//.test(name);
}

function templateProblem(name: string, targetState: TargetState): string | undefined {
  if (targetState === 'inactive' || !isTemplate(name)) return undefined;
  return `cannot activate template ${JSON.stringify(name)}`;
}

function refuse(problem: string | undefined): void {
  if (problem !== undefined) throw new FleetError('E_UNIT_REFUSED', problem);
}
