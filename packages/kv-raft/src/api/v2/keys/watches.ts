// Serves v2 watches over HTTP. The response headers are sent immediately, and events follow.
// Delivery yields to the event loop regularly, so that thousands of watchers or a long history do
// not delay Raft heartbeats. To lower the cost, each event is rendered once for all watchers, and a
// watch's queued events are batched into one write.
import type { Clock } from '@corral/kit';
import type { Event, Watcher } from '@corral/v2-store';
import type { Backend } from '../../../member/common/backend.js';
import type { KeyParams } from './keys-params.js';
import { renderEvent } from '../encoding/render.js';
import {
  apiErrorResponse,
  failureToApiError,
  fromStoreError,
  keyResponseHeaders,
} from '../http/responses.js';
import type { BufferedResponse } from '../http/responses.js';
import type { ResponseSink } from '../http/response-stream.js';

type OpenWatch = {
  readonly sink: ResponseSink;
  readonly stream: boolean;
  watcher: Watcher | undefined;
  isEnded: boolean;
  /**
   * Events that have not been sent yet. An undefined entry means that later events were lost: the
   * watch ends there, and the client must reconnect.
   */
  pendingEvents: (Event | undefined)[];
  /**
   * The number of pending events that were replayed from the store's event history. They take no
   * extra memory, because the history also holds them.
   */
  replayedEventCount: number;
  /** Estimated size of the pending events that did not come from the history. */
  liveEventBytes: number;
  /** True while the watch waits for its stream to drain. */
  isBlocked: boolean;
};

/** The number of watches that are served before yielding to the event loop. */
const watchesPerFlush = 256;
/** The approximate number of bytes that are written before yielding to the event loop. */
const bytesPerFlush = 512 * 1024;
/** The approximate maximum size of one write to a watch. */
const chunkBytes = 128 * 1024;
/** A streaming watch whose client lags by more than this is closed. The client can resume from its last index. */
const backlogBytesMax = 4 * 1024 * 1024;

type WatchManagerOptions = {
  readonly backend: Backend;
  readonly clock: Clock;
  /** Maximum number of concurrent watches; 0 means no limit. */
  readonly openMax: number;
  /** Schedules the next flush to run after pending I/O has been processed. Default: `setImmediate`. */
  readonly defer?: ((run: () => void) => void) | undefined;
  readonly onOpen: () => void;
};

export class WatchManager {
  readonly #options: WatchManagerOptions;
  readonly #openWatches = new Set<OpenWatch>();
  readonly #defer: (run: () => void) => void;
  readonly #renderedEvents = new WeakMap<Event, Buffer>();
  /** Watches with pending events, in round-robin order. */
  readonly #readyWatches = new Set<OpenWatch>();
  #isFlushScheduled = false;

  constructor(options: WatchManagerOptions) {
    this.#options = options;
    this.#defer = options.defer ?? setImmediate;
  }

