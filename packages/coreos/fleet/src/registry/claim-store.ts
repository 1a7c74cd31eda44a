// Stores each machine's claim, which lists the movable units that may be running there. A claim has no
// TTL, so neither a late refresh nor a jump of etcd's clock can pass for a stop. Every change is
// conditional, so that a request that arrives after its timeout cannot undo a later one.
import type { EtcdClient } from '@corral/etcd-client';
import { keyBasename } from './directories.js';
import { RegistryKeys } from './keys.js';

export type Claim = {
  readonly machineId: string;
  readonly units: ReadonlySet<string>;
  /** The store's index at which the claim was written. */
  readonly index: number;
};

export class ClaimStore {
  readonly #keys: RegistryKeys;

  constructor(options: { readonly etcd: Pick<EtcdClient, 'keys'>; readonly prefix: string }) {
    this.#keys = new RegistryKeys(options.etcd, options.prefix);
  }

  /** Returns the claims that list at least one unit. */
  async list(): Promise<readonly Claim[]> {
    const { node } = await this.#keys.read(['claims']);
    return (node?.nodes ?? []).flatMap((entry) => {
      const { value = '', modifiedIndex: index } = entry;
      if (value === '') return [];
      return { machineId: keyBasename(entry), units: new Set(value.split(' ')), index };
    });
  }

  /** Replaces a claim, and returns its new index. Passing the current index saves two requests. */
  async write(machineId: string, units: readonly string[], prevIndex?: number): Promise<number> {
    const parts = ['claims', machineId];
    const writeAt = (index: number | undefined): ReturnType<RegistryKeys['write']> =>
      this.#keys.write(
        parts,
        units.join(' '),
        index === undefined ? { prevExist: false } : { prevIndex: index },
      );
    const written =
      (await writeAt(prevIndex)) ??
      (await writeAt((await this.#keys.read(parts)).node?.modifiedIndex));
    if (written === undefined) throw new Error(`another writer changed ${this.#keys.path(parts)}`);
    return written.modifiedIndex;
  }

  /** Gives a claim that lists units a new index, which postpones its expiry. */
  async touch(machineId: string): Promise<void> {
    const parts = ['claims', machineId];
    const { node } = await this.#keys.read(parts);
    if (node?.value !== undefined && node.value !== '')
      await this.#keys.write(parts, node.value, { prevIndex: node.modifiedIndex });
  }

  /** Returns false if the claim has changed since it was read. */
  revoke({ machineId, index }: Claim): Promise<boolean> {
    return this.#keys.remove(['claims', machineId], { prevIndex: index });
  }
}
