// Tests the PID-based directory lock: when it excludes another process, and when a stale lock is
// taken over.
import fs, { readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { lockDirectory, lockName } from '../../src/disk/dir-lock.js';
import { systemError } from '../support/memory-disk.js';
import { replace } from '../support/replace.js';
import { temporaryFolder } from '../support/temporary-folder.js';

/** The parent process, which outlives the test. */
const other = process.ppid;
const gone = 2 ** 22 + 1;
const takeover = `${lockName}.takeover`;

function holder(folder: string): Record<string, unknown> {
  return JSON.parse(readFileSync(join(folder, lockName), 'utf8')) as Record<string, unknown>;
}

/** Writes the lock that process `pid` would leave to the file `name`. */
function leave(folder: string, name: string, pid: number, change: object = {}): void {
  const elsewhere = temporaryFolder();
  lockDirectory(elsewhere, pid);
  writeFileSync(join(folder, name), JSON.stringify({ ...holder(elsewhere), ...change }));
}

function expectTaken(folder: string): void {
  const lock = lockDirectory(folder, process.pid);
  expect(holder(folder)['pid']).toBe(process.pid);
  expect(readdirSync(folder)).toEqual([lockName]);
  lock.release();
  expect(readdirSync(folder)).toEqual([]);
}

function expectRefused(folder: string, who = `process ${other}`): void {
  const before = readdirSync(folder);
  expect(() => lockDirectory(folder, process.pid)).toThrow(
    `the data directory ${folder} is in use by ${who}. Stop that process first, or use a different data ` +
      'directory for this member',
  );
  expect(readdirSync(folder)).toEqual(before);
}

describe('lockDirectory', () => {
  it('rejects a second process, naming the holder, until the lock is released', () => {
    const folder = temporaryFolder();
    const first = lockDirectory(folder, other);

    expectRefused(folder);
    expect(() => lockDirectory(folder, process.pid)).toThrow(
      expect.objectContaining({ code: 'E_DATA_DIR_LOCKED', details: { folder, pid: other } }),
    );
    expect(holder(folder)['pid']).toBe(other);

    first.release();
    expectTaken(folder);
  });

  it('does not release a lock that another process now holds', () => {
    const folder = temporaryFolder();
    const first = lockDirectory(folder, process.pid);
    leave(folder, lockName, other);

    first.release();

    expect(holder(folder)['pid']).toBe(other);
  });

  it.each([
    ['whose process has exited', { pid: gone }],
    [
      'whose process has exited and has no recorded start time',
      { pid: gone, startTime: undefined },
    ],
    ['whose PID has been reused', { startTime: '0' }],
    ['from before the last reboot', { bootId: 'another boot' }],
  ])('takes over a lock %s', (_what, change) => {
    const folder = temporaryFolder();
    leave(folder, lockName, process.pid, change);

    expectTaken(folder);
  });

  it('takes over the lock of a zombie process', () => {
    const folder = temporaryFolder();
    lockDirectory(folder, other);
    const path = `/proc/${other}/stat`;
    const zombie = readFileSync(path, 'utf8').replace(/\) \w /, ') Z ');
    replace(fs, 'readFileSync', (read) => {
      return ((...given: Parameters<typeof read>) =>
        given[0] === path ? zombie : read(...given)) as typeof read;
    });

    expectTaken(folder);
  });

  it.each([
    ['partially written', '{"pid":'],
    ['complete', JSON.stringify({ pid: gone, startTime: '1', bootId: '' })],
  ])('recovers from a crash during a takeover that left %s files', (_what, content) => {
    const folder = temporaryFolder();
    for (const name of [lockName, takeover, `${lockName}.${process.pid}`]) {
      writeFileSync(join(folder, name), content);
    }

    expectTaken(folder);
  });

  it('rejects while another process is taking over the lock', () => {
    const folder = temporaryFolder();
    leave(folder, lockName, gone);
    leave(folder, takeover, other);

    expectRefused(folder);
  });

  it.each([lockName, takeover])(
    'acquires the lock even if %s disappears during the takeover',
    (name) => {
      const folder = temporaryFolder();
      leave(folder, lockName, process.pid, { pid: gone });
      leave(folder, takeover, process.pid, { pid: gone });
      replace(fs, 'rmSync', (remove) => (path, how) => {
        if (path === join(folder, name)) remove(path, { force: true });
        remove(path, how);
      });

      expectTaken(folder);
    },
  );

  it.each([
    ['creates the lock file', lockName, other, `process ${other}`],
    [
      'creates the lock file but has not written its PID yet',
      lockName,
      undefined,
      'another process',
    ],
    ['creates the takeover guard', takeover, other, `process ${other}`],
  ])('loses a takeover race to a process that first %s', (_what, name, pid, who) => {
    const folder = temporaryFolder();
    for (const one of [lockName, name]) leave(folder, one, process.pid, { pid: gone });
    replace(fs, 'rmSync', (remove) => (path, how) => {
      remove(path, how);
      if (path !== join(folder, name)) return;
      if (pid === undefined) writeFileSync(path, '');
      else leave(folder, name, pid);
    });

    expectRefused(folder, who);
  });
});

describe('lockDirectory on a limited file system', () => {
  function failing(call: 'linkSync' | 'writeFileSync', errno: string): void {
    const fail = (): never => {
      throw systemError(errno, { kind: 'create', path: lockName });
    };
    replace(fs, call, () => fail);
  }

  it.each(['EPERM', 'ENOTSUP', 'ENOSYS'])('works without hard links (%s)', (errno) => {
    const folder = temporaryFolder();
    failing('linkSync', errno);
    const first = lockDirectory(folder, other);

    expectRefused(folder);
    first.release();
    expectTaken(folder);
  });

  it('proceeds without a lock file on a full disk, but respects an existing holder', () => {
    const [free, held] = [temporaryFolder(), temporaryFolder()];
    lockDirectory(held, other);
    failing('writeFileSync', 'ENOSPC');

    lockDirectory(free, process.pid).release();

    expectRefused(held);
    expect(readdirSync(free)).toEqual([]);
  });

  it.each(['linkSync', 'writeFileSync'] as const)(
    'fails and leaves no files behind when %s fails',
    (call) => {
      const folder = temporaryFolder();
      failing(call, 'EIO');

      expect(() => lockDirectory(folder, process.pid)).toThrow('EIO');
      expect(readdirSync(folder)).toEqual([]);
    },
  );
});