  /** Returns an error response if the watch cannot be started. */
  open(sink: ResponseSink, path: string, params: KeyParams): BufferedResponse | undefined {
    const { recursive, stream, waitIndex: sinceIndex } = params;
    const { backend, openMax, onOpen } = this.#options;
    if (openMax > 0 && this.#openWatches.size >= openMax) {
      return apiErrorResponse(backend, failureToApiError('E_RAFT_TOO_MANY_REQUESTS'), 503);
    }
    const watch: OpenWatch = {
      sink,
      stream,
      watcher: undefined,
      isEnded: false,
      pendingEvents: [],
      replayedEventCount: 0,
      liveEventBytes: 0,
      isBlocked: false,
    };
    const startIndex = backend.store.index;
    const headers = keyResponseHeaders(backend, startIndex);
    const result = backend.store.watch(
      { path, recursive, stream, sinceIndex },
      (event) => this.#deliver(watch, event),
      () => this.#deliver(watch, undefined),
    );
    if (!result.ok) return apiErrorResponse(backend, fromStoreError(result.error));
    watch.watcher = result.watcher;
    watch.replayedEventCount = watch.pendingEvents.length;
    this.#openWatches.add(watch);
    onOpen();
    sink.begin(headers);
    sink.onGone(() => this.#finish(watch));
    return undefined;
  }

  get size(): number {
    return this.#openWatches.size;
  }

  /**
   * Ends all watches, so that clients reconnect and resume by index. Pending events are sent first.
   * Otherwise a client would get an empty response, and conclude that nothing happened up to the
   * X-Etcd-Index header.
   */
  close(): void {
    this.#readyWatches.clear();
    for (const watch of [...this.#openWatches]) {
      while (!watch.isEnded && watch.pendingEvents.length > 0) this.#write(watch);
      this.#finish(watch);
    }
  }

  #deliver(watch: OpenWatch, event: Event | undefined): void {
    watch.pendingEvents.push(event);
    if (watch.watcher !== undefined && event !== undefined)
      watch.liveEventBytes += estimateBytes(event);
    if (watch.stream && watch.liveEventBytes + watch.sink.backlogBytes > backlogBytesMax) {
      this.#unregister(watch);
      watch.sink.destroy();
    } else if (!watch.isBlocked) {
      this.#scheduleFlush(watch);
    }
  }

  #scheduleFlush(watch: OpenWatch): void {
    this.#readyWatches.add(watch);
    if (this.#isFlushScheduled) return;
    this.#isFlushScheduled = true;
    this.#defer(() => this.#flush());
  }

  #flush(): void {
    let servedCount = 0;
    let bytes = 0;
    for (const watch of this.#readyWatches) {
      this.#readyWatches.delete(watch);
      bytes += this.#write(watch);
      if (watch.pendingEvents.length > 0) this.#requeue(watch);
      servedCount += 1;
      if (servedCount >= watchesPerFlush || bytes >= bytesPerFlush) break;
    }
    if (this.#readyWatches.size > 0) this.#defer(() => this.#flush());
    else this.#isFlushScheduled = false;
  }

  /** Schedules the next write for a watch that still has pending events, waiting for 'drain' if necessary. */
  #requeue(watch: OpenWatch): void {
    const { stream } = watch.sink;
    if (watch.isEnded) return;
    if (!stream.writableNeedDrain) {
      this.#readyWatches.add(watch);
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
    const { pendingEvents, sink, stream } = watch;
    if (watch.isEnded) return 0;
    const [next] = pendingEvents;
    if (!stream && next !== undefined) {
      const event = this.#render(next);
      this.#unregister(watch);
      sink.end(event);
      return event.length;
    }
    const chunks: Buffer[] = [];
    let bytes = 0;
    let sentCount = 0;
    for (; sentCount < pendingEvents.length && bytes < chunkBytes; sentCount += 1) {
      const event = pendingEvents[sentCount];
      if (event === undefined) break;
      const chunk = this.#render(event);
      chunks.push(chunk);
      bytes += chunk.length;
      if (watch.replayedEventCount > 0) watch.replayedEventCount -= 1;
      else watch.liveEventBytes -= estimateBytes(event);
    }
    const [first] = chunks;
    if (first !== undefined) sink.write(chunks.length === 1 ? first : Buffer.concat(chunks));
    watch.pendingEvents = pendingEvents.slice(sentCount);
    if (sentCount < pendingEvents.length && pendingEvents[sentCount] === undefined)
      this.#finish(watch);
    return bytes;
  }

  #render(event: Event): Buffer {
    let bytes = this.#renderedEvents.get(event);
    if (bytes === undefined) {
      bytes = Buffer.from(renderEvent(event, this.#options.clock.wallTime()));
      this.#renderedEvents.set(event, bytes);
    }
    return bytes;
  }

  #finish(watch: OpenWatch): void {
    if (watch.isEnded) return;
    this.#unregister(watch);
    watch.sink.end();
  }

  #unregister(watch: OpenWatch): void {
    if (watch.isEnded) return;
    watch.isEnded = true;
    watch.watcher?.close();
    this.#openWatches.delete(watch);
  }
}

function estimateBytes({ node, prevNode }: Event): number {
  return 200 + (node.value?.length ?? 0) + (prevNode?.value?.length ?? 0);
}
