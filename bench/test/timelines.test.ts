// Tests reconstructing a request's timeline from the probes' marks.
import { expect, it } from 'vitest';
import { markKind } from '../src/probes/marks.js';
import { causes, buildTimelines } from '../src/probes/timelines.js';

type MarkTuple = readonly [kind: keyof typeof markKind, at: number, ...numbers: number[]];

function encodeMarks(...marks: MarkTuple[]): Float64Array {
  return Float64Array.from(
    marks.flatMap(([kind, at, first = 0, second = 0, third = 0]) => {
      return [markKind[kind], at, first, second, third];
    }),
  );
}

const [session, sequence, index] = [77, 5, 900];
const servingMember = encodeMarks(
  ['gcPause', 101, 6],
  ['read', 110, sequence, 0, 3],
  ['forwarded', 111, session, sequence],
  ['received', 116, index],
  ['saving', 116, index],
  ['saved', 118, index],
  ['committed', 131, index + 1],
  ['applied', 132, sequence],
  ['responded', 133],
);
const leader = encodeMarks(
  ['arrived', 114, session, sequence],
  ['cpuWait', 114, 2],
  ['appended', 115, session, sequence, index],
  ['received', 115, index],
  ['saving', 115, index],
  ['committed', 130, index],
  ['saved', 150, index],
);
const otherFollower = encodeMarks(
  ['received', 117, index],
  ['saving', 120, index + 1],
  ['saved', 129, index + 1],
);
const earlierCall = { sentAt: 1, doneAt: 2 };

it('splits a request into steps and attributes their time to causes', () => {
  const timelines = buildTimelines(
    [servingMember, leader, otherFollower],
    [[earlierCall, { sentAt: 100, doneAt: 135 }]],
  );

  const stepLines = timelines.flatMap(({ steps }) =>
    steps().map(({ name, ms }) => {
      const shares = causes
        .filter((cause) => ms[cause] > 0)
        .map((cause) => `${ms[cause]} ${cause}`);
      return `${name}: ${shares.join(', ')}`;
    }),
  );

  expect(stepLines).toEqual([
    'socket: until it is read: 6 garbage collector, 4 event loop',
    'queue: until it goes to the leader: 1 event loop',
    'network: to the leader: 2 no core, 1 event loop',
    'queue: until the leader appends it: 1 disk',
    'network: to the last member of the quorum: 2 event loop',
    'queue: until its previous write ends: 3 disk',
    'disk: its write: 9 disk',
    'network: back to the leader: 1 event loop',
    'network: the commit to the serving member: 1 event loop',
    'apply: 1 event loop',
    'response: until it is written: 1 event loop',
    'response: until the client has it: 2 client',
  ]);
});

it("omits a request if the times that the client recorded contradict the members' marks", () => {
  expect(
    buildTimelines([servingMember, leader, otherFollower], [[earlierCall, earlierCall]]),
  ).toEqual([]);
});
