// Serves v2 watches over HTTP. The response head is sent at once, and events follow. Each event is
// rendered once for all watchers. Delivery runs in slices, so that thousands of watchers or a long
// history do not delay Raft heartbeats. Events that queue up for one watch are sent in a single
// write, up to a size limit, which lowers the cost per event.
import type { Clock } from '@corral/kit';
import type { Event, Watcher } from '@corral/store';
import type { Backend } from '../../member/backend.js';
import type { KeyParams } from './keys-params.js';
import { renderEvent } from './render.js';
import { apiErrorAnswer, failureError, fromStoreError, stateHeaders } from './reply.js';
import type { Answer } from './reply.js';
import type { WatchReader } from './watch-reader.js';

type Open = {
  readonly reader: WatchReader;
  readonly stream: boolean;
  watcher: Watcher | undefined;
  ended: boolean;
  /**
   * Events that have not been sent yet. An undefined entry means that later events were lost: the
   * watch ends there, and the client must reconnect.
   */
  pending: (Event | undefined)[];
  /**
   * How many of the pending events were replayed from the history. They take no extra memory,
   * because the history holds them too.
   */
  past: number;
  /** Estimated size of the pending events that did not come from the history. */
  newsBytes: number;
  /** True while the watch waits for its stream to drain. */
  waits: boolean;
};

/** The number of watches that are served before yielding to the event loop. */
const sliceSize = 256;
/** The approximate number of bytes that are written before yielding to the event loop. */
const sliceBytes = 512 * 1024;
/** The approximate maximum size of one write to a watch. */
const pieceBytes = 128 * 1024;
/** A streaming watch whose client lags by more than this is closed. The client can resume from its last index. */
const backlogBytesMax = 4 * 1024 * 1024;

export type WatchesOptions = {
  readonly backend: Backend;
  readonly clock: Clock;
  /** Maximum number of concurrent watches; 0 means no limit. */
  readonly openMax: number;
  /** Runs a slice after pending I/O has been processed. Default: `setImmediate`. */
  readonly defer?: ((run: () => void) => void) | undefined;
  /** Called for each new watch. */
  readonly onOpen: () => void;
};

export class Watches {
  readonly #options: WatchesOptions;
  readonly #open = new Set<Open>();
  readonly #defer: (run: () => void) => void;
  readonly #rendered = new WeakMap<Event, Buffer>();
  /** Watches with pending events, in round-robin order. */
  readonly #due = new Set<Open>();
  #draining = false;

  constructor(options: WatchesOptions) {
    this.#options = options;
    this.#defer = options.defer ?? setImmediate;
  }

  /** Starts a watch that streams to `reader`. Returns an error response if the watch cannot be started. */
  open(reader: WatchReader, path: string, params: KeyParams): Answer | undefined {
    const { recursive, stream, waitIndex: sinceIndex } = params;
    const { backend, openMax, onOpen } = this.#options;
    if (openMax > 0 && this.#open.size >= openMax) {
      return apiErrorAnswer(backend, failureError('E_RAFT_TOO_MANY_REQUESTS'), 503);
    }
    const open: Open = {
      reader,
      stream,
      watcher: undefined,
      ended: false,
      pending: [],
      past: 0,
      newsBytes: 0,
      waits: false,
    };
    const startIndex = backend.store.index;
    const headers = stateHeaders(backend, startIndex);
    const result = backend.store.watch(
      { path, recursive, stream, sinceIndex },
      (event) => this.#deliver(open, event),
      () => this.#deliver(open, undefined),
    );
    if (!result.ok) return apiErrorAnswer(backend, fromStoreError(result.error));
    open.watcher = result.watcher;
    open.past = open.pending.length;
    this.#open.add(open);
    onOpen();
    reader.begin(headers);
    reader.onGone(() => this.#finish(open));
    return undefined;
  }

  get size(): number {
    return this.#open.size;
  }

  /**
   * Ends all watches; clients resume by index. Pending events are sent first, because an empty
   * response means that nothing happened up to the index in its head.
   */
  close(): void {
    this.#due.clear();
    for (const open of [...this.#open]) {
      while (!open.ended && open.pending.length > 0) this.#write(open);
      this.#finish(open);
    }
  }

  #deliver(to: Open, event: Event | undefined): void {
    to.pending.push(event);
    if (to.watcher !== undefined && event !== undefined) to.newsBytes += bytesOf(event);
    if (to.stream && to.newsBytes + to.reader.backlogBytes > backlogBytesMax) {
      this.#end(to);
      to.reader.destroy();
    } else if (!to.waits) {
      this.#dueSoon(to);
    }
  }

  #dueSoon(open: Open): void {
    this.#due.add(open);
    if (this.#draining) return;
    this.#draining = true;
    this.#defer(() => this.#drain());
  }

  #drain(): void {
    let served = 0;
    let bytes = 0;
    for (const open of this.#due) {
      this.#due.delete(open);
      bytes += this.#write(open);
      if (open.pending.length > 0) this.#goOn(open);
      served += 1;
      if (served >= sliceSize || bytes >= sliceBytes) break;
    }
    if (this.#due.size > 0) this.#defer(() => this.#drain());
    else this.#draining = false;
  }

  /** Schedules the next write for a watch that still has pending events, waiting for 'drain' if necessary. */
  #goOn(open: Open): void {
    const { stream } = open.reader;
    if (open.ended) return;
    if (!stream.writableNeedDrain) {
      this.#due.add(open);
      return;
    }
    open.waits = true;
    stream.once('drain', () => {
      open.waits = false;
      this.#dueSoon(open);
    });
  }

  /** Returns the number of bytes written. */
  #write(to: Open): number {
    const { pending, reader, stream } = to;
    if (to.ended) return 0;
    const [next] = pending;
    if (!stream && next !== undefined) {
      const event = this.#render(next);
      this.#end(to);
      reader.end(event);
      return event.length;
    }
    const pieces: Buffer[] = [];
    let bytes = 0;
    let told = 0;
    for (; told < pending.length && bytes < pieceBytes; told += 1) {
      const event = pending[told];
      if (event === undefined) break;
      const piece = this.#render(event);
      pieces.push(piece);
      bytes += piece.length;
      if (to.past > 0) to.past -= 1;
      else to.newsBytes -= bytesOf(event);
    }
    const [first] = pieces;
    if (first !== undefined) reader.write(pieces.length === 1 ? first : Buffer.concat(pieces));
    to.pending = pending.slice(told);
    if (told < pending.length && pending[told] === undefined) this.#finish(to);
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

  #finish(open: Open): void {
    if (open.ended) return;
    this.#end(open);
    open.reader.end();
  }

  #end(open: Open): void {
    if (open.ended) return;
    open.ended = true;
    open.watcher?.close();
    this.#open.delete(open);
  }
}

/** Estimates the memory that a queued event occupies. */
function bytesOf({ node, prevNode }: Event): number {
  return 200 + (node.value?.length ?? 0) + (prevNode?.value?.length ?? 0);
}
