// A running member's bounded record of its events. The host calls it for every message and Ready, so
// it stores only numbers and references, and formats them when the events are requested.
import type { Entry, Message, Recovered } from '../messages.js';
import type { RaftNode } from '../node.js';
import type { Ready } from '../ready.js';
import { formatMessage, listScalars } from './format.js';
import type { MemberState, TraceEntry, TraceEvent } from './trace.js';

/** `nowMs` and the times of the events are from the member's wall clock. */
export type MemberEvents = { readonly nowMs: number; readonly events: readonly TraceEvent[] };

type CompactState = Omit<MemberState, 'log'> & { readonly lastIndex: number };

type StoredEvent = {
  readonly sequence: number;
  readonly atMs: number;
  readonly received: Message | undefined;
  readonly before: CompactState;
  after: CompactState;
  sent: readonly Message[];
  note: string | undefined;
  /** The first index at which the event has overwritten the log. */
  replacedIndex: number | undefined;
};

type RecorderClock = { now(): number; wallTime(): number };

const logTailMax = 8;
/** How many events after a milestone are kept as long as the milestone, because they show its effects. */
const followUpCount = 12;
const noData = new Uint8Array();
const noMessages: readonly Message[] = [];
/** These kinds hold no data, so they are kept without the cost of a copy. */
const plainKinds = new Set(['voteRequest', 'voteReply', 'appendReply', 'snapshot', 'timeoutNow']);

export class MemberRecorder {
  // Each class of events has its own buffer, so that neither heartbeats nor writes evict an election.
  readonly #milestones = new RingBuffer(512);
  readonly #replication = new RingBuffer(128);
  readonly #heartbeats = new RingBuffer(16);
  readonly #core: RaftNode;
  readonly #clock: RecorderClock;
  #state: CompactState;
  #sequence = 0;
  #followUpsLeft = 0;
  /** The input that is the only cause of the next Ready so far. */
  #pending: StoredEvent | undefined;
  #isPendingMilestone = false;
  /** The core after the latest input. An unreported input, such as a proposal, can only raise the numbers in `sum`. */
  readonly #seen = { role: '', term: 0, sum: 0 };
  /** The number and the last log index of each Ready that is being saved. */
  #unsaved: { readonly number: number; readonly index: number }[] = [];

  constructor(core: RaftNode, { entries }: Pick<Recovered, 'entries'>, clock: RecorderClock) {
    const { role, term, vote, commit, firstIndex, lastIndex, stableIndex } = core.status();
    const termStarts = addTermStarts([], entries);
    this.#core = core;
    this.#clock = clock;
    this.#state = { role, term, vote, commit, firstIndex, lastIndex, stableIndex, termStarts };
    this.#store(this.#createEvent(undefined, 'starts'), true);
  }

  /** Call this after the core has processed `message`. `hadReady` is whether it had a Ready before that. */
  received(message: Message, hadReady: boolean): void {
    this.#addInput(this.#createEvent(withoutData(message)), hadReady);
  }

