// The registry keys that an agent writes: its machine's presence, its units' states, and which
// units it has launched. They all have a TTL, except for the record of a completed run.
import type { EtcdClient, EtcdNode } from '@corral/etcd-client';
import type { Machine, UnitState } from '../model/snapshot.js';
import { ClaimStore } from './claim-store.js';
import { encodeMachine, decodeMachine, encodeUnitState } from './encoding.js';
import { RegistryKeys } from './keys.js';
import type { KeyParts } from './keys.js';

export class AgentRegistry {
  readonly #keys: RegistryKeys;
  readonly #claims: ClaimStore;
  readonly #machineId: string;
  readonly #ttlMs: number;
  /** The values that this instance has written, by key. */
  readonly #written = new Map<string, string>();
  readonly #onWrite: ((storeIndex: number) => void) | undefined;
  #machineCreatedIndex: number | undefined;

  constructor(options: {
    readonly etcd: Pick<EtcdClient, 'keys'>;
    readonly prefix: string;
    readonly machineId: string;
    readonly ttlMs: number;
    /** Receives the store's index of each heartbeat and state report. */
    readonly onWrite?: (storeIndex: number) => void;
  }) {
    this.#onWrite = options.onWrite;
    this.#keys = new RegistryKeys(options.etcd, options.prefix);
    this.#claims = new ClaimStore(options);
    this.#machineId = options.machineId;
    this.#ttlMs = options.ttlMs;
  }

  /**
   * Registers the machine, replacing any entry left by its earlier agent. Returns false if another
   * machine is registered with the same ID, as happens with cloned disks.
   */
  async announce(machine: Machine): Promise<boolean> {
    const parts = this.#machineParts();
    const { node } = await this.#keys.read(parts);
    const existing = decodeMachine(node?.value ?? '');
    if (existing !== undefined && existing.publicIp !== machine.publicIp) return false;
    // If this agent wrote the key and it still exists, the heartbeat was only late. Renew the key instead
    // of rewriting it, so that watchers are not notified needlessly.
    if (node !== undefined && this.#written.has(parts.join('/'))) {
      await this.renew(machine);
      return true;
    }
    const condition = node === undefined ? { prevExist: false } : { prevIndex: node.modifiedIndex };
    const written = await this.#keys.write(parts, encodeMachine(machine), {
      ...condition,
      ttlMs: this.#ttlMs,
    });
    // Start over if the key has changed since the read. It may have expired, or an earlier write that timed
    // out may have been applied.
    if (written === undefined) return this.announce(machine);
    this.#written.set(parts.join('/'), encodeMachine(machine));
    await this.#touchClaimIfCreated(written);
    return true;
  }

  async renew(machine: Machine): Promise<void> {
    const node = await this.#writeOrRefresh(this.#machineParts(), encodeMachine(machine));
    await this.#touchClaimIfCreated(node);
  }

  async leave(): Promise<void> {
    await this.#keys.remove(this.#machineParts());
  }

  /**
   * Publishes a unit's state on this machine. Also writes the legacy `state/UNIT` key that fleet
   * read before 0.9, which all machines share.
   */
  async report(state: UnitState): Promise<void> {
    const encoded = encodeUnitState(state);
    await Promise.all([
      this.#writeOrRefresh(['state', state.unit], encoded),
      this.#writeOrRefresh(['states', state.unit, this.#machineId], encoded),
    ]);
  }

  /**
   * Removes this machine's state for the unit. States from other machines are kept, because they
   * may run the same global unit.
   */
  async forget(unit: string): Promise<void> {
    this.#written.delete(`state/${unit}`);
    this.#written.delete(`states/${unit}/${this.#machineId}`);
    await this.#keys.remove(['states', unit, this.#machineId]);
  }

  async setLaunched(unit: string): Promise<void> {
    await this.#writeOrRefresh(['job', unit, 'job-state'], this.#machineId);
  }

  async clearLaunched(unit: string): Promise<void> {
    this.#written.delete(`job/${unit}/job-state`);
    await this.#keys.remove(['job', unit, 'job-state'], { prevValue: this.#machineId });
  }

  /** Records that a run of the unit has completed. The key has no TTL, so that no other machine repeats the run. */
  async setCompleted(unit: string, run: string): Promise<void> {
    await this.#keys.write(['job', unit, 'completed'], run);
  }

  /**
   * If the clocks of etcd's members differ, a new machine key can expire before any engine has seen it. So a
   * heartbeat that creates the key succeeds only once it has also left a trace in the machine's claim.
   */
  async #touchClaimIfCreated(node: EtcdNode | undefined): Promise<void> {
    if (node?.createdIndex === this.#machineCreatedIndex) return;
    await this.#claims.touch(this.#machineId);
    this.#machineCreatedIndex = node?.createdIndex;
  }

  /** Writes a key with the agent's TTL. If the value is unchanged, only the TTL is refreshed. */
  async #writeOrRefresh(parts: KeyParts, value: string): Promise<EtcdNode | undefined> {
    const key = parts.join('/');
    const node =
      this.#written.get(key) === value
        ? await this.#keys.keepAlive(parts, value, this.#ttlMs)
        : await this.#keys.write(parts, value, { ttlMs: this.#ttlMs });
    if (node !== undefined) this.#onWrite?.(node.modifiedIndex);
    this.#written.set(key, value);
    return node;
  }

  #machineParts(): readonly string[] {
    return ['machines', this.#machineId, 'object'];
  }
}
