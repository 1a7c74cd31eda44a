// A run of a program that speaks with etcd: its leases, and failures that are done to the store.
import { errorMessage } from '@corral/kit';
import type { Clock } from '@corral/kit';
import { withKeys } from '../../names/phrase.js';
import type { FailureKind } from '../../names/seen.js';
import type { Asker, Entry, Request } from '../../run/entry.js';
import { Run, outageMs } from '../../run/run.js';
import type { RunOptions, Verdict } from '../../run/run.js';
import type { EtcdSeen } from '../names/seen.js';
import { Leases } from './leases.js';
import type { Store } from './store.js';

const etcdctl = /(^|\/)etcdctl(\.js)?$/;

export class EtcdRun extends Run {
  readonly leases: Leases;
  readonly #store: Store;
  #leaderlessUntil = -Infinity;

  constructor(clock: Clock, store: Store, run: RunOptions = {}) {
    super(clock, etcdctl, run);
    this.#store = store;
    this.leases = new Leases(store);
  }

  override get isIdle(): boolean {
    return super.isIdle && !this.#isLeaderless;
  }

  override pass(request: Request & Pick<EtcdSeen, 'isV2'>): [entry: Entry, verdict?: Verdict] {
    if (this.isIdle) return super.pass(request);
    const parts = withKeys(request.phrase.parts, (key) => this.leases.hide(key));
    const facts = { leases: this.leases.size, isV2: request.isV2 ?? false };
    return super.pass({ ...request, parts, facts });
  }

  /** Holds an event back until no watch can get it any more. */
  compact(entry: Entry, revision: number, token: string | undefined): Verdict {
    const compacted = this.#store.compactPast(revision, token);
    const ready = compacted
      .catch((error: unknown) => {
        entry.problem = errorMessage(error);
        entry.failure = 'watch-ended';
      })
      .then(() => this.settled(entry));
    return { kind: 'watch-compacted', ready };
  }

  protected lasting({ sort }: Entry): FailureKind | undefined {
    return this.#isLeaderless && sort !== 'event' ? 'no-leader' : undefined;
  }

  protected prepare(
    kind: FailureKind,
    _entry: Entry,
    { token, connection }: Asker,
  ): Promise<unknown> | undefined {
    if (kind === 'no-leader' && !this.#isLeaderless) {
      this.#leaderlessUntil = this.clock.now() + outageMs;
    }
    if (kind === 'lease-expired') return this.leases.expire(token);
    return kind === 'leader-killed' ? this.#store.killLeader(connection.url) : undefined;
  }

  protected isSettledLater({ sort, isV2 }: EtcdSeen, kind: FailureKind | undefined): boolean {
    return kind === 'watch-compacted' && sort === 'event' && isV2 !== true;
  }

  get #isLeaderless(): boolean {
    return this.clock.now() < this.#leaderlessUntil;
  }
}
