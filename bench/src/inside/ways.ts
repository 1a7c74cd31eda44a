// Pure functions that reconstruct each request's timeline across all members from the probes' marks.
import type { Timed } from '../h2load.js';
import { markKind, markLength } from './marks.js';

export const causes = ['disk', 'garbage collector', 'no core', 'event loop', 'client'] as const;
export type Cause = (typeof causes)[number];

/** One step of a request's timeline, with its milliseconds by cause. */
export type Step = { readonly name: string; readonly ms: Readonly<Record<Cause, number>> };
export type Way = { readonly ms: number; readonly steps: () => readonly Step[] };

type Mark = {
  readonly at: number;
  readonly first: number;
  readonly second: number;
  readonly third: number;
};
type Member = Readonly<Record<keyof typeof markKind, readonly Mark[]>>;
/**
 * Describes a step by its end time. GC pauses and CPU waits of the member in `by`, if any, are
 * attributed first, and the remaining time goes to the given cause.
 */
type Stage = readonly [name: string, endsAt: number | undefined, by: Member | undefined, Cause];

/** Omits calls that were only partly recorded, which happens at the start and end of the load. */
export function waysOf(seen: readonly Float64Array[], timed: readonly (readonly Timed[])[]): Way[] {
  const members = seen.map(memberOf);
  const [leader] = members.toSorted((a, b) => b.appended.length - a.appended.length);
  if (leader === undefined) return [];
  const byId = (marks: readonly Mark[]) =>
    new Map(marks.map((mark) => [`${mark.first} ${mark.second}`, mark]));
  const [arrivals, entries] = [byId(leader.arrived), byId(leader.appended)];
  return members.flatMap((asked) => {
    const applies = new Map(asked.applied.map(({ first, at }) => [first, at]));
    return asked.read.flatMap(({ at, first: sequence, second: connection, third: stream }) => {
      // An HTTP/2 client numbers its streams 1, 3, 5 and so on.
      const call = timed[connection]?.[(stream - 1) / 2];
      const handed = asked.handed[firstWith(asked.handed, ({ second }) => second >= sequence)];
      const id = `${handed?.first} ${sequence}`;
      const [entry, appliedAt] = [entries.get(id), applies.get(sequence)];
      if (call === undefined || entry === undefined || appliedAt === undefined) return [];
      if (call.sentAt > at || call.doneAt < appliedAt) return [];
      const stages = (): Stage[] => [
        ['socket: until it is read', at, asked, 'event loop'],
        ['queue: until it goes to the leader', handed?.at, asked, gathers(asked, leader)],
        ['network: to the leader', arrivals.get(id)?.at, leader, 'event loop'],
        ['queue: until the leader appends it', entry.at, leader, 'disk'],
        ...toMajority(members, leader, entry.third),
        [
          'network: the commit to the serving member',
          reached(asked.committed, entry.third),
          asked,
          'event loop',
        ],
        ['apply', appliedAt, asked, 'event loop'],
        ['response: until it is written', after(asked.answered, appliedAt), asked, 'event loop'],
        ['response: until the client has it', call.doneAt, undefined, 'client'],
      ];
      return [{ ms: call.doneAt - call.sentAt, steps: () => stepsOf(call, stages()) }];
    });
  });
}

/** A leader batches commands while a disk write is in progress, so its queueing time counts as disk time. */
function gathers(asked: Member, leader: Member): Cause {
  return asked === leader ? 'disk' : 'event loop';
}

/** Returns the replication steps of the member whose disk write completed the majority. */
function toMajority(members: readonly Member[], leader: Member, index: number): Stage[] {
  const savedAt = (member: Member): number => reached(member.saved, index) ?? Infinity;
  const sorted = members.toSorted((a, b) => savedAt(a) - savedAt(b));
  const last = sorted[Math.floor(members.length / 2)] ?? leader;
  return [
    [
      'network: to the last member of the quorum',
      reached(last.received, index),
      last,
      'event loop',
    ],
    ['queue: until its previous write ends', reached(last.saving, index), last, 'disk'],
    ['disk: its write', savedAt(last), last, 'disk'],
    ['network: back to the leader', reached(leader.committed, index), leader, 'event loop'],
  ];
}

function stepsOf({ sentAt, doneAt }: Timed, stages: readonly Stage[]): Step[] {
  let from = sentAt;
  return stages.map(([name, endsAt = from, by, cause]) => {
    const to = Math.min(doneAt, Math.max(from, endsAt));
    // A CPU wait is sampled only once the thread runs again, so the wait ends at the mark's time.
    const noCore = overlap(by?.hadNoCore ?? [], from, to, ({ at, first }) => [at - first, at]);
    const collecting = overlap(by?.collected ?? [], from, to, ({ at, first }) => [at, at + first]);
    // If a garbage collection waits for a CPU, that time counts as garbage collection.
    const ms = {
      disk: 0,
      'garbage collector': collecting,
      'no core': 0,
      'event loop': 0,
      client: 0,
    };
    ms['no core'] = Math.min(noCore, to - from - collecting);
    ms[cause] = to - from - collecting - ms['no core'];
    from = to;
    return { name, ms };
  });
}

/** Returns how many milliseconds between `from` and `to` are covered by the marks' time ranges. */
function overlap(
  marks: readonly Mark[],
  from: number,
  to: number,
  spanOf: (mark: Mark) => readonly [begin: number, end: number],
): number {
  let ms = 0;
  for (let i = firstWith(marks, (mark) => spanOf(mark)[1] > from); ; i += 1) {
    const mark = marks[i];
    const [begin, end] = mark === undefined ? [to, to] : spanOf(mark);
    if (begin >= to) return Math.min(ms, to - from);
    ms += Math.max(0, Math.min(end, to) - Math.max(begin, from));
  }
}

/** Returns the time of the first mark whose log index is at least `index`. */
function reached(marks: readonly Mark[], index: number): number | undefined {
  return marks[firstWith(marks, ({ first }) => first >= index)]?.at;
}

function after(marks: readonly Mark[], time: number): number | undefined {
  return marks[firstWith(marks, ({ at }) => at >= time)]?.at;
}

/** Returns the index of the first mark that satisfies `predicate`, which must also hold for all later marks. */
function firstWith(marks: readonly Mark[], holds: (mark: Mark) => boolean): number {
  let [low, high] = [0, marks.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    const mark = marks[middle];
    if (mark !== undefined && holds(mark)) high = middle;
    else low = middle + 1;
  }
  return low;
}

function memberOf(numbers: Float64Array): Member {
  const byKind = new Map<number, Mark[]>(Object.values(markKind).map((kind) => [kind, []]));
  for (let i = 0; i < numbers.length; i += markLength) {
    const [kind = 0, at = 0, first = 0, second = 0, third = 0] = numbers.subarray(
      i,
      i + markLength,
    );
    byKind.get(kind)?.push({ at, first, second, third });
  }
  const named = Object.entries(markKind).map(([name, kind]) => [name, byKind.get(kind)]);
  return Object.fromEntries(named) as Member;
}
