// One run of an application that uses etcd. Tracks its leases, and injects the faults that act on
// the store.
import { errorMessage } from '@corral/kit';
import type { Clock } from '@corral/kit';
import { mapKeys } from '../../requests/request-label.js';
import type { RecordedRequest, RequestFaultKind } from '../../requests/types.js';
import type { Connection } from '../../injection/client-registry.js';
import type {
  RequestSource,
  RequestEntry,
  InterceptedRequest,
} from '../../injection/request-entry.js';
import { Run } from '../../injection/run.js';
import type { RunOptions, FaultAction } from '../../injection/run.js';
import type { LeaderRequirement } from '../requests/leader-requirement.js';
import type { EtcdRequestRecord, RequestCaller } from '../requests/request-record.js';
import { toKeyWrite } from '../requests/v3-keys.js';
import type { KeyChange } from '../requests/v3-keys.js';
import type { EtcdRequestSource } from './request-source.js';
import { DetailRecorder } from './detail-recorder.js';
import { LeaderOutage } from './leader-outage.js';
import { LeaseLossTracker } from './lease-loss-tracker.js';
import { LeaseTracker } from './lease-tracker.js';
import { RequestHold } from './request-hold.js';
import type { HoldOptions } from './request-hold.js';
import { RestartOutage } from './restart-outage.js';
import type { StoreAdmin } from './store-admin.js';

const etcdctlPattern = /(^|\/)etcdctl(\.js)?$/;
/**
 * The total time that a run may spend looking up the code that sent its requests. Each lookup blocks the proxy,
 * and so slows the test down.
 */
const callerLookupBudgetMs = 500;

type EtcdRequest = InterceptedRequest &
  Pick<EtcdRequestRecord, 'isV2'> & {
    readonly source: EtcdRequestSource;
    readonly leaderRequirement?: LeaderRequirement | undefined;
  };

export type EtcdRunOptions = RunOptions & {
  readonly hold?: HoldOptions;
  /**
   * Finds the code that sent a request. It is called for a request that gets a fault, before the client can
   * observe the fault. It is also called for the requests that create watches and leases, because no code waits
   * for the watch events and lease renewals that follow.
   */
  readonly findCaller?: ((request: RecordedRequest) => RequestCaller) | undefined;
};

export class EtcdRun extends Run {
  readonly leases: LeaseTracker;
  readonly restartOutage: RestartOutage;
  /** Adds responses, writes and watch details to the records. Undefined if the run does not record requests. */
  readonly details: DetailRecorder | undefined;
  /** Why the messages of a stream are missing from the recorded requests. Undefined if none are. */
  unrecordedStream: string | undefined;
  readonly #storeAdmin: StoreAdmin;
  readonly #hasPlannedFault: boolean;
  readonly #leaseLosses: LeaseLossTracker | undefined;
  readonly #leaderOutage: LeaderOutage;
  readonly #hold: RequestHold | undefined;
  readonly #connectionNumbers = new WeakMap<Connection, number>();
  #connectionCount = 0;
  readonly #findCaller: EtcdRunOptions['findCaller'];
  #callerLookupMs = 0;
  #hasExpiredLeases = false;

  constructor(clock: Clock, storeAdmin: StoreAdmin, options: EtcdRunOptions = {}) {
    const expiresLeases = options.failure?.kind === 'lease-expired';
    // `lease-expired` needs to know which client lost a lease, so enable the lookup of each
    // connection's process.
    super(
      clock,
      etcdctlPattern,
      expiresLeases ? { ...options, clients: { ...options.clients, isNamed: true } } : options,
    );
    this.#leaseLosses = expiresLeases ? new LeaseLossTracker() : undefined;
    this.details = options.isNoted === false ? undefined : new DetailRecorder(() => this.elapsedMs);
    this.#storeAdmin = storeAdmin;
    this.leases = new LeaseTracker(storeAdmin);
    this.#hasPlannedFault = options.failure !== undefined;
    this.restartOutage = new RestartOutage(clock);
    this.#leaderOutage = new LeaderOutage(clock);
    this.#hold = options.hold && new RequestHold(options.hold);
    this.#findCaller = options.findCaller;
  }

  override get isIdle(): boolean {
    return super.isIdle && !this.#leaderOutage.isActive && !this.restartOutage.isActive;
  }

