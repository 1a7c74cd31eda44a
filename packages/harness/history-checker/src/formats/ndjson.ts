// Reads and writes histories as newline-delimited JSON. The first line is metadata. It is followed, in time
// order, by two lines per operation (invocation and completion) and one per cluster event. The last lines,
// which older files lack, hold the lock attempts, the watch events and the final state of a set workload.
// Times are integer nanoseconds.
import type {
  Action,
  Change,
  IndexCleared,
  History,
  KeyVersion,
  LockAttempt,
  NodeCopy,
  TimelineEvent,
  Operation,
  Outcome,
  Watcher,
} from '../history/history.js';

/** Arbitrary metadata about a history file, such as the seed, commit and versions. */
export type HistoryMetadata = { readonly [name: string]: unknown };

export type HistoryFile = { readonly meta: HistoryMetadata; readonly history: History };

/** Thrown for a line that is not valid in a history file. `line` is 1-based. */
export class HistoryFormatError extends Error {
  override readonly name = 'HistoryFormatError';

  constructor(line: number, message: string) {
    super(`line ${line}: ${message}`);
  }
}

const formatId = 'corral-history/1';

/**
 * The maximum number of characters of IDs or error text on one line. Readers limit a line to 16 MiB, and JSON
 * needs up to six bytes for a character.
 */
const lineCharactersMax = 2_000_000;

/** Yields the lines of a history file, without line endings. */
export function* writeHistory(history: History, meta: HistoryMetadata = {}): Generator<string> {
  yield JSON.stringify({ kind: 'meta', format: formatId, ...meta });
  const events: { time: number; format: () => string }[] = [];
  history.operations.forEach((operation, op) => {
    const { client, key, node, action, invokedAt, returnedAt, outcome } = operation;
    const isPut = 'isPut' in action;
    const input = { ...action, kind: undefined, isPut: undefined };
    const invocation = { op, client, f: isPut ? 'put' : action.kind, key, node, in: input };
    events.push({ time: invokedAt, format: () => toLine(invokedAt, 'invoke', invocation) });
    if (returnedAt === undefined) return;
    const [kind, completion] = toCompletion(outcome);
    events.push({
      time: returnedAt,
      format: () => toLine(returnedAt, kind, { op, client, ...completion }),
    });
  });
  for (const { at: time, until, kind, text, nodes } of history.marks) {
    const mark = {
      mark: kind,
      text,
      nodes,
      ...(until === undefined ? {} : { until: toNanoseconds(until) }),
    };
    events.push({ time, format: () => toLine(time, 'mark', mark) });
  }
  // The sort is stable, so an invocation stays before its completion even if their times are equal.
  for (const event of events.sort((a, b) => a.time - b.time)) yield event.format();
  yield* holdAndWatcherLines(history.holds ?? [], history.watchers ?? []);
  if (history.set !== undefined) yield* setLines(history.set);
}

/** Parses the lines of a history file, skipping empty ones. Throws a HistoryFormatError for an invalid line. */
export function readHistory(lines: Iterable<string>): HistoryFile {
  const reader = new HistoryReader();
  for (const line of lines) reader.add(line);
  return reader.finish();
}

/** Parses a history file incrementally, for files that are too large for one string. */
export class HistoryReader {
  #lineNumber = 0;
  #meta: HistoryMetadata | undefined;
  #set: History['set'];
  readonly #finalReadParts: (readonly string[])[] = [];
  readonly #copyParts = new Map<string, NodeCopy[]>();
  readonly #operations = new Map<number, Operation>();
  readonly #marks: TimelineEvent[] = [];
  readonly #holds: LockAttempt[] = [];
  readonly #watchers = new Map<string, Watcher & { readonly changes: Change[] }>();

  /** Parses the next line. Throws a HistoryFormatError if it is invalid. */
  add(line: string): void {
    this.#lineNumber += 1;
    // Strip the byte order mark that some editors put at the start of a file.
    const text = this.#lineNumber === 1 ? line.replace(/^\ufeff/, '') : line;
    if (text.trim() === '') return;
    const event = this.#parse(text);
    if (this.#meta === undefined) {
      if (event['kind'] !== 'meta' || event['format'] !== formatId) {
        this.#fail(`expected {"kind":"meta","format":"${formatId}", ...} first`);
      }
      const meta = Object.entries(event).filter(([name]) => name !== 'kind' && name !== 'format');
      this.#meta = Object.fromEntries(meta);
      return;
    }
    const { kind } = event;
    if (kind === 'hold') this.#addHold(event);
    else if (kind === 'watcher') this.#addWatcher(event);
    else if (kind === 'change') this.#addChange(event);
    else if (kind === 'copy') this.#addCopy(event);
    else if (kind === 'read') this.#finalReadParts.push(this.#readStrings(event, 'ids'));
    else if (kind === 'set') this.#finishSet(event);
    else this.#addTimedEvent(this.#readNumber(event, 't') / 1e6, kind, event);
  }

