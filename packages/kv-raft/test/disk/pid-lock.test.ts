// Tests the PID-based directory lock: when it excludes another process, and when a stale lock is
// taken over.
import fs, { readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { createPidLock, lockName } from '../../src/disk/pid-lock.js';
import { systemError } from '../support/disk/memory-disk.js';
import { replaceBuiltin } from '../support/replace-builtin.js';
import { createTestDir } from '../support/test-dir.js';

/** The PID of the parent process, which stays alive throughout the test. */
const livePid = process.ppid;
const deadPid = 2 ** 22 + 1;
const takeoverName = `${lockName}.takeover`;

function readHolder(dir: string): Record<string, unknown> {
  return JSON.parse(readFileSync(join(dir, lockName), 'utf8')) as Record<string, unknown>;
}

function writeLockFile(dir: string, name: string, pid: number, overrides: object = {}): void {
  const scratchDir = createTestDir();
  createPidLock(scratchDir, pid);
  writeFileSync(join(dir, name), JSON.stringify({ ...readHolder(scratchDir), ...overrides }));
}

function expectLockAcquired(dir: string): void {
  const lock = createPidLock(dir, process.pid);
  expect(readHolder(dir)['pid']).toBe(process.pid);
  expect(readdirSync(dir)).toEqual([lockName]);
  lock.release();
  expect(readdirSync(dir)).toEqual([]);
}

function expectLockRejected(dir: string, holderName = `process ${livePid}`): void {
  const filesBefore = readdirSync(dir);
  expect(() => createPidLock(dir, process.pid)).toThrow(
    `the data directory ${dir} is in use by ${holderName}. Stop that process first, or use a different data ` +
      'directory for this member',
  );
  expect(readdirSync(dir)).toEqual(filesBefore);
}

describe('createPidLock', () => {
  it('rejects a second process, naming the holder, until the lock is released', () => {
    const dir = createTestDir();
    const first = createPidLock(dir, livePid);

    expectLockRejected(dir);
    expect(() => createPidLock(dir, process.pid)).toThrow(
      expect.objectContaining({
        code: 'E_DATA_DIR_LOCKED',
        details: { folder: dir, pid: livePid },
      }),
    );
    expect(readHolder(dir)['pid']).toBe(livePid);

    first.release();
    expectLockAcquired(dir);
  });

  it('does not release a lock that another process now holds', () => {
    const dir = createTestDir();
    const first = createPidLock(dir, process.pid);
    writeLockFile(dir, lockName, livePid);

    first.release();

    expect(readHolder(dir)['pid']).toBe(livePid);
  });

  it.each([
    ['whose process has exited', { pid: deadPid }],
    [
      'whose process has exited and has no recorded start time',
      { pid: deadPid, startTime: undefined },
    ],
    ['whose PID has been reused', { startTime: '1' }],
    ['from before the last reboot', { bootId: 'another boot' }],
  ])('takes over a lock %s', (_scenario, overrides) => {
    const dir = createTestDir();
    writeLockFile(dir, lockName, process.pid, overrides);

    expectLockAcquired(dir);
  });

  it('takes over the lock of a zombie process', ({ skip }) => {
    skip(process.platform !== 'linux', 'the test fakes a zombie in /proc');
    const dir = createTestDir();
    createPidLock(dir, livePid);
    const path = `/proc/${livePid}/stat`;
    const zombieStat = readFileSync(path, 'utf8').replace(/\) \w /, ') Z ');
    replaceBuiltin(fs, 'readFileSync', (read) => {
      return ((...args: Parameters<typeof read>) =>
        args[0] === path ? zombieStat : read(...args)) as typeof read;
    });

    expectLockAcquired(dir);
  });

  it.each([
    ['partially written', '{"pid":'],
    ['complete', JSON.stringify({ pid: deadPid, startTime: '1', bootId: '' })],
  ])('recovers from a crash during a takeover that left %s files', (_scenario, content) => {
    const dir = createTestDir();
    for (const name of [lockName, takeoverName, `${lockName}.${process.pid}`]) {
      writeFileSync(join(dir, name), content);
    }

    expectLockAcquired(dir);
  });

  it('rejects while another process is taking over the lock', () => {
    const dir = createTestDir();
    writeLockFile(dir, lockName, deadPid);
    writeLockFile(dir, takeoverName, livePid);

    expectLockRejected(dir);
  });

  it.each([lockName, takeoverName])(
    'acquires the lock even if %s disappears during the takeover',
    (name) => {
      const dir = createTestDir();
      writeLockFile(dir, lockName, process.pid, { pid: deadPid });
      writeLockFile(dir, takeoverName, process.pid, { pid: deadPid });
      replaceBuiltin(fs, 'rmSync', (remove) => (path, options) => {
        if (path === join(dir, name)) remove(path, { force: true });
        remove(path, options);
      });

      expectLockAcquired(dir);
    },
  );

  it.each([
    ['creates the lock file first', lockName, livePid, `process ${livePid}`],
    [
      'has created the lock file but not yet written its PID',
      lockName,
      undefined,
      'another process',
    ],
    ['starts its takeover first', takeoverName, livePid, `process ${livePid}`],
  ])(
    'does not take over a stale lock if a competing process %s',
    (_scenario, name, pid, holderName) => {
      const dir = createTestDir();
      for (const fileName of [lockName, name])
        writeLockFile(dir, fileName, process.pid, { pid: deadPid });
      replaceBuiltin(fs, 'rmSync', (remove) => (path, options) => {
        remove(path, options);
        if (path !== join(dir, name)) return;
        if (pid === undefined) writeFileSync(path, '');
        else writeLockFile(dir, name, pid);
      });

      expectLockRejected(dir, holderName);
    },
  );
});

