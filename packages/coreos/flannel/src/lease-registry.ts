// Reads and writes a network's keys in etcd. A failed precondition is a return value here, not an
// error.
import { isEtcdError } from '@corral/etcd-client';
import type { EtcdClient, KeyResponse } from '@corral/etcd-client';
import { leaseName, parseLease } from './lease.js';
import type { Lease } from './lease.js';
import type { Subnet } from './subnet.js';
import { defaultPrefix } from './default-prefix.js';

/** A lease's TTL is one day, as in flannel. */
export const leaseTtlSeconds = 24 * 60 * 60;

const keyNotFound = 100;
const compareFailed = 101;
const keyExists = 105;
const historyCleared = 401;

export class LeaseRegistry {
  readonly #etcd: Pick<EtcdClient, 'keys' | 'watch'>;
  readonly #prefix: string;

  constructor(options: {
    readonly etcd: Pick<EtcdClient, 'keys' | 'watch'>;
    /** Defaults to /coreos.com/network. */
    readonly prefix?: string;
  }) {
    this.#etcd = options.etcd;
    this.#prefix = (options.prefix ?? defaultPrefix).replace(/\/*$/, '');
  }

  get configKey(): string {
    return `${this.#prefix}/config`;
  }

  /** Resolves to undefined if no configuration has been written yet. */
  async readConfig(): Promise<string | undefined> {
    try {
      return (await this.#etcd.keys.get(this.configKey, { quorum: true })).node.value ?? '';
    } catch (error) {
      if (isEtcdError(error, keyNotFound)) return undefined;
      throw error;
    }
  }

  /** Rejects if etcd cannot be read. Reads without a quorum, so that repeated calls add no Raft traffic. */
  async probe(signal?: AbortSignal): Promise<void> {
    const read = this.#etcd.keys.get(this.configKey, { quorum: false, signal });
    await ignoreErrorCodes([keyNotFound], read);
  }

  /** Returns all leases and the store index of the read. A watch that starts at the next index misses nothing. */
  async read(): Promise<{ readonly leases: readonly Lease[]; readonly index: number }> {
    try {
      const options = { recursive: true, quorum: true };
      const { node, etcdIndex } = await this.#etcd.keys.get(this.#subnetsKey, options);
      const leases = node.nodes.map(parseLease).filter((lease) => lease !== undefined);
      return { leases, index: etcdIndex };
    } catch (error) {
      if (isEtcdError(error, keyNotFound)) return { leases: [], index: error.index };
      throw error;
    }
  }

  /** Resolves to false if the subnet already has a lease. */
  async create(subnet: Subnet, text: string): Promise<boolean> {
    const options = { prevExist: false, ttl: leaseTtlSeconds };
    const write = this.#etcd.keys.set(this.#leaseKey(subnet), text, options);
    return (await ignoreErrorCodes([keyExists], write)) !== undefined;
  }

  /**
   * Replaces the value of a lease and returns the result, or undefined if the lease changed after
   * it was read. A reservation (a lease without a TTL) stays permanent.
   */
  async replace(
    lease: Lease,
    text: string,
    ttlSeconds = leaseTtlSeconds,
  ): Promise<Lease | undefined> {
    const ttl = lease.ttlSeconds === undefined ? undefined : Math.max(1, ttlSeconds);
    const options = { prevIndex: lease.modifiedIndex, ttl };
    const write = this.#etcd.keys.set(this.#leaseKey(lease.subnet), text, options);
    const response = await ignoreErrorCodes([keyNotFound, compareFailed], write);
    return response === undefined ? undefined : parseLease(response.node);
  }

  /** Deletes a lease, unless it changed after it was read. */
  async remove({ subnet, modifiedIndex: prevIndex }: Lease): Promise<void> {
    const removal = this.#etcd.keys.delete(this.#leaseKey(subnet), { prevIndex });
    await ignoreErrorCodes([keyNotFound, compareFailed], removal);
  }

  /**
   * Waits for the first lease change at or after `fromIndex`, which may be in the past. Also
   * resolves if etcd no longer has the history for that index, or if `signal` aborts.
   */
  async nextChange(fromIndex: number, signal: AbortSignal): Promise<void> {
    const changes = this.#etcd.watch(this.#subnetsKey, {
      recursive: true,
      waitIndex: fromIndex,
      signal,
    });
    try {
      await changes.next();
    } catch (error) {
      if (!isEtcdError(error, historyCleared)) throw error;
    } finally {
      await changes.return();
    }
  }

  get #subnetsKey(): string {
    return `${this.#prefix}/subnets`;
  }

  #leaseKey(subnet: Subnet): string {
    return `${this.#subnetsKey}/${leaseName(subnet)}`;
  }
}

/** Resolves to undefined if `change` fails with one of the etcd error `codes`. */
async function ignoreErrorCodes(
  codes: readonly number[],
  change: Promise<KeyResponse>,
): Promise<KeyResponse | undefined> {
  try {
    return await change;
  } catch (error) {
    if (codes.some((code) => isEtcdError(error, code))) return undefined;
    throw error;
  }
}
