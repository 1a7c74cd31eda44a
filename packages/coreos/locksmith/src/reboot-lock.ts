// A cluster's reboot lock in etcd, compatible with concurrent use by the original locksmith
// clients. Every change is a compare-and-swap on the key's index.
import { ClientError, isEtcdError, isUnmetCondition } from '@corral/etcd-client';
import type { CallOptions, EtcdClient } from '@corral/etcd-client';
import { backoff, shellQuote } from '@corral/kit';
import type { Clock, Prng } from '@corral/kit';
import { LocksmithError } from './errors.js';
import { HolderMetadataStore } from './holder-metadata.js';
import type { LockHolderMetadata } from './holder-metadata.js';
import { lockDirForGroup } from './lock-keys.js';
import {
  isConsistent,
  hasHolder,
  parseSemaphore,
  formatSemaphore,
  initialSemaphore,
  withHolder,
  withMax,
  withoutHolder,
} from './semaphore.js';
import type { Semaphore } from './semaphore.js';

export type RebootLockOptions = {
  readonly etcd: Pick<EtcdClient, 'keys' | 'watch'>;
  /** Each group of machines has its own lock. Defaults to the lock for machines without a group. */
  readonly group?: string;
  readonly clock: Clock;
  readonly prng: Prng;
};

export type LockStatus = {
  /** The number of free slots. Negative if there are more holders than `max`. */
  readonly available: number;
  readonly max: number;
  /**
   * The machines that hold the lock. `note` is the holder's metadata. It is undefined if another
   * program, such as the original locksmith, acquired the lock.
   */
  readonly holders: readonly {
    readonly id: string;
    readonly note: LockHolderMetadata | undefined;
  }[];
  /** If the lock is inconsistent and cannot be changed, explains why and how to repair it. */
  readonly problem: string | undefined;
};

export type LockResult =
  /** `taken` means newly acquired. `held` means that the machine already held the lock. */
  { readonly kind: 'taken' | 'held' } | LockFullResult;

/** The result of a lock attempt when no slot was free. `etcdIndex` is the etcd index at that time. */
type LockFullResult = {
  readonly kind: 'full';
  readonly available: number;
  readonly etcdIndex: number;
};

type LockOptions = CallOptions & Pick<LockHolderMetadata, 'releasedBy'>;

type LockSnapshot = {
  readonly current: Semaphore;
  /** The key's modified index, or undefined if the lock does not exist yet. */
  readonly index: number | undefined;
  readonly etcdIndex: number;
  readonly text: string;
};

type UpdateResult = {
  readonly kind: 'written' | 'unchanged' | 'rejected';
  readonly before: Semaphore;
  readonly etcdIndex: number;
};

const attemptsMax = 20;

export class RebootLock {
  readonly #etcd: RebootLockOptions['etcd'];
  readonly #key: string;
  readonly #metadataStore: HolderMetadataStore;
  readonly #clock: Clock;
  readonly #prng: Prng;

  /** Throws LocksmithError (E_LOCK_GROUP) for an invalid group name. */
  constructor({ etcd, group = '', clock, prng }: RebootLockOptions) {
    const dir = lockDirForGroup(group);
    this.#etcd = etcd;
    this.#key = `${dir}/semaphore`;
    this.#metadataStore = new HolderMetadataStore(etcd, dir);
    this.#clock = clock;
    this.#prng = prng;
  }

  /**
   * Reads the lock without creating it. Rejects with LocksmithError (E_LOCK_VALUE) if the value is
   * not a semaphore.
   */
  async status(options: CallOptions = {}): Promise<LockStatus> {
    const { current, text } = await this.#read(options);
    const ids = current.holders ?? [];
    const metadataList = ids.length === 0 ? [] : await this.#metadataStore.read(ids, options);
    return {
      available: current.semaphore,
      max: current.max,
      holders: ids.map((id, i) => ({ id, note: metadataList[i] })),
      problem: isConsistent(current) ? undefined : this.#describeInconsistency(current, text),
    };
  }

  /** Rejects as `status` does. Reads without a quorum, so that repeated calls add no Raft traffic. */
  async probe(options: CallOptions = {}): Promise<void> {
    await this.#read({ ...options, quorum: false });
  }

