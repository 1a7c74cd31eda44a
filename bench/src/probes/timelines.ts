// Pure functions that reconstruct each request's timeline across all members from the probes' marks.
import type { CallTiming } from '../clients/h2load.js';
import { markKind, markLength } from './marks.js';

export const causes = ['disk', 'garbage collector', 'no core', 'event loop', 'client'] as const;
export type Cause = (typeof causes)[number];

/** One step of a request's timeline. `ms` splits its duration by cause. */
export type Step = { readonly name: string; readonly ms: Readonly<Record<Cause, number>> };
export type RequestTimeline = { readonly ms: number; readonly steps: () => readonly Step[] };

type Mark = {
  readonly at: number;
  readonly first: number;
  readonly second: number;
  readonly third: number;
};
type MemberMarks = Readonly<Record<keyof typeof markKind, readonly Mark[]>>;
/**
 * A step's name, its end time, the member that performs it (if any) and its default cause. That
 * member's GC pauses and CPU waits are subtracted first, and the remaining time is attributed to
 * the default cause.
 */
type StepSpec = readonly [
  name: string,
  endsAt: number | undefined,
  by: MemberMarks | undefined,
  Cause,
];

/** Omits calls that were only partly recorded, which happens at the start and end of the load. */
export function buildTimelines(
  reports: readonly Float64Array[],
  timings: readonly (readonly CallTiming[])[],
): RequestTimeline[] {
  const members = reports.map(parseMarks);
  const [leader] = members.toSorted((a, b) => b.appended.length - a.appended.length);
  if (leader === undefined) return [];
  const byId = (marks: readonly Mark[]) =>
    new Map(marks.map((mark) => [`${mark.first} ${mark.second}`, mark]));
  const [arrivals, entries] = [byId(leader.arrived), byId(leader.appended)];
  return members.flatMap((servingMember) => {
    const appliedAtBySequence = new Map(servingMember.applied.map(({ first, at }) => [first, at]));
    return servingMember.read.flatMap(
      ({ at, first: sequence, second: connection, third: stream }) => {
        // An HTTP/2 client numbers its streams 1, 3, 5 and so on.
        const call = timings[connection]?.[(stream - 1) / 2];
        const forwarded =
          servingMember.forwarded[
            binarySearch(servingMember.forwarded, ({ second }) => second >= sequence)
          ];
        const id = `${forwarded?.first} ${sequence}`;
        const [entry, appliedAt] = [entries.get(id), appliedAtBySequence.get(sequence)];
        if (call === undefined || entry === undefined || appliedAt === undefined) return [];
        if (call.sentAt > at || call.doneAt < appliedAt) return [];
        const stepSpecs = (): StepSpec[] => [
          ['socket: until it is read', at, servingMember, 'event loop'],
          [
            'queue: until it goes to the leader',
            forwarded?.at,
            servingMember,
            queueCause(servingMember, leader),
          ],
          ['network: to the leader', arrivals.get(id)?.at, leader, 'event loop'],
          ['queue: until the leader appends it', entry.at, leader, 'disk'],
          ...quorumSteps(members, leader, entry.third),
          [
            'network: the commit to the serving member',
            timeOfIndex(servingMember.committed, entry.third),
            servingMember,
            'event loop',
          ],
          ['apply', appliedAt, servingMember, 'event loop'],
          [
            'response: until it is written',
            firstTimeAtOrAfter(servingMember.responded, appliedAt),
            servingMember,
            'event loop',
          ],
          ['response: until the client has it', call.doneAt, undefined, 'client'],
        ];
        return [{ ms: call.doneAt - call.sentAt, steps: () => toSteps(call, stepSpecs()) }];
      },
    );
  });
}

/** A leader holds commands back while it writes to disk, so its queueing time counts as disk time. */
function queueCause(servingMember: MemberMarks, leader: MemberMarks): Cause {
  return servingMember === leader ? 'disk' : 'event loop';
}

