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

const etcdctlPattern = /(^|\/)etcdctl(\.js)?$/;

type EtcdRequest = Request &
  Pick<EtcdSeen, 'isV2'> & { readonly asker: Caller; readonly need?: Need | undefined };

export class EtcdRun extends Run {
  readonly leases: Leases;
  readonly restart: Restart;
  readonly #storeAdmin: Store;
  readonly #hasPlannedFault: boolean;
  readonly #leaseLosses: LeaseLosses | undefined;
  readonly #leaderOutage: Election;
  readonly #connectionNumbers = new WeakMap<Connection, number>();
  #connectionCount = 0;

  constructor(clock: Clock, storeAdmin: Store, options: RunOptions = {}) {
    const expiresLeases = options.failure?.kind === 'lease-expired';
    // Only a process lookup reliably identifies which client lost a lease.
    super(
      clock,
      etcdctlPattern,
      expiresLeases ? { ...options, clients: { ...options.clients, isNamed: true } } : options,
    );
    this.#leaseLosses = expiresLeases ? new LeaseLosses() : undefined;
    this.#storeAdmin = storeAdmin;
    this.leases = new Leases(storeAdmin);
    this.#hasPlannedFault = options.failure !== undefined;
    this.restart = new Restart(clock);
    this.#leaderOutage = new Election(clock);
  }

  override get isIdle(): boolean {
    return super.isIdle && !this.#leaderOutage.isUnderWay && !this.restart.isUnderWay;
  }

  override pass(request: EtcdRequest): [entry: Entry, verdict?: Verdict] {
    if (this.isIdle) return super.pass(request);
    const parts = withKeys(request.phrase.parts, (key) => this.leases.hide(key));
    const connection = this.#getConnectionNumber(request.asker.connection);
    const extraFields = { connection, leases: this.leases.size, isV2: request.isV2 ?? false };
    const [entry, initialAction] = super.pass({ ...request, parts, facts: extraFields });
    this.#leaseLosses?.sent(entry, this.#getOwnerId(request.asker));
    // A fault on a watch event always ends the watch, even if the fault itself cannot be injected.
    if (entry.sort === 'event')
      void initialAction?.ready?.then(() => (entry.failure ??= 'watch-ended'));
    const action =
      initialAction?.kind === 'no-leader' ? this.#applyLeaderOutage(entry, request) : initialAction;
    return action === undefined ? [entry] : [entry, action];
  }

  /** Called after the store has applied a v3 request. */
  applied(entry: Entry | undefined, changes: readonly Change[]): Verdict | undefined {
    if (entry !== undefined) this.#leaseLosses?.applied(entry, changes);
    return this.written(
      entry,
      changes.map(({ keys }) => keys),
    );
  }

  /** Holds back a watch event until the store has been compacted past its revision. */
  compact(entry: Entry, revision: number, token: string | undefined): Verdict {
    const compacted = this.#storeAdmin.compactPast(revision, token);
    const ready = compacted
      .catch((error: unknown) => {
        entry.problem = errorMessage(error);
        entry.failure = 'watch-ended';
      })
      .then(() => this.settled(entry));
    return { kind: 'watch-compacted', ready };
  }

  protected lasting({ need: leaderRequirement }: EtcdRequest): FailureKind | undefined {
    if (this.restart.isUnderWay) return 'unavailable';
    return this.#leaderOutage.isUnderWay && leaderRequirement !== undefined
      ? 'no-leader'
      : undefined;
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
    if (kind === 'no-leader') this.#leaderOutage.begin();
    if (kind === 'unavailable') this.restart.begin();
    if (kind === 'lease-expired') {
      const expire = (): Promise<ReadonlySet<bigint>> => this.leases.expire(token);
      return this.#leaseLosses?.follow(expire, entry) ?? expire();
    }
    return kind === 'leader-killed' ? this.#storeAdmin.killLeader(connection.url) : undefined;
  }

  protected isSettledLater({ sort }: Entry, kind: FailureKind | undefined): boolean {
    if (kind === 'no-leader') return sort === 'read' || sort === 'write';
    return kind === 'watch-compacted';
  }

  #getConnectionNumber(connection: Connection): number {
    const number = this.#connectionNumbers.get(connection) ?? ++this.#connectionCount;
    this.#connectionNumbers.set(connection, number);
    return number;
  }

  #getOwnerId({ connection, isPooled }: Caller): string {
    const { letter = '', pid = 0 } = this.clientOf(connection) ?? {};
    return isPooled ? String(pid) : letter;
  }

  #applyLeaderOutage(
    entry: Entry,
    { need: leaderRequirement, asker: source }: EtcdRequest,
  ): Verdict | undefined {
    const action = this.#leaderOutage.verdictOn(leaderRequirement, source.connection.url);
    // A search counts only the requests that the outage affects. `getOngoingFault` marks the later
    // ones.
    if (action === undefined && this.#hasPlannedFault) delete entry.failure;
    if (action?.error !== undefined) {
      void Promise.resolve(action.ready).then(() => this.settled(entry));
    }
    return action;
  }
}