  #addTimedEvent(time: number, kind: unknown, event: JsonEvent): void {
    if (kind === 'mark') this.#addMark(time, event);
    else if (kind === 'invoke') this.#addInvocation(time, event);
    else if (kind === 'ok' || kind === 'fail' || kind === 'info')
      this.#addCompletion(time, kind, event);
    else this.#fail(`kind is ${JSON.stringify(kind)}, not invoke, ok, fail, info or mark`);
  }

  finish(): HistoryFile {
    if (this.#meta === undefined) this.#fail('the file is empty');
    if (this.#finalReadParts.length > 0 || this.#copyParts.size > 0)
      this.#fail('the "copy" and "read" lines must be followed by a "set" line');
    return {
      meta: this.#meta,
      history: {
        operations: [...this.#operations.values()],
        marks: this.#marks,
        ...(this.#set === undefined ? {} : { set: this.#set }),
        ...(this.#holds.length === 0 ? {} : { holds: this.#holds }),
        ...(this.#watchers.size === 0 ? {} : { watchers: [...this.#watchers.values()] }),
      },
    };
  }

  #addMark(time: number, event: JsonEvent): void {
    const until = event['until'] === undefined ? undefined : this.#readNumber(event, 'until') / 1e6;
    const kind = this.#readEnum(event, 'mark', [
      'fault',
      'election',
      'membership',
      'note',
    ] as const);
    const text = this.#readString(event, 'text');
    const nodes = event['nodes'] === undefined ? {} : { nodes: this.#readStrings(event, 'nodes') };
    this.#marks.push({ at: time, kind, text, ...nodes, ...(until === undefined ? {} : { until }) });
  }

  #addInvocation(time: number, event: JsonEvent): void {
    const op = this.#readNumber(event, 'op');
    if (this.#operations.has(op)) this.#fail(`operation ${op} is invoked twice`);
    const f = this.#readEnum(
      event,
      'f',
      Object.keys(requiredInputs) as (keyof typeof requiredInputs)[],
    );
    const kind = f === 'put' ? 'set' : f;
    const input = (event['in'] ?? {}) as JsonEvent;
    for (const name of requiredInputs[f]) {
      if (input[name] === undefined) this.#fail(`"in" of ${f} is missing "${name}"`);
    }
    this.#operations.set(op, {
      client: this.#readNumber(event, 'client'),
      key: this.#readString(event, 'key'),
      ...(event['node'] === undefined ? {} : { node: this.#readString(event, 'node') }),
      action: { kind, ...input, ...(f === 'put' ? { isPut: true } : {}) } as Action,
      invokedAt: time,
      returnedAt: undefined,
      outcome: { kind: 'unknown' },
    });
  }

  #addCompletion(time: number, kind: 'ok' | 'fail' | 'info', event: JsonEvent): void {
    const op = this.#readNumber(event, 'op');
    const operation = this.#operations.get(op);
    if (operation === undefined) this.#fail(`operation ${op} completes but was never invoked`);
    if (operation.returnedAt !== undefined) this.#fail(`operation ${op} completes twice`);
    this.#operations.set(op, {
      ...operation,
      returnedAt: time,
      outcome: this.#readOutcome(kind, event, operation.action),
    });
  }

  #readOutcome(kind: 'ok' | 'fail' | 'info', event: JsonEvent, action: Action): Outcome {
    if (kind === 'info') return { kind: 'unknown' };
    const index =
      event['etcdIndex'] === undefined ? undefined : this.#readNumber(event, 'etcdIndex');
    if (kind === 'fail') {
      const reasons = ['not-taken', 'not-found', 'exists', 'compare-failed'] as const;
      const reason = this.#readEnum(event, 'err', reasons);
      return reason === 'not-taken' ? { kind: reason } : { kind: 'refused', reason, index };
    }
    const output = (event['out'] ?? {}) as JsonEvent;
    const node = this.#readVersion(output['node'], 'value' in action ? action.value : undefined);
    if (action.kind === 'get' && node !== undefined && typeof node.value === 'undefined')
      this.#fail('"node" of a get is missing "value"');
    const previous = this.#readVersion(output['previous']);
    return { kind: 'ok', node, previous, ...(index === undefined ? {} : { index }) };
  }

  /**
   * Parses a key's version from a response. An omitted index becomes 0, which the checkers treat as not
   * reported.
   */
  #readVersion(json: unknown, writtenValue?: string): KeyVersion | undefined {
    if (json === undefined || json === null) return undefined;
    if (typeof json !== 'object') this.#fail('"node" and "previous" must be objects');
    const version = json as JsonEvent;
    const readIndex = (name: string): number =>
      (version[name] ?? 0) === 0 ? 0 : this.#readNumber(version, name);
    return {
      value: (version['value'] ?? writtenValue) as string,
      modifiedIndex: readIndex('modifiedIndex'),
      createdIndex: readIndex('createdIndex'),
    };
  }

  #addHold(event: JsonEvent): void {
    const presentFields = optionalRevisionFields.filter((name) => event[name] !== undefined);
    const [ttl, renewedAt, leftAt, seenAt] = timeFields.map(
      (name) => this.#readNumber(event, name) / 1e6,
    );
    this.#holds.push({
      client: this.#readNumber(event, 'client'),
      lock: this.#readString(event, 'lock'),
      createRevision: this.#readNumber(event, 'createRevision'),
      ...Object.fromEntries(presentFields.map((name) => [name, this.#readNumber(event, name)])),
      ...({ ttl, renewedAt, leftAt, seenAt } as Pick<LockAttempt, (typeof timeFields)[number]>),
      ...(event['goneAt'] === undefined ? {} : { goneAt: this.#readNumber(event, 'goneAt') / 1e6 }),
    });
  }

  #addWatcher(event: JsonEvent): void {
    const name = this.#readString(event, 'name');
    if (this.#watchers.has(name)) this.#fail(`watcher ${name} is declared twice`);
    const { cleared } = event;
    this.#watchers.set(name, {
      name,
      key: this.#readString(event, 'key'),
      recursive: event['recursive'] === true,
      changes: [],
      ...(event['from'] === undefined ? {} : { from: this.#readNumber(event, 'from') }),
      ...(event['until'] === undefined ? {} : { until: this.#readNumber(event, 'until') }),
      ...(cleared === undefined ? {} : { cleared: cleared as readonly IndexCleared[] }),
    });
  }

  #addChange(event: JsonEvent): void {
    const name = this.#readString(event, 'watcher');
    const watcher = this.#watchers.get(name) ?? this.#fail(`unknown watcher ${name}`);
    const value = event['value'] === undefined ? undefined : this.#readString(event, 'value');
    const [index, key] = [this.#readNumber(event, 'index'), this.#readString(event, 'key')];
    watcher.changes.push({ index, key, value });
  }

  #addCopy(event: JsonEvent): void {
    const node = this.#readString(event, 'node');
    const part: NodeCopy =
      event['failure'] === undefined
        ? {
            node,
            missing: this.#readStrings(event, 'missing'),
            extra: this.#readStrings(event, 'extra'),
          }
        : { node, failure: this.#readString(event, 'failure') };
    const parts = this.#copyParts.getOrInsert(node, []);
    if (parts[0] !== undefined && ('failure' in parts[0] || 'failure' in part))
      this.#fail(`the copy of ${node} has a "failure", so it must have only one line`);
    parts.push(part);
  }

  #finishSet(event: JsonEvent): void {
    const parts = this.#finalReadParts.splice(0);
    if (event['finalRead'] !== undefined) parts.push(this.#readStrings(event, 'finalRead'));
    const copies = [...this.#copyParts].map(([node, copyParts]) => joinCopyParts(node, copyParts));
    this.#copyParts.clear();
    this.#set = {
      ...(parts.length === 0 ? {} : { finalRead: parts.flat() }),
      ...(copies.length === 0 ? {} : { copies }),
    };
  }

  #parse(text: string): JsonEvent {
    try {
      const event: unknown = JSON.parse(text);
      if (typeof event === 'object' && event !== null) return event as JsonEvent;
    } catch {
      // Fall through to the error below.
    }
    return this.#fail(`not a JSON object: ${text.slice(0, 60)}`);
  }

  #readNumber(event: JsonEvent, name: string): number {
    const value = event[name];
    if (typeof value !== 'number') this.#fail(`"${name}" must be a number`);
    return value;
  }

  #readString(event: JsonEvent, name: string): string {
    const value = event[name];
    if (typeof value !== 'string') this.#fail(`"${name}" must be a string`);
    return value;
  }

  #readStrings(event: JsonEvent, name: string): readonly string[] {
    const value = event[name];
    if (Array.isArray(value) && value.every((item) => typeof item === 'string')) return value;
    return this.#fail(`"${name}" must be an array of strings`);
  }

  #readEnum<T extends string>(event: JsonEvent, name: string, values: readonly T[]): T {
    const value = values.find((candidate) => candidate === event[name]);
    return value ?? this.#fail(`"${name}" must be one of ${values.join(', ')}`);
  }

  #fail(message: string): never {
    throw new HistoryFormatError(this.#lineNumber, message);
  }
}

