// The v2 state machine: the key tree, which also stores the members and users.
import type { Entry, MembershipChange } from '@corral/raft';
import { Store } from '@corral/v2-store';
import type { CommandResult, SnapshotInProgress } from '@corral/v2-store';
import { authPrefix } from '../../auth/auth-data.js';
import { AuthState } from '../../auth/auth-state.js';
import { clusterPrefix, keysPrefix } from '../common/backend.js';
import { LongCommand } from './machine.js';
import type { StateMachine } from './machine.js';
import { Members } from './members.js';
import { defaultWatchHistory } from '../../config/limits.js';
import { decodeRequest, isValidRequest } from '../../disk/request-codec.js';

/** How many expired nodes to remove before yielding to the event loop. Removing them takes a few milliseconds. */
const expiriesPerStep = 1_000;

export type V2MachineOptions = {
  /** How many past events are kept so that a watch can start at an earlier index. Defaults to 1,000, as in etcd. */
  readonly historyMax?: number;
  /** Runs a function after pending I/O has been handled. Defaults to `setImmediate`. */
  readonly defer?: (run: () => void) => void;
};

export class V2Machine implements StateMachine {
  readonly tag = 'v2';
  readonly store: Store;
  readonly members: Members;
  readonly auth: AuthState;
  readonly #onClusterData: () => void;
  readonly #defer: (run: () => void) => void;
  #isCleaningUp = false;

  /**
   * `onClusterData` is called when a key under etcd's internal prefix changes (member names, client
   * URLs, cluster version).
   */
  constructor(
    onClusterData: () => void,
    { defer = setImmediate, historyMax = defaultWatchHistory }: V2MachineOptions = {},
  ) {
    this.store = new Store({ namespaces: [clusterPrefix, keysPrefix], historyMax });
    this.#defer = defer;
    this.members = new Members(this.store);
    this.auth = new AuthState(this.store);
    this.#onClusterData = onClusterData;
  }

  accepts(data: Uint8Array): boolean {
    return isValidRequest(data);
  }

  /** Read barriers and key expiry produce no result. */
  apply(entry: Entry): CommandResult | LongCommand | undefined {
    const request = decodeRequest(entry.data);
    if (request.kind === 'barrier') return undefined;
    if (request.kind === 'expire') return this.#expire(request.now);
    const result = this.store.apply(request);
    if (!this.#isCleaningUp) this.#cleanUp();
    if (request.path.startsWith(`${clusterPrefix}/`)) {
      this.members.reload();
      this.#onClusterData();
    } else if (request.path.startsWith(`${authPrefix}/`)) {
      this.auth.reload();
    }
    return result;
  }

  applyChange(change: MembershipChange): void {
    this.members.applyChange(change);
  }

  beginSnapshot(): SnapshotInProgress {
    return this.store.beginSnapshot();
  }

  restore(chunks: Iterable<Uint8Array>): void {
    this.store.restore(chunks);
    this.#reload();
  }

  /** Like `restore`, but yields between steps. Returns a function that makes the restored state visible. */
  *beginRestore(chunks: Iterable<Uint8Array>): Generator<undefined, () => void> {
    const replaceStore = yield* this.store.restoreInParts(chunks);
    return () => {
      replaceStore();
      this.#reload();
    };
  }

  #reload(): void {
    this.members.reload();
    this.auth.reload();
  }

  /**
   * Removes the nodes that have expired by `now`, in several steps if there are many. Readers see a
   * consistent store between steps, because each removal has its own store index.
   */
  #expire(now: number): LongCommand | undefined {
    const { store } = this;
    const expireBatch = (): boolean => store.expire(now, expiriesPerStep).length < expiriesPerStep;
    const isDone = expireBatch();
    if (!this.#isCleaningUp) this.#cleanUp();
    if (isDone) return undefined;
    const steps = function* (): Generator<undefined, undefined> {
      while (!expireBatch()) yield undefined;
    };
    return new LongCommand(steps());
  }

  /** Finishes the cleanup after a large deletion, one step per event-loop iteration. */
  readonly #cleanUp = (): void => {
    this.#isCleaningUp = !this.store.tidy();
    if (this.#isCleaningUp) this.#defer(this.#cleanUp);
  };
}
