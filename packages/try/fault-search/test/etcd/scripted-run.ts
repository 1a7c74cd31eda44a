// Plays a script against a small model of etcd, and records the run as the fault proxy would.
//
// Each line is a request as the proxy describes it, with optional details in this order:
//
//   @250 B: Put jobs/1 = done (lease 1) -> taken !answer-lost
//
// - `@250` is the time in milliseconds. By default, a line comes 5 ms after the previous one.
// - `B:` is the client, by default A. `direct:` is a write that bypasses the proxy's log.
// - `(lease 1)` attaches the first lease that was granted. `(from 3)` is a watch's start revision.
//   The first write creates revision 2.
// - `-> taken` overrides the model's response.
// - `#1` in a key stands for a random ID. The request's name has `*` in its place.
//
// These lines are not requests: `fail` (the test fails now), `cleanup` (its cleanup starts),
// `cancel` (the client closes its watches), `expire` (all leases run out) and `exit`.
import { conditionUnmet, digestValue, haveCommonKeys, singleKeyRange } from '@corral/fault-proxy';
import type {
  EtcdRequestRecord,
  KeyRange,
  KeyWrite,
  RequestCaller,
  RequestFaultKind,
  RequestType,
} from '@corral/fault-proxy';
import { observed } from '@corral/kit';
import type { TestFailure } from '../../src/runners/runner.js';
import type { StoredKey, TestRun } from '../../src/runs/test-run.js';

export type RunScript = {
  readonly trace: string;
  /**
   * The failure that the test runner reports. The test passes unless this or `overrides.code` is
   * set.
   */
  readonly failure?: TestFailure | undefined;
  /** The lines that the test printed when it ended. */
  readonly output?: readonly string[];
  /** The code that sent each request, by the request's ID, such as `Put a#1`. */
  readonly callers?: Readonly<Record<string, Partial<RequestCaller>>>;
  readonly overrides?: Partial<TestRun>;
};

type Entry = { -readonly [Field in keyof EtcdRequestRecord]: EtcdRequestRecord[Field] };
type Details = Partial<Record<'value' | 'lease' | 'from' | 'answer', string>>;

const startedAt = 1_700_000_000_000;
const stepMs = 5;
const linePattern =
  /^(?:@(?<at>\d+) )?(?:(?<client>[A-Z]|direct): )?(?<text>.+?)(?: = (?<value>\S+))?(?: \(lease (?<lease>\d)\))?(?: \(from (?<from>\d+)\))?(?: -> (?<answer>.+?))?(?: !(?<fault>[\w-]+))?$/;
const markers = new Set(['fail', 'cleanup', 'cancel', 'expire', 'exit']);
const faultsWithoutResponse = new Set<string | undefined>([
  'refused',
  'unavailable',
  'leader-killed',
  'watch-ended',
  'watch-compacted',
  'renewal-lost',
]);
const faultsThatCloseWatches = new Set<string | undefined>([
  'unavailable',
  'leader-killed',
  'watch-ended',
  'watch-compacted',
]);

export function recordRun({ trace, failure, output = [], callers, overrides }: RunScript): TestRun {
  const etcd = new EtcdModel();
  for (const line of trace.split('\n')) if (line.trim() !== '') etcd.play(line.trim());
  etcd.play('cancel');
  const { requests, markerTimes, now: lengthMs } = etcd;
  for (const request of requests) {
    const caller = callers?.[`${request.name}#${request.count}`];
    if (caller !== undefined) request.caller = { frames: [], ...caller };
  }
  const faulted = requests.find((request) => request.failure !== undefined);
  const cleanupAt = markerTimes.get('cleanup');
  const failedAt = markerTimes.get('fail');
  return {
    protocol: 'etcd',
    test: 'TestApp',
    failure: faulted?.failure && {
      name: faulted.name,
      count: faulted.count,
      kind: faulted.failure,
    },
    from: startedAt,
    code: failure === undefined ? 0 : 1,
    isHung: false,
    lengthMs,
    output: output.map((text) => ({ at: startedAt + lengthMs, text })),
    seen: requests,
    finalState: observed({ keys: [...etcd.store.values()], gaps: [] }),
    result: {
      status: failure === undefined ? 'passed' : 'failed',
      ...(failure && { failure: { ...failure, ...(failedAt && { at: startedAt + failedAt }) } }),
      ...(cleanupAt && { phases: [{ phase: 'clean-up', at: startedAt + cleanupAt }] }),
    },
    ...overrides,
  };
}

