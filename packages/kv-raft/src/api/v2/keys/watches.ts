// Serves v2 watches over HTTP. The response headers are sent immediately, and events follow.
// Delivery yields to the event loop regularly, so that thousands of watchers or a long history do
// not delay Raft heartbeats. To lower the cost, each event is rendered once for all watchers, and a
// watch's queued events are batched into one write.
import type { Clock } from '@corral/kit';
import type { Event, Watcher } from '@corral/store';
import type { Backend } from '../../../member/common/backend.js';
import type { KeyParams } from './keys-params.js';
import { renderEvent } from '../encoding/render.js';
import { apiErrorResponse, failureError, fromStoreError, stateHeaders } from '../http/responses.js';
import type { BufferedResponse } from '../http/responses.js';
import type { WatchReader } from '../http/response-stream.js';

type OpenWatch = {
  readonly reader: WatchReader;
  readonly stream: boolean;
  watcher: Watcher | undefined;
  isEnded: boolean;
  /**
   * Events that have not been sent yet. An undefined entry means that later events were lost: the
   * watch ends there, and the client must reconnect.
   */
  pending: (Event | undefined)[];
  /**
   * The number of pending events that were replayed from the store's event history. They take no
   * extra memory, because the history also holds them.
   */
  historyCount: number;
  /** Estimated size of the pending events that did not come from the history. */
  liveEventBytes: number;
  /** True while the watch waits for its stream to drain. */
  isBlocked: boolean;
};

/** The number of watches that are served before yielding to the event loop. */
const watchesPerSlice = 256;
/** The approximate number of bytes that are written before yielding to the event loop. */
const bytesPerSlice = 512 * 1024;
/** The approximate maximum size of one write to a watch. */
const chunkBytes = 128 * 1024;
/** A streaming watch whose client lags by more than this is closed. The client can resume from its last index. */
const backlogBytesMax = 4 * 1024 * 1024;

export type WatchesOptions = {
  readonly backend: Backend;
  readonly clock: Clock;
  /** Maximum number of concurrent watches; 0 means no limit. */
  readonly openMax: number;
  /** Schedules the next flush to run after pending I/O has been processed. Default: `setImmediate`. */
  readonly defer?: ((run: () => void) => void) | undefined;
  /** Called for each new watch. */
  readonly onOpen: () => void;
};

export class Watches {
  readonly #options: WatchesOptions;
  readonly #open = new Set<OpenWatch>();
  readonly #defer: (run: () => void) => void;
  readonly #rendered = new WeakMap<Event, Buffer>();
  /** Watches with pending events, in round-robin order. */
  readonly #ready = new Set<OpenWatch>();
  #isFlushScheduled = false;

  constructor(options: WatchesOptions) {
    this.#options = options;
    this.#defer = options.defer ?? setImmediate;
  }

