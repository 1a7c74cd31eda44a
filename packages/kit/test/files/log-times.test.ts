// Tests the index of a log's write times. The cluster package tests the times that readers derive from it.
import {
  appendFileSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import {
  estimateLineTimes,
  findWriteTime,
  readWriteTimes,
  recordWriteTime,
} from '../../src/files/log-times.js';
import { toLogFiles } from '../../src/files/rotated-log.js';

function createLogPath(): string {
  const dir = mkdtempSync(join(tmpdir(), 'log-times-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  return join(dir, 'a.log');
}

it('thins out a full index, and keeps each time accurate in proportion to its age', () => {
  const path = createLogPath();
  const count = 8_193;
  // Byte N of the log is written in second N.
  const samples = Array.from({ length: count - 1 }, (_, i) => [i + 1, (i + 1) * 1_000]);
  writeFileSync(toLogFiles(path).index, Float64Array.from(samples.flat()));
  writeFileSync(path, 'x'.repeat(count));
  utimesSync(path, count, count);

  recordWriteTime(path);

  expect(statSync(toLogFiles(path).index).size).toBeLessThan(16 * 1024);
  const times = readWriteTimes(path, { currentStart: 0, end: count, modifiedAt: count * 1_000 });
  const inaccurate = samples.filter(([end = 0]) => {
    const error = (findWriteTime(times, end) ?? NaN) / 1_000 - end;
    return !(error >= 0 && error <= (count - end) / 100);
  });
  expect(inaccurate).toEqual([]);
});

it('overwrites a sample that was written only in part', () => {
  const path = createLogPath();
  writeFileSync(toLogFiles(path).index, 'torn');
  appendFileSync(path, 'one\n');
  utimesSync(path, 5, 5);

  recordWriteTime(path);

  const times = readWriteTimes(path, { currentStart: 0, end: 9, modifiedAt: 7_000 });
  expect(findWriteTime(times, 3)).toBe(5_000);
});

it('uses a sample that is newer than the state of the log that a reader has seen', () => {
  const path = createLogPath();
  for (const second of [1, 2, 3]) {
    appendFileSync(path, 'one\n');
    utimesSync(path, second, second);
    recordWriteTime(path);
  }

  const times = readWriteTimes(path, { currentStart: 0, end: 8, modifiedAt: 2_000 });

  expect(findWriteTime(times, 3)).toBe(1_000);
});

it('does not write through a symbolic link', () => {
  const path = createLogPath();
  writeFileSync(path, 'one\n');
  writeFileSync(`${path}.other`, 'keep');
  symlinkSync(`${path}.other`, toLogFiles(path).index);

  expect(() => recordWriteTime(path)).toThrow('ELOOP');
  expect(readFileSync(`${path}.other`, 'utf8')).toBe('keep');
});

it('ignores the next timestamp if the clock was set back before it', () => {
  const lines = [
    { end: 1, timestamp: undefined },
    { end: 2, timestamp: 5 },
  ];

  expect(estimateLineTimes(lines, [{ end: 2, time: 20 }], 10)).toEqual([20, 5]);
});
