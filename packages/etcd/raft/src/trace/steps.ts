// Turns a trace into the numbered steps that the terminal and the page show. A long trace is cut to
// the events that matter.
import { formatPositions } from './format.js';
import type { MemberState, Trace, TraceEvent } from './trace.js';

export type Step = {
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
  { events, violation }: Trace,
  uncutMax = 80,
  milestonesMax = keptMax,
): readonly Step[] {
  const index = violation?.index ?? Infinity;
  const senders = new Map<string, TraceEvent>();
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
    const sender = senders.get(`${received?.peer} ${node} ${received?.text}`);
    for (const { peer, text } of sent) senders.set(`${node} ${peer} ${text}`, event);
    const cause =
      received === undefined ? [] : [`receives from ${received.peer}: ${received.text}`];
    const text = [...cause, ...notes].join('; ');
    const effects =
      state === undefined || before === undefined ? '' : describeChange(before, state);
    if (text === '' && effects === '' && sent.length === 0) continue;
    const commitsIndex: boolean = !isCommitted && (state?.commit ?? 0) >= index;
    isCommitted ||= commitsIndex;
    const fallback = sent[0] === undefined || effects !== '' ? '' : `sends ${sent[0].text}`;
    const step = { event, sender, text: text || fallback, effects, states, commitsIndex };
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
  const groups = [indexChanges, changes, deletions, requests, culpritSteps, steps.slice(-5)];
  const kept = [
    ...milestones.slice(-milestonesMax),
    ...groups.flatMap((group) => group.slice(-keptMax)),
  ];
  const keptEvents = new Set(kept.flatMap(({ event, sender }) => [event, sender]));
  return steps.filter(({ event }) => keptEvents.has(event));
}

/** Formats the steps for a terminal, followed by each member's final state. */
export function formatSteps(trace: Trace, uncutMax?: number): readonly string[] {
  const steps = listSteps(trace, uncutMax);
  const lines = steps.map(({ event: { node = '', atMs }, text, effects }, i) => {
    const time = atMs === undefined ? '' : `${(atMs / 1000).toFixed(4).padStart(9)} s`;
    const description = [text, effects].filter((part) => part !== '').join(' => ');
    return `${String(i + 1).padStart(3)}${time}  ${node.padEnd(2)}  ${description}`;
  });
  const logs = [...(steps.at(-1)?.states ?? [])].map(([node, { role, term, commit, log }]) => {
    const entries = log.map((entry) => ` ${entry.index}/${entry.term}`).join('');
    return `${node}  ${role.padEnd(12)}  term ${term}  commit ${commit}  log${entries}`;
  });
  return [...lines, '', ...logs.sort()];
}

function describeChange(before: MemberState, after: MemberState): string {
  const { role, term, vote, commit, log } = after;
  if (role === 'down') return 'is down';
  const effects: string[] = [];
  if (role !== before.role || term !== before.term) effects.push(`${role} in term ${term}`);
  const isNewVote = vote !== before.vote || term !== before.term;
  if (isNewVote && vote !== undefined && role === 'follower') effects.push(`votes for ${vote}`);
  const lists = {
    deletes: before.log.filter(
      (entry) =>
        entry.index >= (log[0]?.index ?? after.firstIndex) &&
        termAt(after, entry.index) !== entry.term,
    ),
    // A state has only the end of the log, so older entries reappear when the log gets shorter.
    appends: log.filter(
      (entry) =>
        entry.index >= (before.log[0]?.index ?? 0) && termAt(before, entry.index) !== entry.term,
    ),
    commits: log.filter(({ index }) => index > before.commit && index <= commit),
  };
  for (const [verb, entries] of Object.entries(lists)) {
    if (entries.length > 0) effects.push(`${verb} ${formatPositions(entries)}`);
  }
  return effects.join(', ');
}

function termAt(state: MemberState | undefined, index: number): number | undefined {
  return state?.log.find((entry) => entry.index === index)?.term;
}
