// The leading engine's writes, which assign units to machines. They are conditional, so two engines
// that both believe they are the leader cannot undo each other's work.
import type { EtcdClient } from '@corral/etcd-client';
import { RegistryKeys } from './keys.js';
import { decodeMachine } from './encoding.js';
import { keyBasename } from './directories.js';

const separateReadsMax = 16;

export class Placements {
  readonly #keys: RegistryKeys;

  constructor(options: { readonly etcd: Pick<EtcdClient, 'keys'>; readonly prefix: string }) {
    this.#keys = new RegistryKeys(options.etcd, options.prefix);
  }

  /** Assigns a unit to a machine. Returns false if it is already assigned to one. */
  async place(unit: string, machineId: string): Promise<boolean> {
    const parts = ['job', unit, 'target'];
    return (await this.#keys.write(parts, machineId, { prevExist: false })) !== undefined;
  }

  async isPlacedOn(unit: string, machineId: string): Promise<boolean> {
    return (await this.#keys.read(['job', unit, 'target'])).node?.value === machineId;
  }

  async isRegistered(machineId: string): Promise<boolean> {
    const { node } = await this.#keys.read(['machines', machineId, 'object']);
    return decodeMachine(node?.value ?? '')?.id === machineId;
  }

  /**
   * Returns the IDs of the machines that publish a state of each unit, which they do while it is loaded. For
   * many units, one read of all states is quicker than a read for each.
   */
  async readReporters(units: readonly string[]): Promise<ReadonlyMap<string, readonly string[]>> {
    if (units.length <= separateReadsMax) {
      return new Map(
        await Promise.all(
          units.map(async (unit) => [unit, await this.#listReporters(unit)] as const),
        ),
      );
    }
    const { node } = await this.#keys.read(['states'], { recursive: true });
    return new Map(node?.nodes.map((unit) => [keyBasename(unit), unit.nodes.map(keyBasename)]));
  }

  /** Unassigns a unit from a machine. Returns false if it is not assigned to that machine. */
  remove(unit: string, machineId: string): Promise<boolean> {
    return this.#keys.remove(['job', unit, 'target'], { prevValue: machineId });
  }

  async #listReporters(unit: string): Promise<readonly string[]> {
    const { node } = await this.#keys.read(['states', unit]);
    return node?.nodes.map(keyBasename) ?? [];
  }
}
