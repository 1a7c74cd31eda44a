// Tests the rotation of a log that programs write to in unusual ways.
import {
  appendFileSync,
  closeSync,
  mkdtempSync,
  openSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import {
  RotatedLog,
  formatDropNotice,
  rotateLog,
  toLogFiles,
} from '../../src/files/rotated-log.js';

function createLog(text: string): string {
  const dir = mkdtempSync(join(tmpdir(), 'corral-log-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  const path = join(dir, 'a.log');
  writeFileSync(path, text);
  return path;
}

/** Returns up to 100 bytes from the log's start. */
function readLog(path: string): { start: number; end: number; text: string } {
  const log = RotatedLog.open(path)!;
  const buffer = Buffer.alloc(100);
  let length = 0;
  for (let count = -1; count !== 0; length += count)
    count = log.readSync(buffer.subarray(length), buffer.length - length, log.start + length);
  log.close();
  return { start: log.start, end: log.end, text: buffer.toString('latin1', 0, length) };
}

it.each(['', 'appended\n'])('skips the hole that a write leaves after %j', (head) => {
  const path = createLog(head);
  const fd = openSync(path, 'r+');
  onTestFinished(() => closeSync(fd));

  writeSync(fd, 'one\n', 2 ** 33 + 7);
  writeSync(fd, 'from a second program that lags behind\n', 1_000_000);
  const beforeRotation = readLog(path);
  rotateLog(path, 100);
  writeSync(fd, 'two\n', 2 ** 33 + 11);

  expect(beforeRotation).toEqual({ start: 0, end: head.length + 4, text: `${head}one\n` });
  expect(readLog(path)).toEqual({ start: 0, end: head.length + 8, text: `${head}one\ntwo\n` });
});

it('does not write through a symbolic link at the temporary file', () => {
  const path = createLog('one\ntwo\n');
  writeFileSync(`${path}.other`, 'unrelated');
  symlinkSync(`${path}.other`, toLogFiles(path).temporary);

  rotateLog(path, 4);

  expect(readFileSync(`${path}.other`, 'utf8')).toBe('unrelated');
  expect(readLog(path).text).toBe('two\n');
});

it('counts a burst as dropped if it is too large to be copied', () => {
  const path = createLog('one\n');
  const spy = vi.spyOn(RotatedLog.prototype, 'readSync');
  onTestFinished(() => spy.mockRestore());
  spy.mockImplementationOnce(function (this: RotatedLog, ...args) {
    appendFileSync(path, 'burst\n'.repeat(10));
    return this.readSync(...args);
  });

  rotateLog(path, 4);

  expect(readFileSync(toLogFiles(path).old, 'utf8')).toBe(`${formatDropNotice(64)}\n`);
});
