// An audited v3 client that multiplexes several watches on one gRPC stream. It adds and cancels watches, requests
// progress notifications, stops reading for a while, and resumes each watch from where it was.
import { choose, systemClock } from '@corral/kit';
import type { Prng } from '@corral/kit';
import type { StoreAddress } from '../workload/options.js';
import { hold } from '../workload/waits.js';
import { longTimeoutMs } from './context.js';
import type { AuditClient } from './context.js';
import { CallError } from './grpc-connection.js';
import type { GrpcConnection, GrpcStream, RequestOf, ResponseOf } from './grpc-connection.js';
import type { Change } from './ledger.js';
import { requireHeader } from './v3-context.js';
import type { V3Context } from './v3-context.js';
import { choosePastRevision, generateRange } from './v3-keys.js';
import { isInRange, toChange, toPrefixRange } from './v3-model.js';
import { WatchCursor } from './watch-cursor.js';

type WatchRequest = NonNullable<RequestOf<'watch'>['createRequest']>;
type Watch = { readonly request: WatchRequest; readonly cursor: WatchCursor };

const tickMs = 100;
/** The number of watches besides the one of the whole directory. */
const partialWatchCount = 4;
const [stayMsMax, readPauseMsMax] = [16_000, 2_000];
/** A real etcd serves lagging watches from a background loop, so it gets more time. */
const stalledProbesMax = { corral: 40, etcd: 150 };
const filterTypes = { noPut: 0, noDelete: 1 };
/** The ID in a response that is meant for all watches of the stream. */
const allWatchesId = -1;
/** The position of a watch that starts at its member's current revision, until the member has reported that. */
const unknownPosition = Infinity;

export function createV3Watcher(context: V3Context, nodes: readonly StoreAddress[]): AuditClient {
  return {
    unfinished: `a v3 watch via ${nodes.map(({ name }) => name).join(' or ')} does not get the last write`,
    isWatcher: true,
    async run(prng) {
      using route = context.connect(prng, nodes);
      const watches = new Set<Watch>();
      while (!context.isHalted() && !isDone(context, watches))
        await route.attempt((connection) =>
          new WatchStream(context, connection, watches, prng).run(),
        );
    },
  };
}

function isDone(context: V3Context, watches: ReadonlySet<Watch>): boolean {
  return context.isLedgerComplete() && !isBehind(watches);
}

function isBehind(watches: ReadonlySet<Watch>): boolean {
  return [...watches].some(({ cursor }) => cursor.overdueChange !== undefined);
}

/** Serves a client's watches on one connection. */
class WatchStream {
  readonly #context: V3Context;
  readonly #connection: GrpcConnection;
  readonly #watches: Set<Watch>;
  readonly #prng: Prng;
  readonly #stream: GrpcStream<'watch'>;
  /** The watches whose creation has yet to be confirmed, in the order of their requests. */
  readonly #requested: Watch[] = [];
  readonly #watchesById = new Map<number, Watch>();
  /** The events of the responses that were marked as fragments, by the ID of their watch. */
  readonly #fragments = new Map<number, ResponseOf<'watch'>['events']>();
  #readsAgainAt = 0;

  constructor(context: V3Context, connection: GrpcConnection, watches: Set<Watch>, prng: Prng) {
    this.#context = context;
    this.#connection = connection;
    this.#watches = watches;
    this.#prng = prng;
    this.#stream = connection.open('watch');
  }

