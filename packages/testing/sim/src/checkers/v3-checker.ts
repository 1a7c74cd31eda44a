// Checks that v3 members, clients and watchers agree on the changes in each revision. The first
// member to apply a revision defines its changes. Every response includes its revision, so a simple
// reference model can compute the expected response.
import { rpcs, writeJson } from '@corral/v3-protocol';
import type { MessageType } from '@corral/v3-protocol';
import type { Event, KeyValue, MvccStore } from '@corral/mvcc';
import { NaiveStore } from '@corral/mvcc/testing';
import type { CheckResults } from '@corral/raft/testing';

/**
 * The v3 RPCs whose responses are checked. The reference model, `NaiveStore`, has a method of the
 * same name for each.
 */
type CheckedCall = 'put' | 'deleteRange' | 'range' | 'txn';
type RequestOf<Name extends CheckedCall> = ReturnType<(typeof rpcs)[Name]['request']['decode']>;
export type AnyRequest = { [Name in CheckedCall]: readonly [Name, RequestOf<Name>] }[CheckedCall];
export type AnyResponse = { readonly header: { readonly revision: number } | undefined };

/**
 * The keys that the large-request client uses. That client checks them itself, because the
 * reference model is too slow for so many keys.
 */
export const largeKeyRange = { key: 'large/', rangeEnd: 'large0' };
const watchAllRequest = { key: '\0', rangeEnd: '\0', startRevision: 0, prevKv: false, filters: [] };

export class V3Checker {
  readonly #verdicts: CheckResults;
  /** The changes in each revision, starting at revision 2. */
  readonly #changes: (readonly KeyValue[])[] = [];
  /** The keys that existed at each revision. */
  readonly #states: (readonly KeyValue[])[] = [];
  readonly #hashByRevision = new Map<number, number>();
  /** The revision at which each value was written. Clients never write the same value twice. */
  readonly #revisionByValue = new Map<string, number>();
  readonly #onChange: (kv: KeyValue) => void;
  readonly #defer: (run: () => void) => void;
  /** The highest revision that any client has observed in a write response or a linearizable read. */
  observedRevision = 1;

  /**
   * `onChange` is called once per change, when the first member applies it. `defer` must run its
   * callback after the member's current event-loop iteration, but before any client receives a
   * response.
   */
  constructor(
    verdicts: CheckResults,
    { onChange, defer }: { onChange: (kv: KeyValue) => void; defer: (run: () => void) => void },
  ) {
    this.#verdicts = verdicts;
    this.#onChange = onChange;
    this.#defer = defer;
  }

