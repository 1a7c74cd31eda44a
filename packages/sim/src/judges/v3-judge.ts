// Members, clients and watchers of the v3 API have to agree on the changes of each revision. The first
// member that applies a revision settles it. Answers name their revision, so a plain model of the store can
// say what each of them had to be.
import { rpcs, writeJson } from '@corral/etcd3';
import type { MessageType } from '@corral/etcd3';
import type { Event, KeyValue, MvccStore } from '@corral/mvcc';
import { NaiveStore } from '@corral/mvcc/testing';
import type { CheckResults } from '@corral/raft/testing';

/** The calls that are judged; the naive store has a method of the same name for each. */
export type JudgedCall = 'put' | 'deleteRange' | 'range' | 'txn';
type RequestOf<Name extends JudgedCall> = ReturnType<(typeof rpcs)[Name]['request']['decode']>;
export type AnyRequest = { [Name in JudgedCall]: readonly [Name, RequestOf<Name>] }[JudgedCall];
export type AnyResponse = { readonly header: { readonly revision: number } | undefined };

/** Those of large requests, which are judged by their client: the model is too slow for them. */
export const largeKeys = { key: 'large/', rangeEnd: 'large0' };
const everything = { key: '\0', rangeEnd: '\0', startRevision: 0, prevKv: false, filters: [] };

export class V3Judge {
  readonly #verdicts: CheckResults;
  /** The changes of each revision, from 2 on. */
  readonly #changes: (readonly KeyValue[])[] = [];
  /** The keys that there were at each revision. */
  readonly #states: (readonly KeyValue[])[] = [];
  readonly #hashes = new Map<number, number>();
  /** Where each value was written: clients never write one twice. */
  readonly #values = new Map<string, number>();
  readonly #onChange: (kv: KeyValue) => void;
  readonly #later: (run: () => void) => void;
  /** The highest revision that an acknowledgement or a linearizable read has shown. */
  floor = 1;

  /**
   * `onChange` hears of each change once, when the first member has it. `defer` runs a function behind the turn of a
   * member, and before anybody hears what came of it.
   */
  constructor(
    verdicts: CheckResults,
    { onChange, later }: { onChange: (kv: KeyValue) => void; later: (run: () => void) => void },
  ) {
    this.#verdicts = verdicts;
    this.#onChange = onChange;
    this.#later = later;
  }

  /** The highest revision that any member has applied. */
  get revision(): number {
    return Math.max(1, this.#changes.length - 1);
  }

  changesOf(revision: number): readonly KeyValue[] {
    return this.#changes[revision] ?? [];
  }

  /** Compares everything that a member applies from now on. */
  follow(host: string, store: MvccStore): void {
    const see = (events: readonly Event[]): void => {
      const revisions = new Map<number, KeyValue[]>();
      for (const { kv } of events) {
        const changes = revisions.get(kv.modRevision) ?? [];
        revisions.set(kv.modRevision, changes);
        if (!kv.key.startsWith(largeKeys.key)) changes.push(kv);
      }
      for (const [revision, changes] of revisions) this.#applied(host, revision, changes);
    };
    const readOn = (): void => {
      while (watcher.isBehind) {
        const reading = watcher.read(Infinity);
        // A snapshot has brought it beyond what is kept.
        if (reading.kind === 'compacted') {
          watcher.close();
          this.follow(host, store);
          return;
        }
        see(reading.events);
      }
    };
    // What the judge reads is no work of the member.
    const onBehind = (): void => this.#later(readOn);
    const watcher = store.watch(everything, { onEvents: see, onBehind });
  }

  /** Equal revisions mean equal stores. Looks at everything: not after each change. */
  compare(host: string, store: MvccStore): void {
    const result = store.hash(0);
    if (!result.ok) return;
    const { hash } = result.response;
    const known = this.#hashes.get(store.revision) ?? hash;
    this.#verdicts.expect(known === hash, 'v3 stores are equal at equal revisions', () => {
      return `${host} differs at revision ${store.revision}`;
    });
    this.#hashes.set(store.revision, hash);
  }

  /** `observedRevision` is what had been told to anybody when this was asked. */
  answered(who: string, floor: number, request: AnyRequest, response: AnyResponse): void {
    const revision = response.header?.revision ?? 0;
    const [name] = request;
    this.#verdicts.count(`v3 ${name}`);
    const text = textOf(name, response, revision);
    const isOld = name === 'range' && request[1].serializable;
    if (!isOld) {
      this.#verdicts.expect(revision >= floor, 'v3 calls are linearizable', () => {
        return `${who}: ${name} returned revision ${revision}, but revision ${floor} had already been observed`;
      });
      this.floor = Math.max(this.floor, revision);
    }
    // A call that changed nothing tells of the revision that it found.
    const isWrite = text !== this.#run(request, revision);
    const expected = isWrite ? this.#run(request, revision - 1) : text;
    const isRight = text === expected && (!isWrite || revision > floor);
    this.#verdicts.expect(isRight, 'v3 answers are those of the model', () => {
      return `${who}: ${name} ${writeJson(typeOf(name, 'request'), request[1])}\n received ${text}\n expected ${expected}`;
    });
  }

  /** The model's answer when it is asked behind this revision. */
  #run([name, request]: AnyRequest, revision: number): string {
    const model = this.#modelAt(revision);
    const answer = (model[name] as (request: unknown) => AnyResponse | string)(request);
    return typeof answer === 'string' ? answer : textOf(name, answer, model.revision);
  }

  #modelAt(revision: number, changes: readonly KeyValue[] = []): NaiveStore {
    const model = new NaiveStore();
    model.changes.push(...(this.#states[revision] ?? []), ...changes);
    model.revision = revision;
    return model;
  }

  #applied(host: string, revision: number, changes: readonly KeyValue[]): void {
    const known = this.#changes[revision];
    if (known !== undefined) {
      this.#verdicts.expect(
        describe(known) === describe(changes),
        'v3 members apply the same',
        () => {
          return `${host} has ${describe(changes)} at revision ${revision}; another member has ${describe(known)}`;
        },
      );
      return;
    }
    this.#changes[revision] = changes;
    this.#states[revision] = this.#modelAt(revision - 1, changes).at(revision);
    for (const kv of changes) {
      if (kv.version > 0) this.#wrote(kv);
      this.#onChange(kv);
    }
  }

  #wrote({ value, modRevision }: KeyValue): void {
    const first = this.#values.get(value) ?? modRevision;
    this.#verdicts.expect(first === modRevision, 'a v3 call takes effect once', () => {
      return `${value} was written at revisions ${first} and ${modRevision}`;
    });
    this.#values.set(value, modRevision);
  }
}

/** An answer without the member that gave it. */
function textOf(name: JudgedCall, response: AnyResponse, revision: number): string {
  return writeJson(typeOf(name, 'response'), { ...response, header: { revision } });
}

function typeOf(name: JudgedCall, part: 'request' | 'response'): MessageType<object> {
  return rpcs[name][part];
}

function describe(changes: readonly KeyValue[]): string {
  return changes.map(({ key, value, version }) => `${key}=${value}.${version}`).join();
}
