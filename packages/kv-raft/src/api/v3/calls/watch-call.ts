// One Watch stream, which multiplexes many watches. Under backpressure its watchers are paused, and
// they later catch up from the history. This keeps new events from piling up in memory for a slow
// client.
import type { WatchCreateRequest, WatchRequest, WatchResponse } from '@corral/v3-protocol';
import { GrpcError } from '@corral/grpc';
import { checkWatch } from '@corral/mvcc';
import type { Event, WatchReadResult, Watcher } from '@corral/mvcc';
import type { Caller } from './callers.js';
import type { StreamClient, StreamHandler } from './calls.js';
import { etcdError, throwIfRejected, formatGoError } from './errors.js';
import { whenDone } from '../machine/scheduler.js';
import type { V3Member } from './v3-member.js';

/** The approximate amount of history that one catch-up response carries. Reading it takes 1 to 2 ms. */
const catchUpBytes = 256 * 1024;
/** The watch ID of responses that do not belong to a particular watch. */
const noWatchId = -1;

type Watch = {
  readonly id: number;
  readonly request: WatchCreateRequest;
  readonly watcher: Watcher;
  /** True if the watch has had no event since the last periodic progress check. */
  isIdle: boolean;
  /** True while the watch is reading from the history, one step per event-loop iteration. */
  isReading: boolean;
};

type Response = Parameters<StreamClient<WatchResponse>['send']>[0];

export class WatchStream implements StreamHandler<WatchRequest> {
  readonly #member: V3Member;
  readonly #client: StreamClient<WatchResponse>;
  readonly #caller: Caller;
  readonly #onClosed: () => void;
  readonly #watches = new Map<number, Watch>();
  #nextId = 0;
  /** Responses that are queued because of backpressure. */
  #queue: Iterator<Response>[] = [];
  #isBlocked = false;
  #pendingEvents = 0;

  constructor(
    member: V3Member,
    client: StreamClient<WatchResponse>,
    caller: Caller,
    onClosed: () => void,
  ) {
    this.#member = member;
    this.#client = client;
    this.#caller = caller;
    this.#onClosed = onClosed;
  }

  get watchers(): readonly Watcher[] {
    return [...this.#watches.values()].map(({ watcher }) => watcher);
  }

  get pendingEvents(): number {
    return this.#pendingEvents;
  }

  receive({ createRequest, cancelRequest, progressRequest }: WatchRequest): void {
    if (createRequest !== undefined) this.#create(createRequest);
    else if (cancelRequest !== undefined) this.#cancel(cancelRequest.watchId);
    else if (progressRequest !== undefined) this.#sendProgress();
  }

  resume(): void {
    this.#isBlocked = false;
    this.#flushQueue();
    for (const watch of this.#watches.values()) this.#catchUp(watch);
  }

  onClose(): void {
    for (const { watcher } of this.#watches.values()) watcher.close();
    this.#watches.clear();
    this.#queue = [];
    this.#pendingEvents = 0;
    this.#onClosed();
  }

  fail(error: unknown): void {
    this.#client.fail(error);
    this.onClose();
  }

  /**
   * Sends a progress notification to each watch that has `progressNotify` set and has had no event
   * since the last call.
   */
  notifyIdleWatches(): void {
    for (const watch of this.#watches.values()) {
      const isUpToDate =
        !watch.watcher.isBehind && !this.#isBlocked && this.#hasReachedStart(watch);
      if (watch.isIdle && watch.request.progressNotify && isUpToDate) {
        this.#send({ watchId: watch.id });
      }
      watch.isIdle = true;
    }
  }

  #create(request: WatchCreateRequest): void {
    const reason = this.#validate(request);
    const id = reason === undefined ? this.#assignId(request.watchId) : undefined;
    if (id === undefined) {
      const cancelReason = reason ?? etcdError('duplicateWatchId').message;
      this.#send({ watchId: noWatchId, created: true, canceled: true, cancelReason });
      return;
    }
    this.#send({ watchId: id, created: true });
    const watcher = this.#member.machine.store.watch(request, {
      onEvents: (events, revision) => this.#sendEvents(watch, events, revision),
      // Catch up asynchronously, because this callback runs during a write and must not delay it.
      onBehind: () => this.#scheduleCatchUp(watch),
    });
    const watch: Watch = { id, request, watcher, isIdle: true, isReading: false };
    this.#watches.set(id, watch);
    if (this.#isBlocked) watcher.pause();
    else this.#catchUp(watch);
  }

  #validate(request: WatchCreateRequest): string | undefined {
    if (request.startRevision < 0) return etcdError('compacted').message;
    const { authenticator, machine } = this.#member;
    try {
      // An empty key means the smallest possible key.
      const keys = request.key === '' ? { ...request, key: '\0' } : request;
      throwIfRejected(
        machine.access.refusalOfRange(authenticator.authenticate(this.#caller), keys),
      );
    } catch (error) {
      if (error instanceof GrpcError) return formatGoError(error);
      throw error;
    }
    return checkWatch(request) === undefined ? undefined : etcdError('emptyRange').message;
  }

  /**
   * Returns the ID for a new watch, generating one if `requestedId` is 0. Returns undefined if the
   * requested ID is in use or reserved.
   */
  #assignId(requestedId: number): number | undefined {
    if (requestedId === 0) return this.#newId();
    return requestedId === noWatchId || this.#watches.has(requestedId) ? undefined : requestedId;
  }

  /** Generates a watch ID, and never the same one twice. */
  #newId(): number {
    while (this.#watches.has(this.#nextId)) this.#nextId += 1;
    this.#nextId += 1;
    return this.#nextId - 1;
  }

  #cancel(id: number): void {
    const watch = this.#watches.get(id);
    if (watch === undefined) return;
    watch.watcher.close();
    this.#watches.delete(id);
    this.#send({ watchId: id, canceled: true });
  }

