// One run of the program: what has passed, and the request that its failure hits. Each protocol adds what its own
// failures need.
import { errorMessage } from '@corral/kit';
import type { Clock } from '@corral/kit';
import type { KeyRange } from '../names/key-ranges.js';
import type { Vocabulary } from '../names/vocabulary.js';
import { Names } from '../names/vocabulary.js';
import type { Failure, FailureKind, Seen } from '../names/seen.js';
import { AwaitedFailures } from './awaited-failures.js';
import type { NextFailure } from './awaited-failures.js';
import { Clients } from './clients.js';
import type { Client, ClientOptions, Connection } from './clients.js';
import { Deaths } from './deaths.js';
import { Entry } from './entry.js';
import type { Asker, Request } from './entry.js';
import { Overtaking } from './overtaking.js';
import { WitnessError } from './witness-error.js';

/** For how long a server has no leader, or is not there. */
export const outageMs = 2_000;
const overtakenWithinMs = 2_000;

/** What is to happen to a message instead of passing it on, once `ready` has resolved. */
export type Verdict = {
  readonly kind: FailureKind;
  readonly ready?: Promise<unknown>;
  /** The client gets it as the server's response, and the server never gets the request. */
  readonly error?: { readonly code: number; readonly message: string };
};

export type RunOptions = {
  readonly failure?: Failure;
  readonly vocabulary?: Vocabulary;
  /** False for a program that runs long: `seen` stays empty, and `failNext` alone lets requests fail. */
  readonly isNoted?: boolean;
  /** Tells clients apart. */
  readonly clients?: ClientOptions;
};

export abstract class Run {
  readonly #seen: Entry[] = [];
  #error: WitnessError | undefined;
  readonly #isNoted: boolean;
  protected readonly clock: Clock;
  readonly #begun: number;
  readonly #names: Names;
  readonly #counts = new Map<string, number>();
  readonly #overtaking: Overtaking;
  readonly #awaited: AwaitedFailures;
  readonly #clients: Clients | undefined;
  readonly #deaths: Deaths;
  /** Requests that a failure has hit and whose answer is still to come, with what tells that it is there. */
  readonly #unanswered = new Map<Entry, () => void>();

  /** `cliToolPattern` is the name of the program through which shell scripts speak this protocol. */
  constructor(clock: Clock, tool: RegExp, run: RunOptions) {
    this.clock = clock;
    this.#begun = clock.now();
    this.#overtaking = new Overtaking(clock);
    this.#names = new Names(run.vocabulary);
    this.#awaited = new AwaitedFailures(run.failure);
    this.#isNoted = run.isNoted ?? true;
    this.#clients = run.clients && new Clients(tool, run.clients);
    this.#deaths = new Deaths(this.#clients);
  }

