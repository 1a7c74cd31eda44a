// Turns a trace into the numbered steps that the terminal and the page show. A long trace is cut to
// the events that matter.
import type { MemberState, Trace, TraceEvent } from './trace.js';

export type Step = {
  /** The position in the uncut trace, from 1. */
  readonly number: number;
  readonly event: TraceEvent;
  /** The event that sent the received message. */
  readonly sender: TraceEvent | undefined;
  /** What happened: the received message and the event's notes. */
  readonly text: string;
  /** How the member's state changed. */
  readonly effects: string;
  /** The state of every member after the event. */
  readonly states: ReadonlyMap<string, MemberState>;
  /** True if this step is the first to commit the entry that the violation is about. */
  readonly commitsIndex: boolean;
};

/** A trace that is cut keeps this many events for each reason that an event can matter. */
const keptMax = 12;

export function listSteps(
  { events, violation, live }: Trace,
  // A scenario has no times. Its author has asked for each step, so it is cut much later.
  uncutMax = events[0]?.atMs === undefined ? 1_000 : 80,
  milestonesMax = keptMax,
): readonly Step[] {
  const index = violation?.index ?? Infinity;
  const senders = new Map<string | number, TraceEvent>();
  const steps: Step[] = [];
  /** The steps that change a role or inject a fault, and those that change the entry at `index`. */
  const milestones: Step[] = [];
  const indexChanges: Step[] = [];
  let states = new Map<string, MemberState>();
  let isCommitted = false;
  for (const event of events) {
    const { node = '', received, notes, sent, state } = event;
    const before = states.get(node);
    if (state !== undefined) states = new Map(states).set(node, state);
    const sender = senders.get(received?.id ?? `${received?.peer} ${node} ${received?.text}`);
    for (const { peer, text, id } of sent) {
      senders.set(`${node} ${peer} ${text}`, event);
      if (id !== undefined) senders.set(id, event);
    }
    const cause =
      received === undefined ? [] : [`receives from ${received.peer}: ${received.text}`];
    const text = [...cause, ...notes].join('; ');
    const effects =
      state === undefined || before === undefined ? '' : describeChange(before, state);
    if (text === '' && effects === '' && sent.length === 0) continue;
    const commitsIndex: boolean = !isCommitted && (state?.commit ?? 0) >= index;
    isCommitted ||= commitsIndex;
    const fallback = effects === '' ? describeSent(event) : '';
    const number = steps.length + 1;
    const step = { number, event, sender, text: text || fallback, effects, states, commitsIndex };
    steps.push(step);
    if (node === '' || (state !== undefined && state.role !== before?.role)) milestones.push(step);
    if (commitsIndex || (state !== undefined && termAt(state, index) !== termAt(before, index)))
      indexChanges.push(step);
  }
  if (steps.length <= uncutMax) return steps;
  const changes = steps.filter(({ effects, event }) => effects !== '' || event.notes.length > 0);
  const requests = steps.filter(({ event }) => event.node !== undefined && !states.has(event.node));
  const culprit = (steps.at(-1)?.sender ?? steps.at(-1)?.event)?.node;
  const culpritSteps = steps.filter(({ event }) => event.node === culprit).slice(-6);
  const deletions = changes.filter(({ effects }) => effects.includes('deletes'));
  const focus = steps.find(({ event }) => event.isMarked === true)?.number;
  const nearest = (group: readonly Step[], max = keptMax): readonly Step[] => [
    ...group.filter(({ number }) => number <= (focus ?? Infinity)).slice(-max),
    ...group.filter(({ number }) => number > (focus ?? Infinity)).slice(0, max),
  ];
  const groups = [indexChanges, changes, deletions, requests, focus === undefined ? [] : steps];
  const kept = [
    ...nearest(milestones, milestonesMax),
    ...groups.flatMap((group) => nearest(group)),
    ...culpritSteps,
    ...steps.slice(-5),
  ];
  const causes = live === undefined ? [] : kept.flatMap((step) => listPossibleCauses(step, steps));
  const keptEvents = new Set([...kept, ...causes].flatMap(({ event, sender }) => [event, sender]));
  return steps.filter(({ event }) => keptEvents.has(event));
}