  /**
   * Responds to a progress request, but only if every watch is up to date. The response guarantees
   * that all events up to its revision have been sent.
   */
  #sendProgress(): void {
    const { revision } = this.#member.machine.store;
    const isUpToDate = (watch: Watch): boolean =>
      !watch.watcher.isBehind &&
      this.#hasReachedStart(watch) &&
      watch.watcher.nextRevision === revision + 1;
    if (!this.#isBlocked && [...this.#watches.values()].every(isUpToDate)) {
      this.#send({ watchId: noWatchId });
    }
  }

  /**
   * Returns whether the store has reached the watch's start revision. Until then, the watch must
   * get no progress notification. Its client may have come from a member that is further ahead, and
   * the notification would move it back to an older revision.
   */
  #hasReachedStart({ request }: Watch): boolean {
    return this.#member.machine.store.revision >= request.startRevision;
  }

  /** Sends a watch's missed events from the history, until it has caught up or the client applies backpressure. */
  #catchUp(watch: Watch): void {
    const { watcher } = watch;
    if (watch.isReading || this.#isBlocked || !watcher.isBehind) return;
    watch.isReading = true;
    const readResult = this.#member.machine.scheduler.run(watcher.readInParts(catchUpBytes));
    const finished = whenDone(readResult, (result) => {
      watch.isReading = false;
      this.#handleReadResult(watch, result);
      // The client may have applied backpressure while the history was being read.
      if (this.#isBlocked) watcher.pause();
      else if (watcher.isBehind) this.#scheduleCatchUp(watch);
    });
    if (finished instanceof Promise) finished.catch((error: unknown) => this.fail(error));
  }

  #scheduleCatchUp(watch: Watch): void {
    void this.#member.machine.scheduler.next().then(() => this.#catchUp(watch));
  }

  #handleReadResult(watch: Watch, result: WatchReadResult): void {
    // The watch may have been canceled while the history was being read.
    if (this.#watches.get(watch.id) !== watch) return;
    if (result.kind === 'compacted') {
      this.#watches.delete(watch.id);
      const { compactRevision } = result;
      const header = this.#member.header(0);
      this.#deliver({ header, watchId: watch.id, canceled: true, compactRevision });
    } else if (result.events.length > 0) {
      this.#sendEvents(watch, result.events, this.#member.machine.store.revision);
    }
  }

  #sendEvents(watch: Watch, events: readonly Event[], revision: number): void {
    watch.isIdle = false;
    this.#pendingEvents += events.length;
    const response = { header: this.#member.header(revision), watchId: watch.id };
    if (watch.request.fragment) {
      this.#queue.push(splitIntoFragments(response, events));
      this.#flushQueue();
    } else this.#deliver({ ...response, fragment: false, events });
  }

  #send(response: Omit<Response, 'header'>): void {
    this.#deliver({
      header: this.#member.header(this.#member.machine.store.revision),
      ...response,
    });
  }

  #deliver(response: Response): void {
    if (this.#queue.length > 0) this.#queue.push([response].values());
    else this.#write(response);
  }

  /**
   * Sends queued responses until the client applies backpressure. Fragments are created only when
   * they are sent.
   */
  #flushQueue(): void {
    while (!this.#isBlocked && this.#queue.length > 0) {
      const next = this.#queue[0]?.next();
      if (next === undefined || next.done === true) this.#queue.shift();
      else this.#write(next.value);
    }
  }

  #write(response: Response): void {
    const { length = 0 } = response.events ?? {};
    this.#pendingEvents -= length;
    this.#member.counters.events += length;
    if (this.#client.send(response) || this.#isBlocked) return;
    this.#isBlocked = true;
    for (const { watcher } of this.#watches.values()) watcher.pause();
  }
}

/**
 * The maximum size of a fragment: as in etcd, the maximum request size plus 512 KiB. Some clients
 * reject larger messages.
 */
const fragmentBytesMax = 2 * 1024 * 1024;
/** An upper bound for the numeric fields and tags of an event. */
const eventOverheadBytes = 100;

/** Splits events into responses below `fragmentBytesMax`. A single larger event is sent on its own. */
function* splitIntoFragments(response: Response, events: readonly Event[]): Generator<Response> {
  let start = 0;
  while (start < events.length) {
    let end = start;
    let bytes = 0;
    for (; end < events.length; end += 1) {
      bytes += estimateBytes(events[end] as Event);
      if (end > start && bytes >= fragmentBytesMax) break;
    }
    yield { ...response, fragment: end < events.length, events: events.slice(start, end) };
    start = end;
  }
}

function estimateBytes({ kv, prevKv }: Event): number {
  const prevKvBytes = prevKv === undefined ? 0 : prevKv.key.length + prevKv.value.length;
  return eventOverheadBytes + kv.key.length + kv.value.length + prevKvBytes;
}