  /** Throws WitnessError after an exception in the proxy: such a run says nothing about the application. */
  get seen(): readonly Entry[] {
    if (this.#error !== undefined) throw this.#error;
    return this.#seen;
  }

  /** On the time axis of `seen`. */
  protected get elapsedMs(): number {
    return this.clock.now() - this.#begun;
  }

  /** An exception of the proxy's own code has cost a client its request. */
  broke(cause: unknown): void {
    const message = `the fault-injection proxy failed and dropped a connection: ${errorMessage(cause)}; this is a bug in Corral, please report it`;
    const error = new WitnessError('E_WITNESS_INTERNAL', message, { cause });
    if (this.#isNoted) this.#error ??= error;
    else process.emitWarning(error);
  }

  /** Nobody wants to know what passes now. */
  get isIdle(): boolean {
    return (
      !this.#isNoted &&
      this.#awaited.isEmpty &&
      this.#overtaking.isEmpty &&
      this.#unanswered.size === 0
    );
  }

  /** See `AwaitedFailures.next`. */
  failNext(name: string, kind: FailureKind, count: number): NextFailure {
    return this.#awaited.next(name, kind, count);
  }

  /** Notes what is about to pass, and says what is to happen to it instead. */
  pass(request: Request): [entry: Entry, verdict?: Verdict] {
    const now = this.clock.now();
    if (this.isIdle) return [unnoted(request)];
    const entry = this.#entryOf(request, now);
    if (entry.isSpared === true) return [entry];
    const awaited = this.#awaited.take(entry);
    const verdict = this.#verdictOn(entry, request, awaited);
    if (awaited !== undefined) this.#tellOf(entry, request.asker, awaited.onEnd, verdict);
    return verdict === undefined ? [entry] : [entry, verdict];
  }

  /** Tells of a failure when its outcome is known: the answer of a request that the member gets belongs to it. */
  #tellOf(
    entry: Entry,
    { connection }: Asker,
    onEnd: (seen: Seen) => void,
    { kind, ready }: Partial<Verdict> = {},
  ): void {
    const tell = (): void => {
      if (ready === undefined) onEnd(entry);
      else void ready.then(() => onEnd(entry));
    };
    const isAnswered =
      (entry.sort === 'read' || entry.sort === 'write') &&
      (kind === 'answer-lost' || ready !== undefined);
    if (!isAnswered && !this.isSettledLater(entry, kind)) {
      tell();
      return;
    }
    this.#unanswered.set(entry, tell);
    connection.onGone(() => this.settled(entry));
  }

  /** No more is to come of this request. */
  settled(entry: Entry): void {
    this.#unanswered.get(entry)?.();
    this.#unanswered.delete(entry);
  }

  #entryOf(request: Request, now: number): Entry {
    const {
      phrase,
      sort,
      asker,
      keys = [],
      parts = phrase.parts,
      facts,
      isSpared = false,
    } = request;
    const name = this.#names.nameOf(parts);
    const counted = isSpared ? `\0${name}` : name;
    const count = (this.#counts.get(counted) ?? 0) + 1;
    const text = phrase.parts.join('');
    const at = now - this.#begun;
    const client = request.client ?? this.clientOf(asker.connection);
    const entry = new Entry({ at, text, name, count, sort, parts, keys }, client);
    Object.assign(entry, facts);
    if (isSpared) entry.isSpared = true;
    if (this.#isNoted) {
      this.#counts.set(counted, count);
      this.#seen.push(entry);
    }
    return entry;
  }

  #verdictOn(
    entry: Entry,
    request: Request,
    awaited: Pick<Failure, 'kind' | 'withinMs' | 'until'> | undefined,
  ): Verdict | undefined {
    const { asker } = request;
    const kind = awaited?.kind ?? this.lasting(request);
    if (kind === undefined) return undefined;
    const needed = this.needs(kind, entry, asker);
    if (needed !== undefined) {
      entry.problem = `${kind} needs ${needed}`;
      return undefined;
    }
    if (kind === 'overtaken') {
      return { kind, ready: this.#letOvertake(entry, asker, awaited) };
    }
    if (kind === 'killed-before' || kind === 'killed-after') {
      return this.#deaths.doom(kind, entry, asker.connection) ? { kind } : undefined;
    }
    entry.failure = kind;
    const ready = this.prepare(kind, entry, asker)?.catch((error: unknown) => {
      entry.problem = errorMessage(error);
      delete entry.failure;
    });
    return { kind, ...(ready && { ready }) };
  }

  /** It has failed so only when somebody has come: its program may give up before. */
  async #letOvertake(
    entry: Entry,
    { connection }: Asker,
    { withinMs = overtakenWithinMs, until }: Pick<Failure, 'withinMs' | 'until'> = {},
  ): Promise<void> {
    connection.onGone(() => this.givenUp(entry));
    const rivals = { keys: entry.keys, readersBesides: until === 'read' ? connection : undefined };
    if (await this.#overtaking.wait(entry, rivals, withinMs)) entry.failure = 'overtaken';
    else
      entry.problem = `no other request ${until ?? 'wrote'} these keys while this one was delayed`;
  }

  /** The program does not wait for the answer any more. */
  givenUp(entry: Entry): void {
    this.#overtaking.givenUp(entry);
  }

  /** The server has served that read. */
  read({ keys }: Entry, { connection }: Asker): void {
    this.#overtaking.read(keys, connection);
  }

  /** The server has changed these keys. */
  written(entry: Entry | undefined, keys: readonly KeyRange[]): Verdict | undefined {
    if (entry !== undefined) entry.wrote = keys;
    this.#overtaking.written(keys);
    if (entry === undefined || !this.#deaths.taken(entry)) return undefined;
    return { kind: 'killed-after' };
  }

  protected clientOf(connection: Connection): Client | undefined {
    return this.#clients?.of(connection);
  }

  /** A failure that began with an earlier request, and hits this one, too. */
  protected abstract lasting(request: Request): FailureKind | undefined;

  /** What a fault needs and does not find at this request, which then passes. People pair the two by hand. */
  protected abstract needs(kind: FailureKind, entry: Entry, asker: Asker): string | undefined;

  /** Begins a failure. The request goes on when the result has resolved; where it rejects, there was no failure. */
  protected abstract prepare(
    kind: FailureKind,
    entry: Entry,
    asker: Asker,
  ): Promise<unknown> | undefined;

  /** The outcome of that failure is known only when `onSettled` is called. */
  protected abstract isSettledLater(entry: Entry, kind: FailureKind | undefined): boolean;
}

function unnoted({ phrase: { parts }, sort }: Request): Entry {
  return new Entry({ at: 0, text: '', name: '', count: 0, sort, parts });
}
