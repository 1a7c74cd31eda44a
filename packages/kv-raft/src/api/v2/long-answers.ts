// Streams large listings, rendering them as the client reads. Each event-loop iteration advances
// one response by a few chunks, and only if its client has consumed the previous ones. This keeps
// the member responsive and bounds the memory per response.
import type { Clock } from '@corral/kit';
import type { Listing } from '@corral/store';
import type { ListingText } from './render.js';
import type { WatchReader } from './watch-reader.js';

/** V8 allocates longer strings in its large object space, which is several times more expensive. */
const pieceLength = 120 * 1024;
/** Rendering this many chunks takes about a millisecond. */
const piecesPerTurn = 2;
/**
 * Limit on a member's concurrent large responses. Each holds the child lists of the directories
 * that it is traversing.
 */
const answersMax = 64;
/** At the limit, a response whose client has read nothing for this long is aborted to make room for a new one. */
const stalledMs = 10_000;

export type LongAnswersOptions = {
  readonly clock: Clock;
  /** Runs a function after pending I/O has been processed. Default: `setImmediate`. */
  readonly defer?: ((run: () => void) => void) | undefined;
};

export class LongAnswers {
  readonly #clock: Clock;
  readonly #defer: (run: () => void) => void;
  readonly #open = new Set<LongAnswer>();
  /** Responses whose clients can take more data, in round-robin order. */
  readonly #due = new Set<LongAnswer>();
  #isScheduled = false;

  constructor({ clock, defer = setImmediate }: LongAnswersOptions) {
    this.#clock = clock;
    this.#defer = defer;
  }

  get size(): number {
    return this.#open.size;
  }

  /**
   * Pins the listing at its current state, so that the text after `firstChunk` can be streamed.
   * Returns undefined if too many responses are open.
   */
  hold(listing: Listing, text: ListingText, first: string): LongAnswer | undefined {
    if (this.#open.size >= answersMax) this.#makeRoom();
    if (this.#open.size >= answersMax) return undefined;
    const answer = new LongAnswer(listing, text, first, (isRead) => {
      answer.waitsSince = isRead ? undefined : this.#clock.now();
      if (isRead) this.#due.add(answer);
      if (answer.isOver) this.#forget(answer);
      else if (isRead) this.#schedule();
    });
    this.#open.add(answer);
    return answer;
  }

  #makeRoom(): void {
    let slowest: LongAnswer | undefined;
    for (const answer of this.#open) {
      const { waitsSince = Infinity } = answer;
      if (waitsSince < (slowest?.waitsSince ?? Infinity)) slowest = answer;
    }
    const since = slowest?.waitsSince ?? Infinity;
    if (this.#clock.now() - since > stalledMs) slowest?.breakOff();
  }

  #forget(answer: LongAnswer): void {
    this.#open.delete(answer);
    this.#due.delete(answer);
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#defer(() => {
      this.#isScheduled = false;
      const [answer] = this.#due;
      if (answer === undefined) return;
      this.#due.delete(answer);
      answer.goOn();
      if (this.#due.size > 0) this.#schedule();
    });
  }
}

/** A streamed listing. Its owner must call either `start` or `abort`. */
export class LongAnswer {
  isOver = false;
  /** The time since which the client has read nothing. */
  waitsSince: number | undefined;
  readonly #listing: Listing;
  readonly #text: ListingText;
  readonly #first: string;
  readonly #onChange: (isRead: boolean) => void;
  #reader: WatchReader | undefined;

  constructor(
    listing: Listing,
    text: ListingText,
    first: string,
    onChange: (isRead: boolean) => void,
  ) {
    this.#listing = listing;
    this.#text = text;
    this.#first = first;
    this.#onChange = onChange;
    listing.hold(this.breakOff);
  }

  begin(reader: WatchReader, headers: string[]): void {
    this.#reader = reader;
    if (reader.stream.destroyed) {
      this.breakOff();
      return;
    }
    reader.stream.on('drain', this.#onRead);
    reader.stream.on('close', this.breakOff);
    reader.begin(headers);
    reader.write(Buffer.from(this.#first));
    this.#goOnLater();
  }

  goOn(): void {
    for (let left = piecesPerTurn; left > 0; left -= 1) {
      const piece = this.#text.next(pieceLength);
      if (this.#text.isOver) {
        const reader = this.#reader;
        this.#end();
        reader?.end(Buffer.from(piece));
        return;
      }
      if (piece !== '') this.#reader?.write(Buffer.from(piece));
    }
    this.#goOnLater();
  }

  /** Abandons the response, because the client has gone or the response was evicted. */
  readonly breakOff = (): void => {
    if (this.isOver) return;
    const reader = this.#reader;
    this.#end();
    reader?.destroy();
  };

  /** Under backpressure, the 'drain' event resumes the response later. */
  #goOnLater(): void {
    this.#onChange(this.#reader?.stream.writableNeedDrain === false);
  }

  readonly #onRead = (): void => {
    this.#onChange(true);
  };

  #end(): void {
    this.isOver = true;
    this.#listing.end();
    this.#reader?.stream.off('drain', this.#onRead);
    this.#reader?.stream.off('close', this.breakOff);
    this.#onChange(false);
  }
}
