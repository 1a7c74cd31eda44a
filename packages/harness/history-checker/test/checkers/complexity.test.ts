// Tests that the checkers scale: a history ten times as long must take about ten times the work.
// Work is measured by counting array reads, not by timing.
import { expect, it } from 'vitest';
import { checkLocks, checkWatch, findWriteGaps } from '../../src/index.js';
import type { TimelineEvent, Operation } from '../../src/index.js';
import { buildSearchProblem } from '../../src/checkers/search-problem.js';
import type { SearchProblem } from '../../src/checkers/search-problem.js';
import { checkNonQuorumRead } from '../../src/checkers/non-quorum-reads.js';

type CountReads = <T>(list: readonly T[]) => readonly T[];

function measureReads(work: (size: number, countReads: CountReads) => void, size: number): number {
  let reads = 0;
  work(
    size,
    (list) =>
      new Proxy(list, {
        get(target, name): unknown {
          reads += 1;
          return Reflect.get(target, name);
        },
      }),
  );
  return reads;
}

function range(size: number): readonly number[] {
  return Array.from({ length: size }, (_, i) => i + 1);
}

function createFaults(size: number): readonly TimelineEvent[] {
  return range(size).map((time) => ({ at: time, kind: 'fault', text: 'kill n1' }));
}

function write(index: number): Operation {
  const node = { value: `v${index}`, modifiedIndex: index, createdIndex: index };
  return {
    client: 1,
    key: '/a',
    action: { kind: 'set', value: node.value },
    invokedAt: index,
    returnedAt: index + 0.5,
    outcome: { kind: 'ok', node, previous: undefined, index },
  };
}

function runWriteGaps(size: number, countReads: CountReads): void {
  const history = { operations: range(size).map(write), marks: countReads(createFaults(size)) };
  expect(findWriteGaps(history, 1)).toHaveLength(1);
}

function runNonQuorumReads(size: number, countReads: CountReads): void {
  const writes = range(size).map(write);
  const compiled = buildSearchProblem(writes, {}) as SearchProblem;
  const problem = { ...compiled, versions: countReads(compiled.versions) };
  const action = { kind: 'get', quorum: false } as const;
  const absent = { kind: 'refused', reason: 'not-found', index: undefined } as const;
  for (const operation of writes) {
    expect(checkNonQuorumRead({ ...operation, action }, 0, problem)).toBeUndefined();
    expect(
      checkNonQuorumRead({ ...operation, action, outcome: absent }, 0, problem),
    ).toBeUndefined();
  }
}

function runLockCheck(size: number, countReads: CountReads): void {
  const holds = range(size).map((time) => {
    const times = { ttl: 2_000, renewedAt: time, leftAt: time, seenAt: time };
    return { client: 1, lock: '/l', createRevision: time, ...times };
  });
  expect(checkLocks({ holds, marks: countReads(createFaults(size)) }).kind).toBe('exclusive');
}

function runWatchCheck(size: number, countReads: CountReads): void {
  const skipped = range(size).map((index) => ({ index, key: '/a', value: 'v' }));
  const cleared = range(size).map((index) => ({
    after: index - 1,
    next: index + 1,
    isKept: false,
  }));
  const watcher = { name: '1', key: '/a', recursive: false, changes: [], from: 1, until: size };
  expect(checkWatch([{ ...watcher, cleared: countReads(cleared) }], skipped).kind).toBe('complete');
}

it.each([
  ['write gaps with many faults', runWriteGaps],
  ['non-quorum reads with many writes', runNonQuorumReads],
  ['leases with many faults', runLockCheck],
  ['watch events with many compactions', runWatchCheck],
])('checks %s in less than quadratic time', (_name, work) => {
  expect(measureReads(work, 1_000)).toBeLessThanOrEqual(20 * measureReads(work, 100));
});