  /** Starts a watch that streams to `sink`. Returns an error response if the watch cannot be started. */
  open(reader: WatchReader, path: string, params: KeyParams): BufferedResponse | undefined {
    const { recursive, stream, waitIndex: sinceIndex } = params;
    const { backend, openMax, onOpen } = this.#options;
    if (openMax > 0 && this.#open.size >= openMax) {
      return apiErrorResponse(backend, failureError('E_RAFT_TOO_MANY_REQUESTS'), 503);
    }
    const watch: OpenWatch = {
      reader,
      stream,
      watcher: undefined,
      isEnded: false,
      pending: [],
      historyCount: 0,
      liveEventBytes: 0,
      isBlocked: false,
    };
    const startIndex = backend.store.index;
    const headers = stateHeaders(backend, startIndex);
    const result = backend.store.watch(
      { path, recursive, stream, sinceIndex },
      (event) => this.#deliver(watch, event),
      () => this.#deliver(watch, undefined),
    );
    if (!result.ok) return apiErrorResponse(backend, fromStoreError(result.error));
    watch.watcher = result.watcher;
    watch.historyCount = watch.pending.length;
    this.#open.add(watch);
    onOpen();
    reader.begin(headers);
    reader.onGone(() => this.#finish(watch));
    return undefined;
  }

  get size(): number {
    return this.#open.size;
  }

  /**
   * Ends all watches, so that clients reconnect and resume by index. Pending events are sent first.
   * Otherwise a client would get an empty response, and conclude that nothing happened up to the
   * X-Etcd-Index header.
   */
  close(): void {
    this.#ready.clear();
    for (const watch of [...this.#open]) {
      while (!watch.isEnded && watch.pending.length > 0) this.#write(watch);
      this.#finish(watch);
    }
  }

  #deliver(watch: OpenWatch, event: Event | undefined): void {
    watch.pending.push(event);
    if (watch.watcher !== undefined && event !== undefined)
      watch.liveEventBytes += estimateBytes(event);
    if (watch.stream && watch.liveEventBytes + watch.reader.backlogBytes > backlogBytesMax) {
      this.#unregister(watch);
      watch.reader.destroy();
    } else if (!watch.isBlocked) {
      this.#scheduleFlush(watch);
    }
  }

  #scheduleFlush(watch: OpenWatch): void {
    this.#ready.add(watch);
    if (this.#isFlushScheduled) return;
    this.#isFlushScheduled = true;
    this.#defer(() => this.#flushSlice());
  }

  #flushSlice(): void {
    let servedCount = 0;
    let bytes = 0;
    for (const watch of this.#ready) {
      this.#ready.delete(watch);
      bytes += this.#write(watch);
      if (watch.pending.length > 0) this.#requeue(watch);
      servedCount += 1;
      if (servedCount >= watchesPerSlice || bytes >= bytesPerSlice) break;
    }
    if (this.#ready.size > 0) this.#defer(() => this.#flushSlice());
    else this.#isFlushScheduled = false;
  }

  /** Schedules the next write for a watch that still has pending events, waiting for 'drain' if necessary. */
  #requeue(watch: OpenWatch): void {
    const { stream } = watch.reader;
    if (watch.isEnded) return;
    if (!stream.writableNeedDrain) {
      this.#ready.add(watch);
      return;
    }
    watch.isBlocked = true;
    stream.once('drain', () => {
      watch.isBlocked = false;
      this.#scheduleFlush(watch);
    });
  }

  /** Sends the watch's next batch of pending events, and returns the number of bytes written. */
  #write(watch: OpenWatch): number {
    const { pending, reader, stream } = watch;
    if (watch.isEnded) return 0;
    const [next] = pending;
    if (!stream && next !== undefined) {
      const event = this.#render(next);
      this.#unregister(watch);
      reader.end(event);
      return event.length;
    }
    const chunks: Buffer[] = [];
    let bytes = 0;
    let sentCount = 0;
    for (; sentCount < pending.length && bytes < chunkBytes; sentCount += 1) {
      const event = pending[sentCount];
      if (event === undefined) break;
      const chunk = this.#render(event);
      chunks.push(chunk);
      bytes += chunk.length;
      if (watch.historyCount > 0) watch.historyCount -= 1;
      else watch.liveEventBytes -= estimateBytes(event);
    }
    const [first] = chunks;
    if (first !== undefined) reader.write(chunks.length === 1 ? first : Buffer.concat(chunks));
    watch.pending = pending.slice(sentCount);
    if (sentCount < pending.length && pending[sentCount] === undefined) this.#finish(watch);
    return bytes;
  }

  #render(event: Event): Buffer {
    let bytes = this.#rendered.get(event);
    if (bytes === undefined) {
      bytes = Buffer.from(renderEvent(event, this.#options.clock.wallTime()));
      this.#rendered.set(event, bytes);
    }
    return bytes;
  }

  #finish(watch: OpenWatch): void {
    if (watch.isEnded) return;
    this.#unregister(watch);
    watch.reader.end();
  }

  #unregister(watch: OpenWatch): void {
    if (watch.isEnded) return;
    watch.isEnded = true;
    watch.watcher?.close();
    this.#open.delete(watch);
  }
}

/** Estimates the memory that a queued event occupies. */
function estimateBytes({ node, prevNode }: Event): number {
  return 200 + (node.value?.length ?? 0) + (prevNode?.value?.length ?? 0);
}
