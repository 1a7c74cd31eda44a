// Records the events of a trace. The host of the members calls it with their inputs and Readys.
import type { Entry, Message } from '../messages.js';
import type { RaftNode } from '../node.js';
import type { Ready } from '../ready.js';
import { guarantees } from '../testing/guarantees.js';
import { formatMessage } from './format.js';
import { addTermStarts } from './member-recorder.js';
import type { MemberState, Trace, TraceEntry, TraceEvent, TraceMessage } from './trace.js';

type RecorderOptions = {
  readonly now?: () => number;
  /** Returns the node name for a member's ID. By default, the ID is the name. */
  readonly nameOf?: (id: string) => string;
  /** A log index whose entries stay in the recorded states, however long the logs grow. */
  readonly pinnedIndex?: number | undefined;
};

const logTailMax = 12;
const readyDelayMsMax = 5;

export class TraceRecorder {
  readonly #events: TraceEvent[] = [];
  readonly #options: RecorderOptions;
  readonly #states = new Map<string, MemberState>();
  readonly #sendIds = new WeakMap<Message, number>();
  #sendCount = 0;

  constructor(options: RecorderOptions = {}) {
    this.#options = options;
  }

  /** Starts an event. Its cause is either a description or a received message. */
  begin(id: string | undefined, cause?: string | TraceMessage): TraceEvent {
    const event: TraceEvent = {
      node: id === undefined ? undefined : this.#name(id),
      atMs: this.#options.now?.(),
      received: typeof cause === 'object' ? { ...cause, peer: this.#name(cause.peer) } : undefined,
      notes: typeof cause === 'string' ? [cause] : [],
      sent: [],
    };
    this.#events.push(event);
    return event;
  }

  stopped(id: string): void {
    const state = this.#states.get(this.#name(id));
    this.#states.delete(this.#name(id));
    if (state !== undefined) this.#current(id).state = { ...state, role: 'down' };
  }

  received(message: Message): void {
    const id = this.#sendIds.get(message);
    this.begin(message.to, { peer: message.from, text: formatMessage(message), id });
  }

  sent(message: Message): void {
    this.send(message.from, message.to, formatMessage(message));
    this.#sendIds.set(message, this.#sendCount);
  }

  /** Records a message to or from a client. Returns a function that records its arrival. */
  send(from: string, to: string, text: string): () => void {
    const id = (this.#sendCount += 1);
    this.#current(from).sent.push({ peer: this.#name(to), text, id });
    return () => this.begin(to, { peer: from, text, id });
  }

  readied(id: string, core: RaftNode, { entries, snapshot, reads }: Ready): void {
    // A host may take the Ready of a message a little later, after other members have acted.
    const position = this.#events.findLastIndex(({ node }) => node === this.#name(id));
    const { received, state, sent, atMs = -Infinity } = this.#events[position] ?? {};
    const isRecent = (this.#options.now?.() ?? 0) - atMs < readyDelayMsMax;
    if (received !== undefined && state === undefined && sent?.length === 0 && isRecent) {
      this.#events.splice(position, 1);
      this.begin(id, received);
    }
    const { notes } = this.#current(id);
    if (snapshot !== undefined) notes.push(`installs snapshot ${snapshot.index}/${snapshot.term}`);
    for (const { index } of reads) notes.push(`serves a read at index ${index}`);
    this.observe(id, core, entries);
  }

  /** Records a member's state. `entries` are those that it has appended since the last call. */
  observe(id: string, core: RaftNode, entries: readonly Entry[] = []): void {
    const { role, term, vote, commit, firstIndex, lastIndex, stableIndex } = core.status();
    const end = entries[0]?.index ?? lastIndex + 1;
    const before = this.#states.get(this.#name(id));
    const kept = before?.log.filter(({ index }) => index < end) ?? [];
    const keptStarts = before?.termStarts.filter(({ index }) => index < end) ?? [];
    const termStarts = addTermStarts(keptStarts, entries, Infinity);
    const log = [...kept, ...entries.map((entry) => this.#toTraceEntry(entry))].filter(
      ({ index }) =>
        index >= firstIndex &&
        (index > lastIndex - logTailMax || index === this.#options.pinnedIndex),
    );
    const voteName = vote === undefined ? undefined : this.#name(vote);
    const state = { role, term, vote: voteName, commit, firstIndex, stableIndex, log, termStarts };
    this.#states.set(this.#name(id), state);
    this.#current(id).state = state;
  }

  toTrace(source: string, violation?: Trace['violation']): Trace {
    const events = [...this.#events];
    if (violation === undefined) return { source, events };
    const { invariant, detail, index } = violation;
    const guarantee = guarantees[invariant];
    return { source, events, violation: { invariant, guarantee, detail, index } };
  }

  /** Returns the event to which a member's effects belong: the latest one if it is the member's, or else a new one. */
  #current(id: string): TraceEvent {
    const last = this.#events.at(-1);
    const isCurrent = last?.node === this.#name(id) && last.atMs === this.#options.now?.();
    return isCurrent ? last : this.begin(id);
  }

  #toTraceEntry({ index, term, change }: Entry): TraceEntry {
    if (change === undefined) return { index, term };
    return { index, term, change: `${change.kind} ${this.#name(change.node)}` };
  }

  #name(id: string): string {
    return this.#options.nameOf?.(id) ?? id;
  }
}
