// The Observe call, which streams an election's current leader and each change of leader. A slow
// client may miss intermediate leaders, but always gets the latest.
import type { LeaderResponse } from '@corral/v3-protocol';
import type { Watcher } from '@corral/mvcc';
import type { Caller } from '../calls/callers.js';
import type { StreamClient, StreamHandler } from '../calls/calls.js';
import { throwIfRejected } from '../calls/errors.js';
import { oldestKeyRequest, queueRange } from './queue.js';
import type { LockQueueDependencies } from './queue.js';

export class ObserveStream implements StreamHandler<{ readonly name: string }> {
  readonly #dependencies: LockQueueDependencies;
  readonly #client: StreamClient<LeaderResponse>;
  readonly #caller: Caller;
  readonly #unregister: () => void;
  #name = '';
  #watcher: Watcher | undefined;
  #lastSentRevision = 0;
  #isBlocked = false;
  #isClosed = false;

  constructor(
    dependencies: LockQueueDependencies,
    client: StreamClient<LeaderResponse>,
    caller: Caller,
  ) {
    this.#dependencies = dependencies;
    this.#client = client;
    this.#caller = caller;
    this.#unregister = dependencies.watches.register({ fail: (error) => this.#fail(error) });
  }

  receive({ name }: { readonly name: string }): void {
    this.#name = name;
    this.#start().catch((error: unknown) => this.#fail(error));
  }

  resume(): void {
    this.#isBlocked = false;
    this.#sendLeader();
  }

  onClose(): void {
    this.#isClosed = true;
    this.#unregister();
    this.#watcher?.close();
  }

  async #start(): Promise<void> {
    const { member } = this.#dependencies;
    await member.readBarrier();
    if (this.#isClosed) return;
    const requester = member.authenticator.authenticate(this.#caller);
    throwIfRejected(member.machine.access.refusalOfRange(requester, queueRange(this.#name)));
    this.#watch();
  }

  /**
   * Starts watching the election's keys. If the watcher falls behind, for example after a snapshot
   * is installed, a new one replaces it. The missed events are skipped, because only the current
   * leader matters.
   */
  #watch(): void {
    this.#watcher?.close();
    this.#watcher = this.#dependencies.member.machine.store.watch(
      { ...queueRange(this.#name), startRevision: 0, filters: [], prevKv: false },
      { onEvents: () => this.#sendLeader(), onBehind: () => this.#watch() },
    );
    this.#sendLeader();
  }

  #sendLeader(): void {
    const { member } = this.#dependencies;
    const { store } = member.machine;
    const result = store.range(oldestKeyRequest(this.#name));
    const kv = result.ok ? result.response.kvs[0] : undefined;
    if (this.#isBlocked || kv === undefined || kv.modRevision === this.#lastSentRevision) return;
    this.#lastSentRevision = kv.modRevision;
    this.#isBlocked = !this.#client.send({ header: member.header(store.revision), kv });
  }

  #fail(error: unknown): void {
    this.#client.fail(error);
    this.onClose();
  }
}