class EtcdModel {
  readonly requests: Entry[] = [];
  readonly store = new Map<string, StoredKey & { readonly lease: string | undefined }>();
  readonly markerTimes = new Map<string, number>();
  now = 0;
  #revision = 1;
  #leaseCount = 0;
  readonly #leases = new Set<string>();
  /**
   * Set when an injected lease expiry deletes a key. Cleared by the next write that has a lease.
   */
  #hasLostKey = false;

  play(line: string): void {
    const { at, client = 'A', text = '', fault, ...details } = linePattern.exec(line)?.groups ?? {};
    this.now = at === undefined ? this.now + stepMs : Number(at);
    if (markers.has(text)) {
      this.markerTimes.set(text, this.now);
      if (text === 'cancel') this.#closeWatches({});
      if (text === 'expire') this.#revoke(...this.#leases);
      return;
    }
    const entry = this.#createEntry(text, client, details);
    if (client !== 'direct') this.requests.push(entry);
    if (fault !== undefined) entry.failure = fault as RequestFaultKind;
    if (fault === 'lease-expired') this.#hasLostKey = this.#revoke(...this.#leases);
    if (entry.sort === 'event') this.#linkEventToWatch(entry);
    if (faultsThatCloseWatches.has(fault)) this.#closeWatches({ isInterrupted: true });
    if (faultsWithoutResponse.has(fault) && details.answer === undefined) return;
    const answer = this.#respond(entry, details);
    entry.answer = details.answer ?? answer;
    entry.respondedAt = this.now + 1;
    if (!entry.answer.startsWith('refused: ')) entry.revision ??= this.#revision;
  }

  #createEntry(text: string, client: string, { from }: Details): Entry {
    const sort = getRequestType(text);
    const [, leaseNumber] = /^Lease\w+ (\d)$/.exec(text) ?? [];
    const name = text.replace(/(?<=^Lease\w+ )\d$/, '{lease}').replace(/#\d+/g, '*');
    const count = this.requests.filter((request) => request.name === name).length + 1;
    const watchCount = this.requests.filter((request) => request.sort === 'watch').length;
    return {
      at: this.now,
      text,
      name,
      count,
      sort,
      client,
      parts: name.split(/(\S*\/[^\s:;,]*|\{lease\})/),
      answer: undefined,
      leases: this.#leases.size,
      isV2: text.includes('/v2/keys'),
      ...(sort !== 'event' && sort !== 'renewal' && { keys: parseKeys(text) }),
      ...(leaseNumber !== undefined && { lease: leaseNumber }),
      ...(sort === 'watch' && { watch: watchCount + 1 }),
      ...(from !== undefined && { startRevision: Number(from) }),
    };
  }