  override intercept(request: EtcdRequest): [entry: RequestEntry, action?: FaultAction] {
    if (this.isIdle) return super.intercept(request);
    const parts = mapKeys(request.label.parts, (key) => this.leases.maskLeaseIds(key));
    const connection = this.#getConnectionNumber(request.source.connection);
    const isToOwnServer = this.#storeAdmin.appServers.has(request.source.connection.url);
    const extraFields = {
      connection,
      leases: this.leases.size,
      isV2: request.isV2 ?? false,
      ...(isToOwnServer && { isToOwnServer }),
    };
    // Check for a hold before the fault is injected. If this request's fault starts the hold, the request
    // itself must not be held.
    const wasHolding = this.#hold?.isActive === true;
    const [entry, initialAction] = super.intercept({ ...request, parts, extraFields });
    this.#leaseLosses?.onSent(entry, this.#getOwnerId(request.source));
    // Record the caller of each request that may fail. After a fault has expired the leases, that includes
    // every write, because its lease may no longer exist.
    const mayFail =
      initialAction !== undefined || (this.#hasExpiredLeases && entry.sort === 'write');
    if (mayFail || entry.sort === 'watch' || entry.name === 'LeaseGrant') this.#recordCaller(entry);
    const isHolding = wasHolding || this.#hold?.startAt(entry) === true;
    const released = isHolding ? this.#hold.getDelay(entry) : undefined;
    // If the hold delays this request, the request is exempt from any `no-leader` outage that an earlier
    // request has started.
    if (
      released !== undefined &&
      (initialAction === undefined || initialAction.kind === 'no-leader')
    ) {
      delete entry.failure;
      return [entry, { ready: released }];
    }
    // If injecting a fault into a watch event fails, record `watch-ended` instead, because the watch ends
    // anyway.
    if (entry.sort === 'event')
      void initialAction?.ready?.then(() => (entry.failure ??= 'watch-ended'));
    const action =
      initialAction?.kind === 'no-leader' ? this.#applyLeaderOutage(entry, request) : initialAction;
    return action === undefined ? [entry] : [entry, action];
  }

  override endOngoingFaults(): void {
    super.endOngoingFaults();
    this.#leaderOutage.end();
    this.restartOutage.end();
  }

  /**
   * Starts the hold, if the run has one. This is called just before a client can observe a fault, including the
   * faults that are specific to etcd.
   */
  override beforeFault(): void {
    this.#hold?.start();
  }

  onApplied(
    entry: RequestEntry | undefined,
    changes: readonly KeyChange[],
  ): FaultAction | undefined {
    if (entry !== undefined) this.#leaseLosses?.onApplied(entry, changes);
    if (entry?.sort === 'write') this.details?.onWritten(entry, changes.map(toKeyWrite));
    return this.onWritten(
      entry,
      changes.map(({ keys }) => keys),
    );
  }

  /** Compacts the store past a watch event's revision. The watch then ends without delivering the event. */
  compact(entry: RequestEntry, revision: number, token: string | undefined): FaultAction {
    const compacted = this.#storeAdmin.compactPast(revision, token);
    const ready = compacted
      .catch((error: unknown) => {
        entry.problem = errorMessage(error);
        entry.failure = 'watch-ended';
      })
      .then(() => this.onSettled(entry));
    return { kind: 'watch-compacted', ready };
  }

  protected getOngoingFault({ leaderRequirement }: EtcdRequest): RequestFaultKind | undefined {
    if (this.restartOutage.isActive) return 'unavailable';
    return this.#leaderOutage.isActive && leaderRequirement !== undefined ? 'no-leader' : undefined;
  }

  protected findMissingPrecondition(
    kind: RequestFaultKind,
    { sort, isV2 }: EtcdRequestRecord,
  ): string | undefined {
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

  protected startFault(
    kind: RequestFaultKind,
    entry: RequestEntry,
    { token, connection }: RequestSource,
  ): Promise<unknown> | undefined {
    this.#recordCaller(entry);
    // A `no-leader` fault may affect only later requests. So `beforeFault` is not called here, but in
    // `#applyLeaderOutage`, once a request is affected.
    if (kind === 'no-leader') this.#leaderOutage.start();
    else this.beforeFault();
    if (kind === 'unavailable') this.restartOutage.start();
    if (kind === 'lease-expired') {
      this.#hasExpiredLeases = true;
      const expire = (): Promise<ReadonlySet<bigint>> => this.leases.expire(token);
      return this.#leaseLosses?.trackExpiry(expire, entry) ?? expire();
    }
    return kind === 'leader-killed' ? this.#storeAdmin.killLeader(connection.url) : undefined;
  }

  protected settlesLater({ sort }: RequestEntry, kind: RequestFaultKind | undefined): boolean {
    if (kind === 'no-leader') return sort === 'read' || sort === 'write';
    return kind === 'watch-compacted';
  }

  #recordCaller(entry: EtcdRequestRecord): void {
    if (this.#findCaller === undefined || entry.caller !== undefined) return;
    // Reports show the first request that got a fault, so its caller is looked up even if the time budget for
    // lookups is used up.
    const isFirstFault =
      entry.failure !== undefined && this.requests.find(({ failure }) => failure) === entry;
    const startedAt = this.clock.now();
    const caller: RequestCaller =
      isFirstFault || this.#callerLookupMs < callerLookupBudgetMs
        ? this.#findCaller(entry)
        : { frames: [], errorPath: 'discarded' };
    const lookupMs = this.clock.now() - startedAt;
    this.#callerLookupMs += lookupMs;
    Object.assign(entry, { caller: { ...caller, lookupMs } });
  }

  #getConnectionNumber(connection: Connection): number {
    return this.#connectionNumbers.getOrInsertComputed(connection, () => ++this.#connectionCount);
  }

  #getOwnerId({ connection, isPooled }: EtcdRequestSource): string {
    const { letter = '', pid = 0 } = this.clientOf(connection) ?? {};
    return isPooled ? String(pid) : letter;
  }

  #applyLeaderOutage(
    entry: RequestEntry,
    { leaderRequirement, source }: EtcdRequest,
  ): FaultAction | undefined {
    const action = this.#leaderOutage.decideAction(leaderRequirement, source.connection.url);
    if (action !== undefined) this.beforeFault();
    // Remove a planned `no-leader` fault from this request's record if the outage does not affect the request.
    // The fault is recorded on the later requests that it does affect (see `getOngoingFault`).
    if (action === undefined && this.#hasPlannedFault) delete entry.failure;
    if (action?.error !== undefined) {
      void Promise.resolve(action.ready).then(() => this.onSettled(entry));
    }
    return action;
  }
}