/** Returns the steps that replicate entry `index`, following the member whose disk write completed the quorum. */
function quorumSteps(
  members: readonly MemberMarks[],
  leader: MemberMarks,
  index: number,
): StepSpec[] {
  const savedAt = (member: MemberMarks): number => timeOfIndex(member.saved, index) ?? Infinity;
  const sorted = members.toSorted((a, b) => savedAt(a) - savedAt(b));
  const lastOfQuorum = sorted[Math.floor(members.length / 2)] ?? leader;
  return [
    [
      'network: to the last member of the quorum',
      timeOfIndex(lastOfQuorum.received, index),
      lastOfQuorum,
      'event loop',
    ],
    [
      'queue: until its previous write ends',
      timeOfIndex(lastOfQuorum.saving, index),
      lastOfQuorum,
      'disk',
    ],
    ['disk: its write', savedAt(lastOfQuorum), lastOfQuorum, 'disk'],
    ['network: back to the leader', timeOfIndex(leader.committed, index), leader, 'event loop'],
  ];
}

function toSteps({ sentAt, doneAt }: CallTiming, stepSpecs: readonly StepSpec[]): Step[] {
  let from = sentAt;
  return stepSpecs.map(([name, endsAt = from, member, cause]) => {
    const to = Math.min(doneAt, Math.max(from, endsAt));
    // A CPU wait is recorded when the thread runs again, so the mark's time is the end of the wait.
    const cpuWaitMs = overlapMs(member?.cpuWait ?? [], from, to, ({ at, first }) => [
      at - first,
      at,
    ]);
    const gcMs = overlapMs(member?.gcPause ?? [], from, to, ({ at, first }) => [at, at + first]);
    // A CPU wait during garbage collection counts as garbage collection, not as `no core`.
    const ms = {
      disk: 0,
      'garbage collector': gcMs,
      'no core': 0,
      'event loop': 0,
      client: 0,
    };
    ms['no core'] = Math.min(cpuWaitMs, to - from - gcMs);
    ms[cause] = to - from - gcMs - ms['no core'];
    from = to;
    return { name, ms };
  });
}

/** Returns how many milliseconds between `from` and `to` are covered by the marks' time ranges. */
function overlapMs(
  marks: readonly Mark[],
  from: number,
  to: number,
  getTimeRange: (mark: Mark) => readonly [begin: number, end: number],
): number {
  let ms = 0;
  for (let i = binarySearch(marks, (mark) => getTimeRange(mark)[1] > from); ; i += 1) {
    const mark = marks[i];
    const [start, end] = mark === undefined ? [to, to] : getTimeRange(mark);
    if (start >= to) return Math.min(ms, to - from);
    ms += Math.max(0, Math.min(end, to) - Math.max(start, from));
  }
}

function timeOfIndex(marks: readonly Mark[], index: number): number | undefined {
  return marks[binarySearch(marks, ({ first }) => first >= index)]?.at;
}

function firstTimeAtOrAfter(marks: readonly Mark[], time: number): number | undefined {
  return marks[binarySearch(marks, ({ at }) => at >= time)]?.at;
}

/** Returns the index of the first mark that satisfies `predicate`, which must also hold for all later marks. */
function binarySearch(marks: readonly Mark[], predicate: (mark: Mark) => boolean): number {
  let [low, high] = [0, marks.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    const mark = marks[middle];
    if (mark !== undefined && predicate(mark)) high = middle;
    else low = middle + 1;
  }
  return low;
}

function parseMarks(numbers: Float64Array): MemberMarks {
  const byKind = new Map<number, Mark[]>(Object.values(markKind).map((kind) => [kind, []]));
  for (let i = 0; i < numbers.length; i += markLength) {
    const [kind = 0, at = 0, first = 0, second = 0, third = 0] = numbers.subarray(
      i,
      i + markLength,
    );
    byKind.get(kind)?.push({ at, first, second, third });
  }
  const entriesByName = Object.entries(markKind).map(([name, kind]) => [name, byKind.get(kind)]);
  return Object.fromEntries(entriesByName) as MemberMarks;
}