  /**
   * Acquires a slot for machine `id`, and records the human-readable `reason`. If the machine
   * already holds a slot and `options.releasedBy` is set, the named program becomes responsible for
   * releasing it.
   *
   * Like all updates, this rejects with LocksmithError (E_LOCK_VALUE or E_LOCK_RACES) or with a
   * client error. The signal aborts reads and retry delays. It does not abort a write, because the
   * outcome would then be unknown.
   */
  async lock(id: string, reason: string, options: LockOptions = {}): Promise<LockResult> {
    const { releasedBy, ...callOptions } = options;
    const { kind, before, etcdIndex } = await this.#update((current) => {
      if (hasHolder(current, id)) return current;
      return current.semaphore <= 0 ? undefined : withHolder(current, id);
    }, callOptions);
    if (kind === 'rejected') return { kind: 'full', available: before.semaphore, etcdIndex };
    const isHeld = kind === 'unchanged';
    if (isHeld && releasedBy === undefined) return { kind: 'held' };
    const metadata = { since: this.#clock.wallTime(), reason };
    await this.#metadataStore.write(
      id,
      releasedBy === undefined ? metadata : { ...metadata, releasedBy },
    );
    return { kind: isHeld ? 'held' : 'taken' };
  }

  /** Waits until the lock changes after the given failed attempt, or until the signal aborts. */
  async changed(
    { etcdIndex }: LockFullResult,
    { signal }: { readonly signal: AbortSignal },
  ): Promise<void> {
    await this.#etcd.watch(this.#key, { waitIndex: etcdIndex + 1, signal }).next();
  }

  /** Returns false if the machine did not hold the lock. */
  async unlock(id: string, options: CallOptions = {}): Promise<boolean> {
    const { kind } = await this.#update(
      (current) => (hasHolder(current, id) ? withoutHolder(current, id) : current),
      options,
    );
    if (kind === 'written') await this.#metadataStore.remove(id);
    return kind === 'written';
  }

  /** Sets how many machines may hold the lock at once. Resolves to the previous maximum. */
  async setMax(max: number, options: CallOptions = {}): Promise<number> {
    const { before } = await this.#update(
      (current) => (current.max === max ? current : withMax(current, max)),
      options,
    );
    return before.max;
  }

  /**
   * Updates the lock by compare-and-swap, with retries. `change` maps the current value to the new
   * one. It returns its argument if there is nothing to do, or undefined to reject the update.
   */
  async #update(
    change: (current: Semaphore) => Semaphore | undefined,
    options: CallOptions,
  ): Promise<UpdateResult> {
    const retryDelays = backoff({ firstMs: 4, maxMs: 500, jitter: 1, prng: this.#prng });
    let uncertainWrite: UpdateResult | undefined;
    for (let attempt = 0; attempt < attemptsMax; attempt += 1) {
      const { current: before, index, etcdIndex, text } = await this.#read(options);
      if (!isConsistent(before))
        throw new LocksmithError('E_LOCK_VALUE', this.#describeInconsistency(before, text));
      const after = change(before);
      if (after === undefined) return { kind: 'rejected', before, etcdIndex };
      // Nothing is left to do. If an earlier attempt's write had an unknown outcome, assume that it
      // succeeded and report it as written.
      if (after === before) return uncertainWrite ?? { kind: 'unchanged', before, etcdIndex };
      try {
        const condition = index === undefined ? { prevExist: false } : { prevIndex: index };
        await this.#etcd.keys.set(this.#key, formatSemaphore(after), condition);
        return { kind: 'written', before, etcdIndex };
      } catch (error) {
        if (isUnknownOutcome(error)) uncertainWrite = { kind: 'written', before, etcdIndex };
        else if (!isUnmetCondition(error)) throw error;
      }
      await this.#clock.sleep(retryDelays.next(), { signal: options.signal });
    }
    const message = `other clients changed the lock during each of ${attemptsMax} attempts. Try again`;
    throw new LocksmithError('E_LOCK_RACES', message);
  }

  async #read(options: CallOptions & { readonly quorum?: boolean }): Promise<LockSnapshot> {
    const response = await this.#etcd.keys
      .get(this.#key, { quorum: true, ...options })
      .catch((error: unknown) => {
        if (isEtcdError(error, 100)) return undefined;
        throw error;
      });
    if (response === undefined)
      return { current: initialSemaphore, index: undefined, etcdIndex: 0, text: '' };
    const { etcdIndex } = response;
    const { value = '', dir, modifiedIndex } = response.node;
    const current = parseSemaphore(value);
    if (current !== undefined) return { current, index: modifiedIndex, etcdIndex, text: value };
    const description = dir ? 'a directory' : JSON.stringify(value.slice(0, 100));
    const removeCommand = `etcdctl rm ${dir ? '--recursive ' : ''}${shellQuote(this.#key)}`;
    throw new LocksmithError(
      'E_LOCK_VALUE',
      `The value of the lock key is not a semaphore: ${description}. ` +
        `If no machine is rebooting, remove it, and the next client creates a new lock: ${removeCommand}`,
    );
  }

  #describeInconsistency(current: Semaphore, text: string): string {
    const { semaphore, max, holders } = current;
    const count = holders?.length ?? 0;
    const repaired = formatSemaphore({ ...current, semaphore: max - count });
    const args = ['--swap-with-value', text, this.#key, repaired];
    return (
      `The lock is inconsistent: ${semaphore} free and ${count} held do not add up to ${max}. ` +
      `If the list of holders is correct, fix it with: etcdctl set ${args.map(shellQuote).join(' ')}`
    );
  }
}

function isUnknownOutcome(error: unknown): boolean {
  return error instanceof ClientError && error.code === 'E_UNKNOWN_OUTCOME';
}