/** A running member shows the effects of a batch or a save in a later step than the messages that led to them. */
function listPossibleCauses(
  { number, event, text, effects }: Step,
  steps: readonly Step[],
): readonly Step[] {
  if (event.received || effects === '' || (text !== '' && !/commits|deletes/.test(effects)))
    return [];
  const earlier = steps.slice(0, number - 1).filter((step) => step.event.node === event.node);
  const batch = earlier.slice(earlier.findLastIndex((step) => step.effects !== '') + 1);
  return batch.filter((step) => step.event.received !== undefined).slice(-4);
}

function describeSent({ sent }: TraceEvent): string {
  const peers = sent.filter(({ text }) => text === sent[0]?.text).map(({ peer }) => peer);
  const rest = sent.length > peers.length ? ` (and ${sent.length - peers.length} more)` : '';
  return sent[0] === undefined ? '' : `sends to ${peers.join(', ')}: ${sent[0].text}${rest}`;
}

/** Returns a sentence if the trace was cut, or else nothing. */
export function describeCut(steps: readonly Step[]): readonly string[] {
  const total = steps.at(-1)?.number ?? 0;
  if (total === steps.length) return [];
  return [`${total - steps.length} of ${total} steps are omitted, where the numbers skip.`];
}

/** Formats the steps for a terminal, followed by each member's final state. */
export function formatSteps(trace: Trace, uncutMax?: number): readonly string[] {
  const steps = listSteps(trace, uncutMax);
  const width = Math.max(3, String(steps.at(-1)?.number ?? 0).length);
  const lines = steps.map(({ number, event: { node = '', atMs }, text, effects }) => {
    const time = atMs === undefined ? '' : `${(atMs / 1000).toFixed(4).padStart(9)} s`;
    const description = [text, effects].filter((part) => part !== '').join(' => ');
    return `${String(number).padStart(width)}${time}  ${node.padEnd(2)}  ${description}`;
  });
  const logs = [...(steps.at(-1)?.states ?? [])].map(([node, { role, term, commit, log }]) => {
    const entries = log.map((entry) => ` ${entry.index}/${entry.term}`).join('');
    return `${node}  ${role.padEnd(12)}  term ${term}  commit ${commit}  log${entries}`;
  });
  return [...describeCut(steps), ...lines, '', ...logs.sort()];
}

function describeChange(before: MemberState, after: MemberState): string {
  const { role, term, vote, commit, firstIndex } = after;
  if (before.isStale === true) return '';
  if (role === 'down') return 'is down';
  const effects: string[] = [];
  if (role !== before.role || term !== before.term) effects.push(`${role} in term ${term}`);
  const isNewVote = vote !== before.vote || term !== before.term;
  if (isNewVote && vote !== undefined && role === 'follower') effects.push(`votes for ${vote}`);
  const changed = Math.max(findFirstChange(before, after), firstIndex);
  const ranges = {
    deletes: formatRange(before, Math.max(changed, before.firstIndex)),
    appends: formatRange(after, changed),
    commits: formatRange(after, Math.max(before.commit + 1, firstIndex), commit),
  };
  for (const [verb, range] of Object.entries(ranges)) {
    if (range !== '') effects.push(`${verb} ${range}`);
  }
  return effects.join(', ');
}

/** Two logs first differ where a term starts in one of them, or where the shorter one ends. */
function findFirstChange(before: MemberState, after: MemberState): number {
  const first = Math.max(before.firstIndex, after.firstIndex, after.termStarts[0]?.index ?? 0);
  const conflicts = [...before.termStarts, ...after.termStarts]
    .map(({ index }) => Math.max(index, first))
    .filter((index) => deriveTerm(before, index) !== deriveTerm(after, index));
  return Math.min(...conflicts, lastIndexOf(before) + 1, lastIndexOf(after) + 1);
}

function formatRange(state: MemberState, first: number, last = lastIndexOf(state)): string {
  const format = (index: number): string => `${index}/${deriveTerm(state, index) ?? '?'}`;
  if (last - first >= 4) return `${format(first)} … ${format(last)}`;
  return Array.from({ length: last - first + 1 }, (_, i) => format(first + i)).join(' ');
}

function lastIndexOf({ log, firstIndex }: MemberState): number {
  return log.at(-1)?.index ?? firstIndex - 1;
}

function deriveTerm({ termStarts }: MemberState, index: number): number | undefined {
  return termStarts.findLast((start) => start.index <= index)?.term;
}

function termAt(state: MemberState | undefined, index: number): number | undefined {
  return state?.log.find((entry) => entry.index === index)?.term;
}
