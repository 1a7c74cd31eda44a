// Streams large listings, rendering them as the client reads. Each event-loop iteration advances
// one response by a few chunks, and only if its client has consumed the previous ones. This keeps
// the member responsive and bounds the memory per response.
import type { Clock } from '@corral/kit';
import type { Listing } from '@corral/v2-store';
import type { ListingRenderer } from '../encoding/render.js';
import type { ResponseSink } from '../http/response-stream.js';

/**
 * The length of a chunk. Longer strings would go to V8's large object space, where allocation is
 * several times slower.
 */
const chunkLength = 120 * 1024;
/** The number of chunks written per event-loop iteration. Rendering them takes about a millisecond. */
const chunksPerIteration = 2;
/**
 * Maximum number of concurrent large responses. Each one keeps in memory the child lists of the
 * directories that it is traversing.
 */
const responsesMax = 64;
/** How long a client may stop reading before its response can be aborted to make room for a new one. */
const stalledMs = 10_000;

type LargeResponsesOptions = {
  readonly clock: Clock;
  /** Runs a function after pending I/O has been processed. Default: `setImmediate`. */
  readonly defer?: ((run: () => void) => void) | undefined;
};

export class LargeResponses {
  readonly #clock: Clock;
  readonly #defer: (run: () => void) => void;
  readonly #openResponses = new Set<LargeResponse>();
  /** Responses whose clients can take more data, in round-robin order. */
  readonly #writableResponses = new Set<LargeResponse>();
  #isScheduled = false;

  constructor({ clock, defer = setImmediate }: LargeResponsesOptions) {
    this.#clock = clock;
    this.#defer = defer;
  }

  get size(): number {
    return this.#openResponses.size;
  }

  /**
   * Creates a response that sends `firstChunk` and then streams the rest of `listing`. Later writes
   * to the store do not affect it. Returns undefined if too many responses are open.
   */
  open(listing: Listing, renderer: ListingRenderer, firstChunk: string): LargeResponse | undefined {
    if (this.#openResponses.size >= responsesMax) this.#evictStalled();
    if (this.#openResponses.size >= responsesMax) return undefined;
    const response = new LargeResponse(listing, renderer, firstChunk, (isWritable) => {
      response.blockedSince = isWritable ? undefined : this.#clock.now();
      if (isWritable) this.#writableResponses.add(response);
      if (response.isDone) this.#remove(response);
      else if (isWritable) this.#schedule();
    });
    this.#openResponses.add(response);
    return response;
  }

  #evictStalled(): void {
    let slowest: LargeResponse | undefined;
    for (const response of this.#openResponses) {
      const { blockedSince = Infinity } = response;
      if (blockedSince < (slowest?.blockedSince ?? Infinity)) slowest = response;
    }
    const oldestBlockedSince = slowest?.blockedSince ?? Infinity;
    if (this.#clock.now() - oldestBlockedSince > stalledMs) slowest?.abort();
  }

  #remove(response: LargeResponse): void {
    this.#openResponses.delete(response);
    this.#writableResponses.delete(response);
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#defer(() => {
      this.#isScheduled = false;
      const [response] = this.#writableResponses;
      if (response === undefined) return;
      this.#writableResponses.delete(response);
      response.writeNextChunks();
      if (this.#writableResponses.size > 0) this.#schedule();
    });
  }
}

/** A streamed listing. Its owner must call either `start` or `abort`. */
export class LargeResponse {
  isDone = false;
  /** When the client stopped reading, or undefined if it is keeping up. */
  blockedSince: number | undefined;
  readonly #listing: Listing;
  readonly #renderer: ListingRenderer;
  readonly #firstChunk: string;
  readonly #onChange: (isWritable: boolean) => void;
  #sink: ResponseSink | undefined;

  constructor(
    listing: Listing,
    renderer: ListingRenderer,
    firstChunk: string,
    onChange: (isWritable: boolean) => void,
  ) {
    this.#listing = listing;
    this.#renderer = renderer;
    this.#firstChunk = firstChunk;
    this.#onChange = onChange;
    listing.hold(this.abort);
  }

  start(sink: ResponseSink, headers: string[]): void {
    this.#sink = sink;
    if (sink.stream.destroyed) {
      this.abort();
      return;
    }
    sink.stream.on('drain', this.#onDrain);
    sink.stream.on('close', this.abort);
    sink.begin(headers);
    sink.write(Buffer.from(this.#firstChunk));
    this.#reportWritability();
  }

  writeNextChunks(): void {
    for (let remaining = chunksPerIteration; remaining > 0; remaining -= 1) {
      const chunk = this.#renderer.next(chunkLength);
      if (this.#renderer.isDone) {
        const sink = this.#sink;
        this.#finish();
        sink?.end(Buffer.from(chunk));
        return;
      }
      if (chunk !== '') this.#sink?.write(Buffer.from(chunk));
    }
    this.#reportWritability();
  }

  /** Abandons the response, because the client has gone or the response was evicted. */
  readonly abort = (): void => {
    if (this.isDone) return;
    const sink = this.#sink;
    this.#finish();
    sink?.destroy();
  };

  /**
   * Tells the scheduler whether the client can take more data. If it cannot, the 'drain' event
   * resumes the response later.
   */
  #reportWritability(): void {
    this.#onChange(this.#sink?.stream.writableNeedDrain === false);
  }

  readonly #onDrain = (): void => {
    this.#onChange(true);
  };

  #finish(): void {
    this.isDone = true;
    this.#listing.end();
    this.#sink?.stream.off('drain', this.#onDrain);
    this.#sink?.stream.off('close', this.abort);
    this.#onChange(false);
  }
}