describe('createPidLock on a limited file system', () => {
  function failFsCall(call: 'linkSync' | 'writeFileSync', errno: string): void {
    const fail = (): never => {
      throw systemError(errno, { kind: 'create', path: lockName });
    };
    replaceBuiltin(fs, call, () => fail);
  }

  it.each(['EPERM', 'ENOTSUP', 'ENOSYS'])('works without hard links (%s)', (errno) => {
    const dir = createTestDir();
    failFsCall('linkSync', errno);
    const first = createPidLock(dir, livePid);

    expectLockRejected(dir);
    first.release();
    expectLockAcquired(dir);
  });

  it('skips the lock file on a full disk, but still fails if the directory is locked', () => {
    const [freeDir, heldDir] = [createTestDir(), createTestDir()];
    createPidLock(heldDir, livePid);
    failFsCall('writeFileSync', 'ENOSPC');

    createPidLock(freeDir, process.pid).release();

    expectLockRejected(heldDir);
    expect(readdirSync(freeDir)).toEqual([]);
  });

  it.each(['linkSync', 'writeFileSync'] as const)(
    'fails and leaves no files behind when %s fails',
    (call) => {
      const dir = createTestDir();
      failFsCall(call, 'EIO');

      expect(() => createPidLock(dir, process.pid)).toThrow('EIO');
      expect(readdirSync(dir)).toEqual([]);
    },
  );
});

it.each([lockName, 'boot_id'])('does not take over a lock if it cannot read %s', (name) => {
  const dir = createTestDir();
  createPidLock(dir, livePid);
  let readCount = 0;
  replaceBuiltin(
    fs,
    'readFileSync',
    (read) =>
      ((path: string, options: 'utf8') => {
        // The first read of the boot ID is for the new lock file.
        const fails = path.endsWith(name) && (name === lockName || (readCount += 1) > 1);
        if (fails) throw Object.assign(new Error('EMFILE'), { code: 'EMFILE' });
        return read(path, options);
      }) as typeof read,
  );

  expect(() => createPidLock(dir, process.pid)).toThrow('EMFILE');
});
