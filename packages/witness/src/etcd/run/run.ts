// A run of a program that speaks with etcd: its leases, and failures that are done to the store.
import { errorMessage } from '@corral/kit';
import type { Clock } from '@corral/kit';
import { withKeys } from '../../names/phrase.js';
import type { FailureKind } from '../../names/seen.js';
import type { Asker, Entry, Request } from '../../run/entry.js';
import { Run, outageMs } from '../../run/run.js';
import type { RunOptions, Verdict } from '../../run/run.js';
import type { EtcdSeen } from '../names/seen.js';
import type { Change } from '../names/v3-keys.js';
import type { Caller } from './caller.js';
import { LeaseLosses } from './lease-losses.js';
import { Leases } from './leases.js';
import type { Store } from './store.js';

const etcdctl = /(^|\/)etcdctl(\.js)?$/;

type EtcdRequest = Request & Pick<EtcdSeen, 'isV2'> & { readonly asker: Caller };

export class EtcdRun extends Run {
  readonly leases: Leases;
  readonly #store: Store;
  readonly #losses: LeaseLosses | undefined;
  #leaderlessUntil = -Infinity;

  constructor(clock: Clock, store: Store, run: RunOptions = {}) {
    const expires = run.failure?.kind === 'lease-expired';
    // Only their processes tell reliably which client lost a lease.
    super(clock, etcdctl, expires ? { ...run, clients: { ...run.clients, isNamed: true } } : run);
    this.#losses = expires ? new LeaseLosses() : undefined;
    this.#store = store;
    this.leases = new Leases(store);
  }

  override get isIdle(): boolean {
    return super.isIdle && !this.#isLeaderless;
  }

  override pass(request: EtcdRequest): [entry: Entry, verdict?: Verdict] {
    if (this.isIdle) return super.pass(request);
    const parts = withKeys(request.phrase.parts, (key) => this.leases.hide(key));
    const facts = { leases: this.leases.size, isV2: request.isV2 ?? false };
    const [entry, verdict] = super.pass({ ...request, parts, facts });
    this.#losses?.sent(entry, this.#ownerOf(request.asker));
    return verdict === undefined ? [entry] : [entry, verdict];
  }

  /** The store has applied a request of the v3 API. */
  applied(entry: Entry | undefined, changes: readonly Change[]): Verdict | undefined {
    if (entry !== undefined) this.#losses?.applied(entry, changes);
    return this.written(
      entry,
      changes.map(({ keys }) => keys),
    );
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
    entry: Entry,
    { token, connection }: Asker,
  ): Promise<unknown> | undefined {
    if (kind === 'no-leader' && !this.#isLeaderless) {
      this.#leaderlessUntil = this.clock.now() + outageMs;
    }
    if (kind === 'lease-expired') {
      const expire = (): Promise<ReadonlySet<bigint>> => this.leases.expire(token);
      return this.#losses?.follow(expire, entry) ?? expire();
    }
    return kind === 'leader-killed' ? this.#store.killLeader(connection.url) : undefined;
  }

  protected isSettledLater({ sort, isV2 }: EtcdSeen, kind: FailureKind | undefined): boolean {
    return kind === 'watch-compacted' && sort === 'event' && isV2 !== true;
  }

  #ownerOf({ connection, isPooled }: Caller): string {
    const { letter = '', pid = 0 } = this.clientOf(connection) ?? {};
    return isPooled ? String(pid) : letter;
  }

  get #isLeaderless(): boolean {
    return this.clock.now() < this.#leaderlessUntil;
  }
}