  /** The highest revision that any member has applied. */
  get revision(): number {
    return Math.max(1, this.#changes.length - 1);
  }

  getChanges(revision: number): readonly KeyValue[] {
    return this.#changes[revision] ?? [];
  }

  /** Checks every change that a member's store applies from now on. */
  follow(host: string, store: MvccStore): void {
    const onEvents = (events: readonly Event[]): void => {
      const revisions = new Map<number, KeyValue[]>();
      for (const { kv } of events) {
        const changes = revisions.get(kv.modRevision) ?? [];
        revisions.set(kv.modRevision, changes);
        if (!kv.key.startsWith(largeKeyRange.key)) changes.push(kv);
      }
      for (const [revision, changes] of revisions) this.#checkRevision(host, revision, changes);
    };
    const catchUp = (): void => {
      while (watcher.isBehind) {
        const result = watcher.read(Infinity);
        // The member has installed a snapshot, and no longer has the missed revisions. Start a new
        // watch.
        if (result.kind === 'compacted') {
          watcher.close();
          this.follow(host, store);
          return;
        }
        onEvents(result.events);
      }
    };
    // Defer the catch-up, so that the checker's reads do not count toward the member's work limit
    // per event-loop iteration.
    const onBehind = (): void => this.#defer(catchUp);
    const watcher = store.watch(watchAllRequest, { onEvents, onBehind });
  }

  /**
   * Checks that stores at the same revision have the same hash. This reads the whole store, so it
   * is too slow to run after every change.
   */
  checkHash(host: string, store: MvccStore): void {
    const result = store.hash(0);
    if (!result.ok) return;
    const { hash } = result.response;
    const expected = this.#hashByRevision.get(store.revision) ?? hash;
    this.#verdicts.expect(expected === hash, 'v3 stores are equal at equal revisions', () => {
      return `${host} differs at revision ${store.revision}`;
    });
    this.#hashByRevision.set(store.revision, hash);
  }

  /** `observedRevision` is the highest revision that any client had seen when the request was sent. */
  checkResponse(
    clientName: string,
    observedRevision: number,
    request: AnyRequest,
    response: AnyResponse,
  ): void {
    const revision = response.header?.revision ?? 0;
    const [name] = request;
    this.#verdicts.count(`v3 ${name}`);
    const actual = serializeResponse(name, response, revision);
    const isSerializable = name === 'range' && request[1].serializable;
    if (!isSerializable) {
      this.#verdicts.expect(revision >= observedRevision, 'v3 calls are linearizable', () => {
        return `${clientName}: ${name} returned revision ${revision}, but revision ${observedRevision} had already been observed`;
      });
      this.observedRevision = Math.max(this.observedRevision, revision);
    }
    // If the model gives the same response at `revision`, the call changed nothing. Otherwise it
    // must be a write that was applied on top of `revision - 1`.
    const isWrite = actual !== this.#runModel(request, revision);
    const expected = isWrite ? this.#runModel(request, revision - 1) : actual;
    const isCorrect = actual === expected && (!isWrite || revision > observedRevision);
    this.#verdicts.expect(isCorrect, 'v3 answers are those of the model', () => {
      return `${clientName}: ${name} ${writeJson(getMessageType(name, 'request'), request[1])}\n received ${actual}\n expected ${expected}`;
    });
  }

  /** Returns the model's response to a request that runs on the state at `revision`. */
  #runModel([name, request]: AnyRequest, revision: number): string {
    const model = this.#buildModel(revision);
    const result = (model[name] as (request: unknown) => AnyResponse | string)(request);
    return typeof result === 'string' ? result : serializeResponse(name, result, model.revision);
  }

  #buildModel(revision: number, changes: readonly KeyValue[] = []): NaiveStore {
    const model = new NaiveStore();
    model.changes.push(...(this.#states[revision] ?? []), ...changes);
    model.revision = revision;
    return model;
  }

  #checkRevision(host: string, revision: number, changes: readonly KeyValue[]): void {
    const expected = this.#changes[revision];
    if (expected !== undefined) {
      this.#verdicts.expect(
        describeChanges(expected) === describeChanges(changes),
        'v3 members apply the same',
        () => {
          return `${host} has ${describeChanges(changes)} at revision ${revision}; another member has ${describeChanges(expected)}`;
        },
      );
      return;
    }
    this.#changes[revision] = changes;
    this.#states[revision] = this.#buildModel(revision - 1, changes).at(revision);
    for (const kv of changes) {
      if (kv.version > 0) this.#checkWrittenOnce(kv);
      this.#onChange(kv);
    }
  }

  #checkWrittenOnce({ value, modRevision }: KeyValue): void {
    const firstRevision = this.#revisionByValue.get(value) ?? modRevision;
    this.#verdicts.expect(firstRevision === modRevision, 'a v3 call takes effect once', () => {
      return `${value} was written at revisions ${firstRevision} and ${modRevision}`;
    });
    this.#revisionByValue.set(value, modRevision);
  }
}

/** Serializes a response without the header fields that identify the member. */
function serializeResponse(name: CheckedCall, response: AnyResponse, revision: number): string {
  return writeJson(getMessageType(name, 'response'), { ...response, header: { revision } });
}

function getMessageType(name: CheckedCall, part: 'request' | 'response'): MessageType<object> {
  return rpcs[name][part];
}

function describeChanges(changes: readonly KeyValue[]): string {
  return changes.map(({ key, value, version }) => `${key}=${value}.${version}`).join();
}