type JsonEvent = { readonly [name: string]: unknown };

/** The fields that "in" must contain for each kind of operation. */
const requiredInputs = {
  get: ['quorum'],
  set: ['value'],
  put: ['value'],
  create: ['value'],
  update: ['value'],
  compareAndSwap: ['value', 'previous'],
  delete: [],
  compareAndDelete: ['previous'],
} as const satisfies Record<Action['kind'] | 'put', readonly string[]>;

const optionalRevisionFields = ['heldFrom', 'lastWrite', 'goneFrom'] as const;
const timeFields = ['ttl', 'renewedAt', 'leftAt', 'seenAt'] as const;

function* holdAndWatcherLines(
  holds: readonly LockAttempt[],
  watchers: readonly Watcher[],
): Generator<string> {
  for (const hold of holds) {
    const nanosecondEntries = [...timeFields, 'goneAt' as const].map((name) => {
      const time = hold[name];
      return [name, time === undefined ? undefined : toNanoseconds(time)];
    });
    yield JSON.stringify({ kind: 'hold', ...hold, ...Object.fromEntries(nanosecondEntries) });
  }
  for (const { changes, ...watcher } of watchers) {
    yield JSON.stringify({ kind: 'watcher', ...watcher });
    for (const change of changes) {
      yield JSON.stringify({ kind: 'change', watcher: watcher.name, ...change });
    }
  }
}

