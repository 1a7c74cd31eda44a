// An agent's writes to the registry, which record its machine's presence, its units' states and the
// units that it has launched. All of these expire when the agent is gone, except the record of a
// completed run.
import type { EtcdClient } from '@corral/etcd-client';
import type { Machine, UnitState } from '../model/snapshot.js';
import { encodeMachine, decodeMachine, encodeUnitState } from './encoding.js';
import { RegistryKeys } from './keys.js';
import type { KeyParts } from './keys.js';

export class Presence {
  readonly #keys: RegistryKeys;
  readonly #machineId: string;
  readonly #ttlMs: number;
  /** The values that this instance has written, by key. */
  readonly #written = new Map<string, string>();

  constructor(options: {
    readonly etcd: Pick<EtcdClient, 'keys'>;
    readonly prefix: string;
    readonly machineId: string;
    readonly ttlMs: number;
  }) {
    this.#keys = new RegistryKeys(options.etcd, options.prefix);
    this.#machineId = options.machineId;
    this.#ttlMs = options.ttlMs;
  }

  /**
   * Registers the machine, replacing an entry left by an earlier agent of this machine. Returns
   * false while another machine has the same ID, as happens with cloned disks.
   */
  async announce(machine: Machine): Promise<boolean> {
    const parts = this.#machineParts();
    const { node } = await this.#keys.read(parts);
    const existing = decodeMachine(node?.value ?? '');
    if (existing !== undefined && existing.publicIp !== machine.publicIp) return false;
    const condition = node === undefined ? { prevExist: false } : { prevIndex: node.modifiedIndex };
    const written = await this.#keys.write(parts, encodeMachine(machine), {
      ...condition,
      ttlMs: this.#ttlMs,
    });
    return written !== undefined;
  }

  renew(machine: Machine): Promise<void> {
    return this.#writeOrRefresh(this.#machineParts(), encodeMachine(machine));
  }

  async leave(): Promise<void> {
    await this.#keys.remove(this.#machineParts());
  }

  /** Also writes the legacy `state` key for fleet before 0.9, where the last machine to write wins. */
  async report(state: UnitState): Promise<void> {
    const encoded = encodeUnitState(state);
    await this.#writeOrRefresh(['state', state.unit], encoded);
    await this.#writeOrRefresh(['states', state.unit, this.#machineId], encoded);
  }

  /** Removes only this machine's state, because other machines may run the same global unit. */
  async forget(unit: string): Promise<void> {
    this.#written.delete(`state/${unit}`);
    this.#written.delete(`states/${unit}/${this.#machineId}`);
    await this.#keys.remove(['states', unit, this.#machineId]);
  }

  setLaunched(unit: string): Promise<void> {
    return this.#writeOrRefresh(['job', unit, 'job-state'], this.#machineId);
  }

  async clearLaunched(unit: string): Promise<void> {
    this.#written.delete(`job/${unit}/job-state`);
    await this.#keys.remove(['job', unit, 'job-state'], { prevValue: this.#machineId });
  }

  /** This key does not expire, so that no other machine repeats this run of the unit. */
  async setCompleted(unit: string, run: string): Promise<void> {
    await this.#keys.write(['job', unit, 'completed'], run);
  }

  /** Refreshes only the TTL if the value is unchanged. */
  async #writeOrRefresh(parts: KeyParts, value: string): Promise<void> {
    const key = parts.join('/');
    if (this.#written.get(key) === value) await this.#keys.keepAlive(parts, value, this.#ttlMs);
    else await this.#keys.write(parts, value, { ttlMs: this.#ttlMs });
    this.#written.set(key, value);
  }

  #machineParts(): readonly string[] {
    return ['machines', this.#machineId, 'object'];
  }
}