  /** Call this after a tick. It is recorded only if it has changed the role. */
  timerFired(hadReady: boolean): void {
    if (!hadReady && this.#core.role !== this.#state.role)
      this.#addInput(this.#createEvent(undefined, 'times out'), false);
  }

  readied({ number, entries, snapshot, soft, messages, mustSync }: Ready): void {
    const { role, term, commit, lastIndex } = this.#core;
    if (role !== this.#seen.role || term + commit + lastIndex !== this.#seen.sum)
      this.#storePending();
    const isProposal =
      role === 'leader' && !soft && entries.length > 0 && commit === this.#state.commit;
    const event =
      this.#pending ?? this.#createEvent(undefined, isProposal ? 'takes a proposal' : undefined);
    this.#pending = undefined;
    let { vote, firstIndex, stableIndex, termStarts } = this.#state;
    if (soft !== undefined) ({ vote } = soft);
    const start = entries[0]?.index ?? Infinity;
    if (snapshot !== undefined) {
      event.note = `installs snapshot ${snapshot.index}/${snapshot.term}`;
      firstIndex = snapshot.index + 1;
      termStarts = [];
    } else if (start <= this.#state.lastIndex) {
      event.note = `replaces its entries from index ${start}`;
      event.replacedIndex = start;
      termStarts = termStarts.filter(({ index }) => index < start);
      stableIndex = Math.min(stableIndex, start - 1);
      this.#unsaved = [];
    }
    termStarts = addTermStarts(termStarts, entries);
    if (mustSync) this.#unsaved.push({ number, index: lastIndex });
    if (mustSync || soft !== undefined || commit !== this.#state.commit)
      this.#state = { role, term, vote, commit, firstIndex, lastIndex, stableIndex, termStarts };
    event.after = this.#state;
    if (messages.length > 0) event.sent = messages.map(withoutData);
    this.#store(event, (soft ?? snapshot ?? event.replacedIndex) !== undefined);
  }

  /** Records that the Readys up to `number` are durable, and the messages that waited for them. */
  saved(number: number, messages: readonly Message[], hadReady: boolean): void {
    this.#storePending();
    const event = this.#createEvent(undefined);
    let { stableIndex } = this.#state;
    while ((this.#unsaved[0]?.number ?? Infinity) <= number)
      stableIndex = this.#unsaved.shift()?.index ?? stableIndex;
    if (stableIndex !== this.#state.stableIndex) this.#state = { ...this.#state, stableIndex };
    event.after = this.#state;
    if (messages.length > 0) event.sent = messages.map(withoutData);
    this.#store(event, false);
    // A leader counts its own copy only once it is durable, which may be after the acknowledgments.
    if (!hadReady && this.#core.commit !== this.#state.commit)
      this.#addInput(this.#createEvent(undefined, 'finishes a save'), false);
  }

  /** Returns the events, with member IDs in place of names. */
  read(): MemberEvents {
    // Events are stored with monotonic times, because the wall clock may have stepped since.
    const nowMs = this.#clock.wallTime();
    const offsetMs = nowMs - this.#clock.now();
    const node = this.#core.status().id;
    const stored = [this.#milestones, this.#replication, this.#heartbeats]
      .flatMap((buffer) => buffer.events)
      .sort((a, b) => a.sequence - b.sequence);
    const events = stored.flatMap(
      ({ received, sent, note, before, after, replacedIndex, atMs }, i) => {
        const common = { node, atMs: atMs + offsetMs };
        const previous = stored[i - 1];
        const event: TraceEvent = {
          ...common,
          received: received && { peer: received.from, text: formatMessage(received) },
          notes: note === undefined ? [] : [note],
          sent: sent.map((message) => ({ peer: message.to, text: formatMessage(message) })),
          ...(after !== previous?.after && { state: expandState(after, replacedIndex) }),
        };
        if (previous === undefined || before === previous.after) return [event];
        const gapStart = {
          node,
          atMs: previous.atMs + offsetMs,
          notes: ['(events that are no longer recorded)'],
          sent: [],
          state: { ...expandState(previous.after), isStale: true },
        };
        // Without the gap's end, the changes of the evicted events would appear to be effects of `event`.
        return [gapStart, { ...common, notes: [], sent: [], state: expandState(before) }, event];
      },
    );
    return { nowMs, events };
  }

  /** If several inputs share a Ready, each is stored without effects, and the Ready follows as its own event. */
  #addInput(event: StoredEvent, hadReady: boolean): void {
    this.#storePending();
    this.#pending = event;
    const { role, term, commit, lastIndex } = this.#core;
    // The cause of a new role or term must be kept as long as that change.
    this.#isPendingMilestone = role !== this.#seen.role || term !== this.#seen.term;
    this.#seen.role = role;
    this.#seen.term = term;
    this.#seen.sum = term + commit + lastIndex;
    if (hadReady || !this.#core.hasReady()) this.#storePending();
  }

  #storePending(): void {
    if (this.#pending !== undefined) this.#store(this.#pending, this.#isPendingMilestone);
    this.#pending = undefined;
  }

  #createEvent(received: Message | undefined, note?: string): StoredEvent {
    this.#sequence += 1;
    return {
      sequence: this.#sequence,
      atMs: this.#clock.now(),
      received,
      before: this.#state,
      after: this.#state,
      sent: noMessages,
      note,
      replacedIndex: undefined,
    };
  }

  #store(event: StoredEvent, isMilestone: boolean): void {
    const { received, sent, before, after } = event;
    if (isMilestone) this.#followUpsLeft = followUpCount + 1;
    else if (before === after && sent.every(isHeartbeat) && (!received || isHeartbeat(received))) {
      if (received !== undefined || sent.length > 0) this.#heartbeats.add(event);
      return;
    }
    (this.#followUpsLeft > 0 ? this.#milestones : this.#replication).add(event);
    if (this.#followUpsLeft > 0) this.#followUpsLeft -= 1;
  }
}

class RingBuffer {
  /** The latest events, in no particular order. */
  readonly events: StoredEvent[] = [];
  readonly #capacity: number;
  #position = 0;

  constructor(capacity: number) {
    this.#capacity = capacity;
  }

  add(event: StoredEvent): void {
    this.events[this.#position] = event;
    this.#position = (this.#position + 1) % this.#capacity;
  }
}

function isHeartbeat({ kind }: Message): boolean {
  return kind === 'heartbeat' || kind === 'heartbeatReply';
}

/** Keeps just enough of a message to format it, so that its data can be freed. */
function withoutData(message: Message): Message {
  if (isHeartbeat(message) || plainKinds.has(message.kind)) return message;
  if (message.kind !== 'append') {
    const { from, to } = message;
    return { ...Object.fromEntries(listScalars(message)), from, to } as Message;
  }
  if (message.entries.length === 0) return message;
  const { from, to, term, prevIndex, prevTerm, commit, entries: all } = message;
  const entries = (all.length > 5 ? [...all.slice(0, 4), ...all.slice(-1)] : all).map(
    (entry): Entry => ({
      index: entry.index,
      term: entry.term,
      kind: entry.kind,
      data: noData,
      change: undefined,
    }),
  );
  return { kind: 'append', from, to, term, prevIndex, prevTerm, entries, commit };
}

export function addTermStarts(
  termStarts: readonly TraceEntry[],
  entries: readonly Entry[],
  earlierMax = logTailMax,
): readonly TraceEntry[] {
  let result = termStarts;
  for (const { index, term } of entries) {
    if (term !== result.at(-1)?.term) result = [...result.slice(-earlierMax), { index, term }];
  }
  return result;
}

/** The log has its last entries, and the entry at `pinnedIndex`. */
function expandState({ lastIndex, ...state }: CompactState, pinnedIndex = Infinity): MemberState {
  const tailStart = lastIndex - logTailMax + 1;
  const tail = Array.from({ length: logTailMax }, (_, i) => tailStart + i);
  const log = (pinnedIndex < tailStart ? [pinnedIndex, ...tail] : tail).flatMap((index) => {
    const term = state.termStarts.findLast((start) => start.index <= index)?.term;
    return term === undefined ? [] : { index, term };
  });
  return { ...state, log };
}
