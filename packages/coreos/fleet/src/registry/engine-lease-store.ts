// The registry keys through which the engines elect their leader.
import type { EtcdClient } from '@corral/etcd-client';
import type { Lease } from '../model/snapshot.js';
import { encodeLease, decodeLease, decodeViewDigest } from './encoding.js';
import { RegistryKeys } from './keys.js';

const leaseParts = ['lease', 'engine-leader'];
const versionParts = ['engine', 'version'];

export class EngineLeaseStore {
  readonly #keys: RegistryKeys;

  constructor(options: { readonly etcd: Pick<EtcdClient, 'keys'>; readonly prefix: string }) {
    this.#keys = new RegistryKeys(options.etcd, options.prefix);
  }

  async read(): Promise<Lease | undefined> {
    const { node } = await this.#keys.read(leaseParts);
    if (node === undefined) return undefined;
    const ttlMs = (node.ttl ?? 0) * 1_000;
    return { ...decodeLease(node.value ?? ''), ttlMs, index: node.modifiedIndex };
  }

  /** Reads the digest of the leader's view, which is empty if there is none. */
  async readDigest(): Promise<{ readonly digest: string; readonly storeIndex: number }> {
    const { node, index } = await this.#keys.read(leaseParts);
    return { digest: decodeViewDigest(node?.value ?? ''), storeIndex: index };
  }

  /**
   * Acquires or renews the lease with a compare-and-swap on `previousIndex`. Without that index,
   * the lease must be free. Returns the new index, or undefined if another engine got there first.
   */
  async acquire(
    lease: Pick<Lease, 'machineId' | 'version' | 'ttlMs'>,
    previousIndex: number | undefined,
    viewDigest?: string,
  ): Promise<number | undefined> {
    const condition =
      previousIndex === undefined ? { prevExist: false } : { prevIndex: previousIndex };
    const options = { ...condition, ttlMs: lease.ttlMs };
    return (await this.#keys.write(leaseParts, encodeLease(lease, viewDigest), options))
      ?.modifiedIndex;
  }

  async release(index: number): Promise<void> {
    await this.#keys.remove(leaseParts, { prevIndex: index });
  }

  /**
   * Raises the required engine version to `localVersion` if it is lower. Returns the version that
   * is now in effect.
   */
  async raiseEngineVersion(localVersion: number): Promise<number> {
    const { node } = await this.#keys.read(versionParts);
    const text = node?.value;
    const stored = Number(text ?? 0);
    // A stored value that is not a number counts as an older version.
    if (Number.isInteger(stored) && stored >= localVersion) return stored;
    const condition = text === undefined ? { prevExist: false } : { prevValue: text };
    const written = await this.#keys.write(versionParts, String(localVersion), condition);
    return written === undefined ? this.raiseEngineVersion(localVersion) : localVersion;
  }
}
