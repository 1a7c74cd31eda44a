// One run of the application. Records its requests, and decides which one gets the fault. A
// subclass for each protocol adds that protocol's faults.
import { errorMessage } from '@corral/kit';
import type { Clock } from '@corral/kit';
import type { KeyRange } from '../requests/key-ranges.js';
import type { KeyVocabulary } from '../requests/vocabulary.js';
import { RequestNamer } from '../requests/vocabulary.js';
import type { RequestFault, RequestFaultKind, RecordedRequest } from '../requests/types.js';
import { PendingFaults } from './pending-faults.js';
import type { PendingFault } from './pending-faults.js';
import { ClientRegistry } from './client-registry.js';
import type { Client, ClientOptions, Connection } from './client-registry.js';
import { ProcessKiller } from './process-killer.js';
import { RequestEntry } from './request-entry.js';
import type { RequestSource, InterceptedRequest } from './request-entry.js';
import { RequestDelayer } from './request-delayer.js';
import { WitnessError } from './witness-error.js';

/** How long a simulated outage lasts, during which the server has no leader or is unreachable. */
export const outageMs = 2_000;
const defaultOvertakenWithinMs = 2_000;

/**
 * Tells a relay to inject a fault instead of forwarding a message. If `ready` is set, the relay
 * waits for it first.
 */
export type FaultAction = {
  /** The kind of fault. Undefined if the request is only delayed, which does not count as a fault. */
  readonly kind?: RequestFaultKind;
  readonly ready?: Promise<unknown>;
  /** An error to send to the client instead of forwarding the request. */
  readonly error?: { readonly code: number; readonly message: string };
};

export type RunOptions = {
  readonly failure?: RequestFault;
  readonly vocabulary?: KeyVocabulary;
  /**
   * Whether to record requests. Set it to false for a long-running application, where only
   * `failNext` injects faults.
   */
  readonly isNoted?: boolean;
  /** If set, the run identifies the client of each request. */
  readonly clients?: ClientOptions;
};

export abstract class Run {
  readonly #requests: RequestEntry[] = [];
  #error: WitnessError | undefined;
  readonly #isRecording: boolean;
  protected readonly clock: Clock;
  #startedAt: number;
  #namer: RequestNamer;
  readonly #counts = new Map<string, number>();
  readonly #delayer: RequestDelayer;
  #pendingFaults: PendingFaults;
  readonly #clients: ClientRegistry | undefined;
  readonly #processKiller: ProcessKiller;
  /**
   * Faulted requests that are still waiting for their response, each with the callback that reports
   * its outcome.
   */
  readonly #awaitingResponse = new Map<RequestEntry, () => void>();

  /** `cliToolPattern` matches the command-line tool that shell scripts use for this protocol. */
  constructor(clock: Clock, cliToolPattern: RegExp, options: RunOptions) {
    this.clock = clock;
    this.#startedAt = clock.now();
    this.#delayer = new RequestDelayer(clock);
    this.#namer = new RequestNamer(options.vocabulary);
    this.#pendingFaults = new PendingFaults(options.failure);
    this.#isRecording = options.isNoted ?? true;
    this.#clients = options.clients && new ClientRegistry(cliToolPattern, options.clients);
    this.#processKiller = new ProcessKiller(this.#clients, () => this.beforeFault());
  }