  /**
   * Links a watch event to the most recent matching watch, and sets the event's key and revision.
   */
  #linkEventToWatch(event: Entry): void {
    const watch = this.requests.findLast(({ name }) => event.name.startsWith(`${name}: `));
    if (watch?.watch === undefined) throw new Error(`no watch for the event "${event.text}"`);
    const key = (event.isV2 === true ? '/v2/keys/' : '') + (event.text.split(' ').at(-1) ?? '');
    event.watch = watch.watch;
    event.eventKey = singleKeyRange(key);
    event.revision = this.store.get(key)?.revision ?? this.#revision;
    if (event.isV2 === true && event.failure === undefined) watch.endedAt = this.now;
  }

  #respond(entry: Entry, details: Details): string {
    const { text, sort, lease = '', keys: [range] = [] } = entry;
    if (sort === 'watch') return 'watching';
    if (sort === 'event') return 'delivered';
    if (sort === 'renewal') return this.#leases.has(lease) ? 'renewed' : 'lease is gone';
    if (text === 'LeaseGrant') {
      entry.lease = String(++this.#leaseCount);
      entry.ttlMs = 10_000;
      this.#leases.add(entry.lease);
      return 'taken';
    }
    if (range === undefined) {
      if (!this.#leases.has(lease)) return 'refused: requested lease not found';
      this.#revoke(lease);
      return 'taken';
    }
    if (sort === 'read') return describeCount(text, this.#findKeys(range).length, 'found');
    const [, absentKey] = /if (\S+) does not exist/.exec(text) ?? [];
    const isCreated = this.store.has(absentKey === 'it' ? range.from : (absentKey ?? ''));
    if (isCreated || details.answer === conditionUnmet) return conditionUnmet;
    if (details.lease !== undefined && !this.#leases.has(details.lease))
      return 'refused: requested lease not found';
    if (/\bdelete /i.test(text)) {
      const count = this.#delete(entry, range);
      if (entry.isV2 === true) return count === 0 ? 'no such key' : 'taken';
      if (text.startsWith('Delete')) return describeCount(text, count, 'deleted');
    } else this.#put(entry, range, details);
    return text.startsWith('Txn: if') ? 'condition held' : 'taken';
  }

  #put(entry: Entry, range: KeyRange, { value = '', lease }: Details): void {
    const revision = ++this.#revision;
    const key = entry.text.startsWith('POST') ? `${range.from}/${revision}` : range.from;
    const digest = digestValue(Buffer.from(value));
    this.store.set(key, { key, digest, revision, lease });
    const write: KeyWrite = { keys: singleKeyRange(key), isDelete: false, digest };
    entry.wrote = [range];
    entry.writes = [lease === undefined ? write : { ...write, lease }];
    if (lease !== undefined) this.#hasLostKey = false;
    if (this.#hasLostKey && entry.client === 'A') entry.isAfterLeaseLoss = true;
  }

  #delete(entry: Entry, range: KeyRange): number {
    const keys = this.#findKeys(range);
    if (keys.length === 0) return 0;
    for (const key of keys) this.store.delete(key);
    this.#revision += 1;
    entry.wrote = [range];
    entry.writes = [{ keys: range, isDelete: true }];
    return keys.length;
  }

  /** Revokes the leases and deletes their keys. Returns whether any key was deleted. */
  #revoke(...leases: readonly string[]): boolean {
    const leased = [...this.store.values()].filter(({ lease = '' }) => leases.includes(lease));
    for (const lease of leases) this.#leases.delete(lease);
    for (const { key } of leased) this.store.delete(key);
    if (leased.length > 0) this.#revision += 1;
    return leased.length > 0;
  }

  #closeWatches(fields: Pick<Entry, 'isInterrupted'>): void {
    for (const request of this.requests) {
      if (request.sort === 'watch' && request.endedAt === undefined)
        Object.assign(request, { endedAt: this.now, ...fields });
    }
  }

  #findKeys(range: KeyRange): readonly string[] {
    return [...this.store.keys()].filter((key) => haveCommonKeys([range], [singleKeyRange(key)]));
  }
}

function getRequestType(text: string): RequestType {
  if (text.startsWith('Watch ')) return text.includes(': ') ? 'event' : 'watch';
  if (text.startsWith('LeaseKeepAlive ')) return 'renewal';
  if (/^(Get|GET) /.test(text)) return 'read';
  if (/^(Put|PUT|POST|Delete|DELETE|Txn:|LeaseGrant|LeaseRevoke)( |$)/.test(text)) return 'write';
  throw new Error(`unknown request "${text}"`);
}

/**
 * Returns the key range that a request reads or writes. The conditions of a transaction are
 * ignored.
 */
function parseKeys(text: string): readonly KeyRange[] {
  const [, isPrefix, key] =
    /\b(?:get|put|post|delete|watch) (all below )?([^\s;,]+)/i.exec(text) ?? [];
  if (key === undefined) return [];
  // Every prefix in a script ends with `/`. Its range ends at `0`, the next ASCII character.
  return [isPrefix === undefined ? singleKeyRange(key) : { from: key, to: `${key.slice(0, -1)}0` }];
}

function describeCount(text: string, count: number, verb: string): string {
  if (!text.includes('all below')) return count === 0 ? 'no such key' : verb;
  return `${count === 0 ? 'no' : count} ${count === 1 ? 'key' : 'keys'} ${verb}`;
}