  /** Resolves when the client wants to move, or is done. Closes the connection. */
  async run(): Promise<void> {
    for (const watch of this.#watches) this.#request(watch);
    const loops = [this.#receiveAll(), this.#act()];
    try {
      await Promise.race(loops);
    } finally {
      this.#connection.close();
      await Promise.allSettled(loops);
    }
  }

  async #act(): Promise<void> {
    const [context, prng] = [this.#context, this.#prng];
    const leavesAt = systemClock.now() + stayMsMax * prng.next();
    while (!this.#connection.isClosed && !isDone(context, this.#watches)) {
      this.#addMissingWatches();
      const isReading = systemClock.now() >= this.#readsAgainAt;
      // Stay while a watch is behind. A reconnection would hide a stall, and a member that has been cut off is
      // about to catch up.
      if (isBehind(this.#watches)) {
        if (isReading) await this.#probe();
      } else if (systemClock.now() >= leavesAt) return;
      const action = context.isRunning() ? prng.below(60) : Infinity;
      if (action === 0 && isReading) this.#pauseReading();
      else if (action <= 5) this.#cancelPartialWatch();
      // Older releases of etcd report progress ahead of events that they have yet to send.
      else if (action <= 20 && !context.options.isRealEtcd)
        this.#stream.send({ progressRequest: {} });
      await hold(tickMs, context.signal);
    }
  }

  #pauseReading(): void {
    this.#readsAgainAt = systemClock.now() + readPauseMsMax * this.#prng.next();
    for (const { cursor } of this.#watches) cursor.resetProbes();
  }

  #cancelPartialWatch(): void {
    const candidates = [...this.#watchesById].filter(
      ([, watch]) =>
        this.#watches.has(watch) &&
        !watch.cursor.scope.isComplete &&
        watch.cursor.overdueChange === undefined,
    );
    if (candidates.length === 0) return;
    const [watchId, watch] = choose(this.#prng, candidates);
    this.#watches.delete(watch);
    this.#stream.send({ cancelRequest: { watchId } });
  }

  async #probe(): Promise<void> {
    const [context, { node }] = [this.#context, this.#connection];
    const range = { key: context.toKey(0, 0), serializable: true, countOnly: true };
    const revision = await context.read(this.#connection, range, longTimeoutMs);
    // The member may serve the other watches first, for as long as they fill the stream.
    if (this.#stream.wasBusy()) return;
    const probesMax = stalledProbesMax[context.options.isRealEtcd ? 'etcd' : 'corral'];
    for (const { cursor } of this.#watches)
      context.report(cursor.countProbe(node, revision, probesMax));
  }

  #addMissingWatches(): void {
    const [context, prng] = [this.#context, this.#prng];
    const { ledger, options } = context;
    if (![...this.#watches].some(({ cursor }) => cursor.scope.isComplete))
      this.#add(
        { ...toPrefixRange(options.directory), prevKv: prng.below(2) === 0 },
        ledger.revision + 1,
        true,
      );
    while (context.isRunning() && this.#watches.size <= partialWatchCount) {
      const request = {
        ...generateRange(context, prng),
        prevKv: prng.below(2) === 0,
        filters: choose(prng, [[], [], [filterTypes.noPut], [filterTypes.noDelete]]),
        fragment: prng.below(4) === 0,
        progressNotify: !options.isRealEtcd && prng.below(4) > 0,
      };
      const past = choosePastRevision(context, prng);
      const future = ledger.newest + 1 + prng.below(100);
      this.#add(request, choose(prng, [unknownPosition, past, past, future]), false);
    }
  }

  #add(request: WatchRequest, start: number, isComplete: boolean): void {
    const context = this.#context;
    const { key = '', rangeEnd, filters = [], prevKv = false } = request;
    const name = [
      `a v3 watch of ${key}`,
      ...(rangeEnd === undefined ? [] : [`up to ${rangeEnd}`]),
      ...filters.map((type) => `without ${type === filterTypes.noPut ? 'puts' : 'deletions'}`),
    ].join(' ');
    const matches = (change: Change): boolean =>
      isInRange(change.key, request) &&
      !filters.includes(change.entry === undefined ? filterTypes.noDelete : filterTypes.noPut);
    const hasPrevious = (revision: number) =>
      prevKv && context.mayBeCompacted(revision - 1) ? 'optional' : prevKv;
    const scope = { name, matches, isComplete, hasPrevious };
    const watch = { request, cursor: new WatchCursor(context.ledger, scope, start) };
    this.#watches.add(watch);
    this.#request(watch);
  }

  #request(watch: Watch): void {
    const { request, cursor } = watch;
    cursor.resetProbes();
    this.#requested.push(watch);
    const startRevision = cursor.next === unknownPosition ? 0 : cursor.next;
    this.#stream.send({ createRequest: { ...request, startRevision } });
  }

  async #receiveAll(): Promise<void> {
    for await (const response of this.#stream.responses) {
      await this.#receive(response);
      while (systemClock.now() < this.#readsAgainAt && !this.#connection.isClosed)
        await systemClock.sleep(tickMs);
    }
    throw new CallError('the member ended the watch stream');
  }

  async #receive(response: ResponseOf<'watch'>): Promise<void> {
    const [context, { node }] = [this.#context, this.#connection];
    const { watchId, created, canceled, cancelReason } = response;
    const { revision } = requireHeader(response.header);
    if (created && canceled) throw new CallError(cancelReason);
    if (created) {
      const watch = this.#requested.shift();
      if (watch === undefined || this.#watchesById.has(watchId)) {
        context.report(`${node} confirmed the v3 watch ${watchId} twice on one stream`);
        return;
      }
      if (watch.cursor.next === unknownPosition) watch.cursor.next = revision + 1;
      this.#watchesById.set(watchId, watch);
      return;
    }
    if (watchId === allWatchesId) {
      for (const { cursor } of this.#watchesById.values())
        context.report(cursor.receive(node, [], revision));
      return;
    }
    const watch = this.#watchesById.get(watchId);
    if (watch === undefined) {
      if (!context.options.isRealEtcd)
        context.report(`${node} sent a response for the v3 watch ${watchId}, which was not open`);
    } else if (canceled) await this.#onCanceled(watch, response);
    else this.#onEvents(watch, response);
  }

  #onEvents({ cursor }: Watch, response: ResponseOf<'watch'>): void {
    const context = this.#context;
    const { watchId, fragment, header } = response;
    const events = [...(this.#fragments.get(watchId) ?? []), ...response.events];
    this.#fragments.set(watchId, fragment ? events : []);
    if (fragment) return;
    const changes = events
      .map(toChange)
      // A snapshot rewinds the watches of older releases of etcd (etcd issue 15271).
      .filter(({ revision }) => !context.options.isRealEtcd || revision >= cursor.next);
    if (changes.length === 0 && context.options.isRealEtcd) return;
    const to = changes.at(-1)?.revision ?? requireHeader(header).revision;
    context.report(cursor.receive(this.#connection.node, changes, to));
  }

  async #onCanceled(watch: Watch, response: ResponseOf<'watch'>): Promise<void> {
    const context = this.#context;
    const { watchId, compactRevision, cancelReason } = response;
    const { scope, next } = watch.cursor;
    this.#watchesById.delete(watchId);
    if (!this.#watches.has(watch)) return;
    const isJustified = compactRevision > next && context.mayBeCompacted(compactRevision - 1);
    if (!isJustified && !context.options.isRealEtcd)
      context.report(
        `${scope.name} via ${this.#connection.node} was canceled at revision ${next}, which had been kept: ${cancelReason || `compacted at ${compactRevision}`}`,
      );
    if (scope.isComplete && compactRevision > context.ledger.revision + 1) {
      // The stream is not read during this request, so its watches must not count as stalled.
      this.#readsAgainAt = Infinity;
      await context.restartLedger(this.#connection);
      this.#readsAgainAt = 0;
    }
    this.#watches.delete(watch);
  }
}
