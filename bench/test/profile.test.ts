import { expect, it } from 'vitest';
import { computeTimeShares } from '../src/benchmarks/profile.js';

const frame = (id: number, functionName: string, url = '', lineNumber = 0) => ({
  id,
  callFrame: { functionName, url, lineNumber },
});

it("computes each category's percentage of the CPU time within the analysis window", () => {
  const nodes = [
    frame(1, '(idle)'),
    frame(2, '(garbage collector)'),
    frame(3, 'writev'),
    frame(4, 'emit', 'node:events'),
    frame(5, 'apply', '/a/main.cjs', 7),
    frame(6, 'apply', '/a/main.cjs', 9),
    // The same function as node 5, reached through a different caller.
    frame(7, 'apply', '/a/main.cjs', 7),
  ];
  const samples = [3, 1, 2, 3, 4, 5, 6, 7, 3];
  const durationsMs = [500, 100, 10, 40, 10, 20, 15, 5, 500];

  const shares = computeTimeShares(
    { nodes, samples, timeDeltas: durationsMs.map((durationMs) => durationMs * 1000) },
    { fromEndMs: 690, toEndMs: 10 },
  );

  expect(shares.map(({ what: name, values: [[share]] }) => [name, share])).toEqual([
    ['idle', 50],
    ['of busy time: system calls', 40],
    ['garbage collector', 10],
    ["Node's code", 10],
    ["Corral's code", 40],
    ["Corral's most expensive function", 25],
  ]);
});
