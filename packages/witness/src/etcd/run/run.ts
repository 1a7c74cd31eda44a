// One run of an application that uses etcd. Tracks its leases, and injects the faults that act on
// the store.
import { errorMessage } from '@corral/kit';
import type { Clock } from '@corral/kit';
import { withKeys } from '../../names/phrase.js';
import type { FailureKind } from '../../names/seen.js';
import type { Connection } from '../../run/clients.js';
import type { Asker, Entry, Request } from '../../run/entry.js';
import { Run } from '../../run/run.js';
import type { RunOptions, Verdict } from '../../run/run.js';
import type { Need } from '../names/needs.js';
import type { EtcdSeen } from '../names/seen.js';
import type { Change } from '../names/v3-keys.js';
import type { Caller } from './caller.js';
import { Election } from './election.js';
import { LeaseLosses } from './lease-losses.js';
import { Leases } from './leases.js';
import { Restart } from './restart.js';
import type { Store } from './store.js';

const etcdctl = /(^|\/)etcdctl(\.js)?$/;

type EtcdRequest = Request &
  Pick<EtcdSeen, 'isV2'> & { readonly asker: Caller; readonly need?: Need | undefined };

export class EtcdRun extends Run {
  readonly leases: Leases;
  readonly restart: Restart;
  readonly #store: Store;
  readonly #isSearched: boolean;
  readonly #losses: LeaseLosses | undefined;
  readonly #election: Election;
  readonly #numbers = new WeakMap<Connection, number>();
  #connections = 0;

  constructor(clock: Clock, store: Store, run: RunOptions = {}) {
    const expires = run.failure?.kind === 'lease-expired';
    // Only a process lookup reliably identifies which client lost a lease.
    super(clock, etcdctl, expires ? { ...run, clients: { ...run.clients, isNamed: true } } : run);
    this.#losses = expires ? new LeaseLosses() : undefined;
    this.#store = store;
    this.leases = new Leases(store);
    this.#isSearched = run.failure !== undefined;
    this.restart = new Restart(clock);
    this.#election = new Election(clock);
  }

  override get isIdle(): boolean {
    return super.isIdle && !this.#election.isUnderWay && !this.restart.isUnderWay;
  }

  override pass(request: EtcdRequest): [entry: Entry, verdict?: Verdict] {
    if (this.isIdle) return super.pass(request);
    const parts = withKeys(request.phrase.parts, (key) => this.leases.hide(key));
    const connection = this.#numberOf(request.asker.connection);
    const facts = { connection, leases: this.leases.size, isV2: request.isV2 ?? false };
    const [entry, found] = super.pass({ ...request, parts, facts });
    this.#losses?.sent(entry, this.#ownerOf(request.asker));
    // A fault on a watch event always ends the watch, even if the fault itself cannot be injected.
    if (entry.sort === 'event') void found?.ready?.then(() => (entry.failure ??= 'watch-ended'));
    const verdict = found?.kind === 'no-leader' ? this.#withoutLeader(entry, request) : found;
    return verdict === undefined ? [entry] : [entry, verdict];
  }

  /** Called after the store has applied a v3 request. */
  applied(entry: Entry | undefined, changes: readonly Change[]): Verdict | undefined {
    if (entry !== undefined) this.#losses?.applied(entry, changes);
    return this.written(
      entry,
      changes.map(({ keys }) => keys),
    );
  }

  /** Holds back a watch event until the store has been compacted past its revision. */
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

  protected lasting({ need }: EtcdRequest): FailureKind | undefined {
    if (this.restart.isUnderWay) return 'unavailable';
    return this.#election.isUnderWay && need !== undefined ? 'no-leader' : undefined;
  }

  protected needs(kind: FailureKind, { sort, isV2 }: EtcdSeen): string | undefined {
    if (kind === 'lease-expired' && this.leases.size === 0) {
      return 'a lease that the application holds';
    }
    if (kind === 'renewal-lost' && sort !== 'renewal') return 'a lease renewal';
    if (kind === 'watch-ended' && sort !== 'watch' && sort !== 'event') {
      return 'a watch or a watch event';
    }
    if (kind === 'watch-compacted' && (sort !== 'event' || isV2 === true)) {
      return 'a v3 watch event';
    }
    return undefined;
  }

  protected prepare(
    kind: FailureKind,
    entry: Entry,
    { token, connection }: Asker,
  ): Promise<unknown> | undefined {
    if (kind === 'no-leader') this.#election.begin();
    if (kind === 'unavailable') this.restart.begin();
    if (kind === 'lease-expired') {
      const expire = (): Promise<ReadonlySet<bigint>> => this.leases.expire(token);
      return this.#losses?.follow(expire, entry) ?? expire();
    }
    return kind === 'leader-killed' ? this.#store.killLeader(connection.url) : undefined;
  }

  protected isSettledLater({ sort }: Entry, kind: FailureKind | undefined): boolean {
    if (kind === 'no-leader') return sort === 'read' || sort === 'write';
    return kind === 'watch-compacted';
  }

  #numberOf(connection: Connection): number {
    const number = this.#numbers.get(connection) ?? ++this.#connections;
    this.#numbers.set(connection, number);
    return number;
  }

  #ownerOf({ connection, isPooled }: Caller): string {
    const { letter = '', pid = 0 } = this.clientOf(connection) ?? {};
    return isPooled ? String(pid) : letter;
  }

  #withoutLeader(entry: Entry, { need, asker }: EtcdRequest): Verdict | undefined {
    const verdict = this.#election.verdictOn(need, asker.connection.url);
    // A search counts only the requests that the outage affects. `getOngoingFault` marks the later
    // ones.
    if (verdict === undefined && this.#isSearched) delete entry.failure;
    if (verdict?.error !== undefined) {
      void Promise.resolve(verdict.ready).then(() => this.settled(entry));
    }
    return verdict;
  }
}