  /**
   * The recorded requests. Throws `WitnessError` after an exception in the proxy, because such a
   * run says nothing about the application.
   */
  get requests(): readonly RequestEntry[] {
    if (this.#error !== undefined) throw this.#error;
    return this.#requests;
  }

  /** Milliseconds since the start of the run. Recorded requests use the same time base. */
  protected get elapsedMs(): number {
    return this.clock.now() - this.#startedAt;
  }

  /**
   * Reports an exception in the proxy's own code that made a client's request fail. If the run records
   * requests, reading `requests` then throws the error. Otherwise it is emitted as a warning.
   */
  reportInternalError(cause: unknown): void {
    const message = `the fault-injection proxy failed and dropped a connection: ${errorMessage(cause)}; this is a bug in Corral, please report it`;
    const error = new WitnessError('E_WITNESS_INTERNAL', message, { cause });
    if (this.#isRecording) this.#error ??= error;
    else process.emitWarning(error);
  }

  /** Whether requests can pass uninspected, because nothing is being recorded and no fault is pending. */
  get isIdle(): boolean {
    return (
      !this.#isRecording &&
      this.#pendingFaults.isEmpty &&
      this.#delayer.isEmpty &&
      this.#awaitingResponse.size === 0
    );
  }

  failNext(name: string, kind: RequestFaultKind, count: number): PendingFault {
    return this.#pendingFaults.add(name, kind, count);
  }

  /** Cancels the faults whose request has not arrived yet. */
  cancelFaults(): void {
    this.#pendingFaults = new PendingFaults();
  }

  /** Ends the faults that have started, and forwards the requests that they hold. */
  endOngoingFaults(): void {
    this.#delayer.releaseAll();
  }

  /**
   * Clears the recorded requests and restarts the clock, while the application keeps running. The entries in `open`
   * are recorded again, as if their requests had just arrived.
   */
  protected startOver(
    { failure: fault, vocabulary }: Pick<RunOptions, 'failure' | 'vocabulary'>,
    open: readonly RequestEntry[],
  ): void {
    this.#startedAt = this.clock.now();
    this.#namer = new RequestNamer(vocabulary);
    this.#pendingFaults = new PendingFaults(fault);
    this.#counts.clear();
    this.#requests.length = 0;
    for (const entry of open) {
      const name = this.#namer.nameOf(entry.parts);
      const count = (this.#counts.get(name) ?? 0) + 1;
      this.#counts.set(name, count);
      delete entry.failure;
      delete entry.problem;
      this.#requests.push(Object.assign(entry, { at: 0, name, count }));
    }
  }

  /** Records a request just before it is forwarded. Returns its entry, and the fault to apply, if any. */
  intercept(request: InterceptedRequest): [entry: RequestEntry, action?: FaultAction] {
    const now = this.clock.now();
    if (this.isIdle) return [createPlaceholderEntry(request)];
    const entry = this.#record(request, now);
    if (entry.isSpared === true) return [entry];
    const trigger = this.#pendingFaults.take(entry);
    const action = this.#decideAction(entry, request, trigger);
    if (trigger !== undefined) this.#reportOutcome(entry, request.source, trigger.onEnd, action);
    return action === undefined ? [entry] : [entry, action];
  }

  /**
   * Calls `onEnd` once the fault's outcome is known. For a read or write that is delayed or whose
   * response is dropped, waits for the member's response or for the client to disconnect.
   */
  #reportOutcome(
    entry: RequestEntry,
    { connection }: RequestSource,
    onEnd: (request: RecordedRequest) => void,
    { kind, ready }: FaultAction = {},
  ): void {
    const report = (): void => {
      if (ready === undefined) onEnd(entry);
      else void ready.then(() => onEnd(entry));
    };
    const expectsResponse =
      (entry.sort === 'read' || entry.sort === 'write') &&
      (kind === 'answer-lost' || ready !== undefined);
    if (!expectsResponse && !this.settlesLater(entry, kind)) {
      report();
      return;
    }
    this.#awaitingResponse.set(entry, report);
    connection.onClientClose(() => this.onSettled(entry));
  }

  /** Called when nothing more will happen to this request. */
  onSettled(entry: RequestEntry): void {
    this.#awaitingResponse.get(entry)?.();
    this.#awaitingResponse.delete(entry);
  }

  #record(request: InterceptedRequest, now: number): RequestEntry {
    const {
      label,
      sort,
      source,
      keys = [],
      parts = label.parts,
      extraFields,
      isSpared = false,
    } = request;
    const name = this.#namer.nameOf(parts);
    const countKey = isSpared ? `\0${name}` : name;
    const count = (this.#counts.get(countKey) ?? 0) + 1;
    const text = label.parts.join('');
    const arrivedAt = now - this.#startedAt;
    const client = request.client ?? this.clientOf(source.connection);
    const entry = new RequestEntry({ at: arrivedAt, text, name, count, sort, parts, keys }, client);
    Object.assign(entry, extraFields);
    if (isSpared) entry.isSpared = true;
    if (this.#isRecording) {
      this.#counts.set(countKey, count);
      this.#requests.push(entry);
    }
    return entry;
  }

  #decideAction(
    entry: RequestEntry,
    request: InterceptedRequest,
    trigger: Pick<RequestFault, 'kind' | 'withinMs' | 'until'> | undefined,
  ): FaultAction | undefined {
    const { source } = request;
    const kind = trigger?.kind ?? this.getOngoingFault(request);
    if (kind === undefined) return undefined;
    const missing = this.findMissingPrecondition(kind, entry, source);
    if (missing !== undefined) {
      entry.problem = `${kind} needs ${missing}`;
      return undefined;
    }
    if (kind === 'overtaken') {
      return { kind, ready: this.#delayUntilOvertaken(entry, source, trigger) };
    }
    if (kind === 'killed-before' || kind === 'killed-after') {
      return this.#processKiller.inject(kind, entry, source.connection) ? { kind } : undefined;
    }
    entry.failure = kind;
    const ready = this.startFault(kind, entry, source)?.catch((error: unknown) => {
      entry.problem = errorMessage(error);
      delete entry.failure;
    });
    return { kind, ...(ready && { ready }) };
  }

  /**
   * Delays the request until a competing request overtakes it. The fault counts as injected only if
   * that happens within `withinMs`, and before the application gives up.
   */
  async #delayUntilOvertaken(
    entry: RequestEntry,
    { connection }: RequestSource,
    { withinMs = defaultOvertakenWithinMs, until }: Pick<RequestFault, 'withinMs' | 'until'> = {},
  ): Promise<void> {
    connection.onClientClose(() => this.onAbandoned(entry));
    const condition = {
      keys: entry.keys,
      ownConnection: until === 'read' ? connection : undefined,
    };
    if (await this.#delayer.wait(entry, condition, withinMs)) {
      this.beforeFault();
      entry.failure = 'overtaken';
    } else {
      entry.problem = `no other request ${until ?? 'wrote'} these keys while this one was delayed`;
    }
  }

  /** Called when the application stops waiting for the response. */
  onAbandoned(entry: RequestEntry): void {
    this.#delayer.onAbandoned(entry);
  }

  onRead({ keys }: RequestEntry, { connection }: RequestSource): void {
    this.#delayer.onRead(keys, connection);
  }

  /**
   * Records the keys that a write has changed, and releases the delayed requests that it has overtaken. Returns
   * a `killed-after` action if that fault has just killed the write's sender.
   */
  onWritten(entry: RequestEntry | undefined, keys: readonly KeyRange[]): FaultAction | undefined {
    if (entry !== undefined) entry.wrote = keys;
    this.#delayer.onWritten(keys);
    if (entry === undefined || !this.#processKiller.onApplied(entry)) return undefined;
    return { kind: 'killed-after' };
  }

  /** Called just before a client can observe an `overtaken` fault or a killed process. */
  protected beforeFault(): void {
    // This does nothing by default. A protocol's subclass overrides it if it needs the notification.
  }

  protected clientOf(connection: Connection): Client | undefined {
    return this.#clients?.identify(connection);
  }

  /** Returns the fault that started with an earlier request and also affects this one, if any. */
  protected abstract getOngoingFault(request: InterceptedRequest): RequestFaultKind | undefined;

  /**
   * Checks that this kind of fault can be injected into the request, since a user may choose an unsuitable
   * request. Returns undefined if it can. Otherwise returns what the fault needs, such as `a watch event`, and
   * the request is forwarded normally.
   */
  protected abstract findMissingPrecondition(
    kind: RequestFaultKind,
    entry: RequestEntry,
    source: RequestSource,
  ): string | undefined;

  /**
   * Starts a fault. The request continues once the returned promise resolves. A rejection means
   * that the fault was not injected.
   */
  protected abstract startFault(
    kind: RequestFaultKind,
    entry: RequestEntry,
    source: RequestSource,
  ): Promise<unknown> | undefined;

  /** Whether the fault's outcome is unknown until `onSettled` is called. */
  protected abstract settlesLater(entry: RequestEntry, kind: RequestFaultKind | undefined): boolean;
}

function createPlaceholderEntry({ label: { parts }, sort }: InterceptedRequest): RequestEntry {
  return new RequestEntry({ at: 0, text: '', name: '', count: 0, sort, parts });
}