/**
 * Yields the lines for the final state of a set workload: the nodes' copies, then the final read. The `set`
 * line comes last, so that a truncated file is not mistaken for a final read with fewer IDs.
 */
function* setLines({ finalRead, copies = [] }: NonNullable<History['set']>): Generator<string> {
  for (const part of copies.flatMap(splitCopy)) yield JSON.stringify({ kind: 'copy', ...part });
  const parts = splitIds(finalRead ?? []);
  for (const ids of parts.slice(0, -1)) yield JSON.stringify({ kind: 'read', ids });
  yield JSON.stringify({ kind: 'set', finalRead: parts.at(-1) ?? finalRead });
}

function splitCopy(copy: NodeCopy): readonly NodeCopy[] {
  const { node } = copy;
  if ('failure' in copy) return [{ node, failure: copy.failure.slice(0, lineCharactersMax) }];
  const parts = [
    ...splitIds(copy.missing).map((missing) => ({ node, missing, extra: [] })),
    ...splitIds(copy.extra).map((extra) => ({ node, missing: [], extra })),
  ];
  return parts.length === 0 ? [copy] : parts;
}

function joinCopyParts(node: string, parts: readonly NodeCopy[]): NodeCopy {
  const join = (list: 'missing' | 'extra'): readonly string[] =>
    parts.flatMap((part) => ('failure' in part ? [] : part[list]));
  return (
    parts.find((part) => 'failure' in part) ?? {
      node,
      missing: join('missing'),
      extra: join('extra'),
    }
  );
}

/** Splits `ids` into lists that each fit on one line. */
function splitIds(ids: readonly string[]): readonly (readonly string[])[] {
  const parts: string[][] = [];
  let freeCharacters = 0;
  for (const id of ids) {
    if (id.length >= freeCharacters) {
      parts.push([]);
      freeCharacters = lineCharactersMax;
    }
    parts.at(-1)?.push(id);
    freeCharacters -= id.length + 1;
  }
  return parts;
}

function toLine(time: number, kind: string, rest: object): string {
  return JSON.stringify({ t: toNanoseconds(time), kind, ...rest });
}

function toNanoseconds(milliseconds: number): number {
  return Math.round(milliseconds * 1e6);
}

function toCompletion(outcome: Outcome): [string, object] {
  switch (outcome.kind) {
    case 'ok': {
      const { node, previous, index } = outcome;
      return ['ok', { out: { node, previous }, etcdIndex: index }];
    }
    case 'refused':
      return ['fail', { err: outcome.reason, etcdIndex: outcome.index }];
    case 'not-taken':
      return ['fail', { err: 'not-taken' }];
    case 'unknown':
      return ['info', {}];
    default:
      return outcome satisfies never;
  }
}
