// Answers that are made while they are read. Each time the event loop comes round, one of them goes on by some
// pieces, and only if its reader has taken those before: a member serves others meanwhile, and holds no more
// than these of each.
import type { Clock } from '@corral/kit';
import type { Listing } from '@corral/store';
import type { ListingText } from './render.js';
import type { WatchReader } from './watch-reader.js';

/** V8 puts longer strings where each costs a multiple. */
const pieceLength = 120 * 1024;
/** Made in about a millisecond. */
const piecesPerTurn = 2;
/** At once on a member; each keeps a list of the directories that it is in. */
const answersMax = 64;
/** A reader that has taken nothing for so long makes room for others. */
const stalledMs = 10_000;

export type LongAnswersOptions = {
  readonly clock: Clock;
  /** Runs a piece behind the input that is there; default setImmediate. */
  readonly defer?: ((run: () => void) => void) | undefined;
};

export class LongAnswers {
  readonly #clock: Clock;
  readonly #defer: (run: () => void) => void;
  readonly #open = new Set<LongAnswer>();
  /** Those whose readers wait, in the order of their turns. */
  readonly #due = new Set<LongAnswer>();
  #isScheduled = false;

  constructor({ clock, defer = setImmediate }: LongAnswersOptions) {
    this.#clock = clock;
    this.#defer = defer;
  }

  get size(): number {
    return this.#open.size;
  }

  /** Keeps the moment of a listing, of which `firstChunk` is told. Undefined: there are too many. */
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

/** Has to be begun or broken off. */
export class LongAnswer {
  isOver = false;
  /** Since when its reader has taken nothing. */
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

  /** Its reader is not there, or has to make room: the answer does not come to its end. */
  readonly breakOff = (): void => {
    if (this.isOver) return;
    const reader = this.#reader;
    this.#end();
    reader?.destroy();
  };

  /** If its reader has not taken all, it hears of that. */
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
