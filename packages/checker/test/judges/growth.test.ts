// Tests that ten times the history takes about ten times the work. Work is measured in array
// element reads instead of time.
import { expect, it } from 'vitest';
import { checkLocks, checkWatch, writeGaps } from '../../src/index.js';
import type { Mark, Operation } from '../../src/index.js';
import { compile } from '../../src/judges/compile.js';
import type { Problem } from '../../src/judges/compile.js';
import { judgePlainRead } from '../../src/judges/plain-reads.js';

type Counted = <T>(list: readonly T[]) => readonly T[];

function readsOf(work: (size: number, counted: Counted) => void, size: number): number {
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

/** Returns the integers from 1 to `size`. */
function upTo(size: number): readonly number[] {
  return Array.from({ length: size }, (_, i) => i + 1);
}

function faults(size: number): readonly Mark[] {
  return upTo(size).map((at) => ({ at, kind: 'fault', text: 'kill n1' }));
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

function gaps(size: number, counted: Counted): void {
  const history = { operations: upTo(size).map(write), marks: counted(faults(size)) };
  expect(writeGaps(history, 1)).toHaveLength(1);
}

function localReads(size: number, counted: Counted): void {
  const writes = upTo(size).map(write);
  const compiled = compile(writes, {}) as Problem;
  const problem = { ...compiled, seen: counted(compiled.seen) };
  const action = { kind: 'get', quorum: false } as const;
  const absent = { kind: 'refused', reason: 'not-found', index: undefined } as const;
  for (const one of writes) {
    expect(judgePlainRead({ ...one, action }, 0, problem)).toBeUndefined();
    expect(judgePlainRead({ ...one, action, outcome: absent }, 0, problem)).toBeUndefined();
  }
}

function leases(size: number, counted: Counted): void {
  const holds = upTo(size).map((at) => {
    const times = { ttl: 2_000, renewedAt: at, leftAt: at, seenAt: at };
    return { client: 1, lock: '/l', createRevision: at, ...times };
  });
  expect(checkLocks({ holds, marks: counted(faults(size)) }).kind).toBe('exclusive');
}

function compactions(size: number, counted: Counted): void {
  const skipped = upTo(size).map((index) => ({ index, key: '/a', value: 'v' }));
  const cleared = upTo(size).map((index) => ({ after: index - 1, next: index + 1, isKept: false }));
  const watcher = { name: '1', key: '/a', recursive: false, changes: [], from: 1, until: size };
  expect(checkWatch([{ ...watcher, cleared: counted(cleared) }], skipped).kind).toBe('complete');
}

it.each([
  ['write gaps among faults', gaps],
  ['non-quorum reads among writes', localReads],
  ['leases among faults', leases],
  ['watch events among compactions', compactions],
])('checks %s in less than quadratic time', (_name, work) => {
  expect(readsOf(work, 1_000)).toBeLessThanOrEqual(20 * readsOf(work, 100));
});
