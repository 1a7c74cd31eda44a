// Tests that only one process at a time holds a data directory, whatever happened to the previous
// holder.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import fs, {
  readdirSync,
  readlinkSync,
  rmSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { identifyProcess } from '@corral/kit';
import { ManualClock, RecordingLog } from '@corral/kit/testing';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { DataDirOptions } from '../../src/disk/data-dir.js';
import { realDiskFs } from '../../src/disk/disk-fs.js';
import { acquireDataDirLock } from '../../src/disk/acquire-data-dir.js';
import { readBootId } from '../../src/disk/liveness-marker.js';
import {
  createStaleLock,
  runWithClock,
  disableSockets,
  refuseConnections,
} from '../support/disk/lock-holders.js';
import { systemError } from '../support/disk/memory-disk.js';
import { dataDirOptions } from '../support/disk/storage-helpers.js';
import { replaceBuiltin } from '../support/replace-builtin.js';
import { createTestDir } from '../support/test-dir.js';

type DirLock = Awaited<ReturnType<typeof acquireDataDirLock>>;

const lockedError = { code: 'E_DATA_DIR_LOCKED' };
/** No process has this PID. */
const unknownPid = 2 ** 22 + 1;

async function acquire(dataDir: string, overrides: Partial<DataDirOptions> = {}): Promise<DirLock> {
  const lock = await acquireDataDirLock(dataDirOptions(realDiskFs, { dataDir, ...overrides }));
  onTestFinished(() => lock.release());
  return lock;
}

describe('locking a data directory', () => {
  it('allows one holder at a time, and ignores a repeated release', async () => {
    const dataDir = createTestDir();
    const first = await acquire(dataDir);

    await expect(acquire(dataDir)).rejects.toMatchObject(lockedError);
    first.release();
    expect(readdirSync(dataDir)).toEqual([]);
    await acquire(dataDir);
    first.release();

    await expect(acquire(dataDir)).rejects.toThrow(
      `the data directory ${dataDir} is in use by process ${process.pid}. Stop that process first`,
    );
  });

  it('lets exactly one of ten competing processes take over from a killed holder', async () => {
    for (let round = 0; round < 20; round += 1) {
      const dataDir = createTestDir();
      await createStaleLock(dataDir, `round${round}`);

      const results = await Promise.allSettled(Array.from({ length: 10 }, () => acquire(dataDir)));

      const rejected = results.filter((result) => result.status === 'rejected');
      expect(rejected.map(({ reason }) => (reason as typeof lockedError).code)).toEqual(
        Array.from({ length: 9 }, () => lockedError.code),
      );
    }
  });

  it('succeeds if another process was killed while taking over a stale lock', async () => {
    const dataDir = createTestDir();
    const marker = await createStaleLock(dataDir);
    symlinkSync('.corral-lock.8.1.second.socket', join(dataDir, `${marker}.next`));

    const lock = await acquire(dataDir);
    lock.release();

    expect(readdirSync(dataDir)).toEqual([]);
  });

  it('locks with a Unix socket even if the path is too long for a socket address', async () => {
    const dataDir = join(createTestDir(), 'long'.repeat(30), 'name'.repeat(30));
    const first = await acquire(dataDir);

    expect(readdirSync(dataDir).some((name) => name.endsWith('.socket'))).toBe(true);
    await expect(acquire(dataDir)).rejects.toMatchObject(lockedError);
    first.release();

    expect(readdirSync(dataDir)).toEqual([]);
  });

  it('does not leak the file descriptor that shortens a long socket path', async ({ skip }) => {
    skip(process.platform !== 'linux', 'only Linux has /proc');
    const dataDir = join(createTestDir(), 'long'.repeat(30));
    const openFds = new Set<number>();
    let openCount = 0;
    replaceBuiltin(fs, 'openSync', (original) => (...args) => {
      const fd = original(...args);
      if (args[0] !== dataDir) return fd;
      openFds.add(fd);
      openCount += 1;
      return fd;
    });
    replaceBuiltin(fs, 'closeSync', (original) => (fd) => {
      original(fd);
      openFds.delete(fd);
    });
    const first = await acquire(dataDir);
    expect(openCount).toBeGreaterThan(0);
    first.release();
    expect(openFds.size).toBe(0);

    disableSockets();
    await acquire(dataDir);

    expect(openFds.size).toBe(0);
  });

  it('detects that another process has taken over the lock on the WAL directory', async () => {
    disableSockets();
    const [firstDir, secondDir, walDir] = [createTestDir(), createTestDir(), createTestDir()];
    const paused = await acquire(firstDir, { walDir, pid: unknownPid });
    paused.assertHeld();
    const clock = new ManualClock();
    await runWithClock(clock, acquire(secondDir, { walDir, clock }));

    expect(() => paused.assertHeld()).toThrow(
      `no longer holds the lock on the data directory ${walDir}`,
    );
  });

  it('rejects a WAL directory that another member uses, without keeping any lock', async () => {
    const [firstDir, secondDir, walDir] = [createTestDir(), createTestDir(), createTestDir()];
    await acquire(firstDir, { walDir });

    await expect(acquire(secondDir, { walDir })).rejects.toThrow(`${walDir} is in use by process`);

    expect(readdirSync(secondDir)).toEqual([]);
    await acquire(join(secondDir, 'itself'), { walDir: join(secondDir, 'itself') });
  });
});

describe('a holder that shows no sign of life', () => {
  const holderPath = (dir: string): string => join(dir, '.corral-lock.holder');

  it('keeps the lock if its socket refuses connections', async () => {
    const dataDir = createTestDir();
    await acquire(dataDir);
    const files = readdirSync(dataDir);
    refuseConnections();

    await expect(acquire(dataDir)).rejects.toThrow(`in use by process ${process.pid}.`);
    expect(readdirSync(dataDir)).toEqual(files);
  });

  it('keeps the lock if it sends no heartbeats', async () => {
    disableSockets();
    const dataDir = createTestDir();
    await acquire(dataDir, { clock: new ManualClock() });
    const clock = new ManualClock();

    await expect(runWithClock(clock, acquire(dataDir, { clock }))).rejects.toMatchObject(
      lockedError,
    );
  });

  it('keeps the lock that it has won against nine others', async () => {
    const dataDir = createTestDir();
    await createStaleLock(dataDir);
    refuseConnections();

    const results = await Promise.allSettled(Array.from({ length: 10 }, () => acquire(dataDir)));

    expect(results.filter(({ status }) => status === 'fulfilled')).toHaveLength(1);
  });

  it('loses the lock once it has exited', async () => {
    const dataDir = createTestDir();
    const child = spawn('cat');
    onTestFinished(() => void child.kill());
    const { pid, startTime } = identifyProcess(child.pid!);
    await acquire(dataDir, { pid });
    const marker = readlinkSync(holderPath(dataDir));
    const ownStartTime = identifyProcess(process.pid).startTime.toString(36);
    rmSync(holderPath(dataDir));
    symlinkSync(
      marker.replace(`${ownStartTime}.socket`, `${startTime.toString(36)}.socket`),
      holderPath(dataDir),
    );
    refuseConnections();
    await expect(acquire(dataDir)).rejects.toThrow(`in use by process ${pid}.`);

    child.kill('SIGKILL');
    await once(child, 'exit');

    await expect(acquire(dataDir)).resolves.toBeDefined();
  });

  it('loses the lock if its PID has been reused', async () => {
    const dataDir = createTestDir();
    await acquire(dataDir);
    const marker = readlinkSync(holderPath(dataDir));
    rmSync(holderPath(dataDir));
    // The extra digit changes the start time.
    symlinkSync(marker.replace('.socket', '1.socket'), holderPath(dataDir));

    await expect(acquire(dataDir)).resolves.toBeDefined();
  });

  it('loses the lock after a reboot', async () => {
    const dataDir = createTestDir();
    await acquire(dataDir);
    refuseConnections();
    replaceBuiltin(fs, 'readFileSync', (read) => {
      return ((...args: Parameters<typeof read>) =>
        args[0] === '/proc/sys/kernel/random/boot_id'
          ? 'another boot'
          : read(...args)) as typeof read;
    });

    await expect(acquire(dataDir)).resolves.toBeDefined();
  });

  it('does not hold a copy of the directory', async () => {
    const [dataDir, copyDir] = [createTestDir(), createTestDir()];
    await acquire(dataDir);
    symlinkSync(readlinkSync(holderPath(dataDir)), holderPath(copyDir));

    await expect(acquire(copyDir)).resolves.toBeDefined();
  });
});

describe('the PID file of an older release', () => {
  const { pid, startTime } = identifyProcess(process.ppid);
  const holder = { pid, startTime: String(startTime), bootId: readBootId() };

  function createDirWithPidFile(text: string): string {
    const dataDir = createTestDir();
    writeFileSync(join(dataDir, '.corral-lock'), text);
    return dataDir;
  }

  it('keeps a member out while its process runs', async () => {
    const dataDir = createDirWithPidFile(JSON.stringify(holder));

    await expect(acquire(dataDir)).rejects.toThrow(`in use by process ${pid}.`);
    expect(readdirSync(dataDir)).toEqual(['.corral-lock']);
  });

  it('keeps a member out if it cannot be read', async () => {
    const dataDir = createDirWithPidFile(JSON.stringify(holder));
    replaceBuiltin(fs, 'readFileSync', (read) => {
      return ((path: string, options: 'utf8') => {
        if (path === join(dataDir, '.corral-lock'))
          throw systemError('EIO', { kind: 'create', path });
        return read(path, options);
      }) as typeof read;
    });

    await expect(acquire(dataDir)).rejects.toThrow('EIO');
  });

  it.each([
    ['its process has exited', JSON.stringify({ ...holder, pid: unknownPid })],
    ['it has no start time', JSON.stringify({ pid: unknownPid, bootId: holder.bootId })],
    ['its PID has been reused', JSON.stringify({ ...holder, startTime: String(startTime + 1) })],
    ['it is from another boot', JSON.stringify({ ...holder, bootId: 'another boot' })],
    ['it is incomplete', '{"pid":'],
  ])('is removed if %s', async (_scenario, text) => {
    const dataDir = createDirWithPidFile(text);

    (await acquire(dataDir)).release();

    expect(readdirSync(dataDir)).toEqual([]);
  });
});

describe('locking a data directory on a network file system', () => {
  function acquireFromRemoteHolder(
    sendsHeartbeat: boolean,
    logger = new RecordingLog(),
  ): Promise<DirLock> {
    const dataDir = createTestDir();
    const marker = join(dataDir, '.corral-lock.7.1.far.beats');
    writeFileSync(marker, '');
    symlinkSync('.corral-lock.7.1.far.beats', join(dataDir, '.corral-lock.holder'));
    const clock = new ManualClock();
    let ms = 0;
    return runWithClock(clock, acquire(dataDir, { clock, logger }), () => {
      if (sendsHeartbeat && ms === 5_000) utimesSync(marker, 1, 1);
      ms += 250;
    });
  }

  it('is rejected while the holder still sends heartbeats', async () => {
    const log = new RecordingLog();

    await expect(acquireFromRemoteHolder(true, log)).rejects.toThrow(
      'in use by process 7 in another container or on another machine',
    );
    expect(log.lines[0]?.message).toContain('waiting to see whether');
  });

  it('succeeds as soon as the holder’s liveness marker is removed', async () => {
    const dataDir = createTestDir();
    const marker = join(dataDir, '.corral-lock.7.1.far.beats');
    symlinkSync('.corral-lock.7.1.far.beats', join(dataDir, '.corral-lock.holder'));
    const clock = new ManualClock();
    const first = await acquire(dataDir, { clock });
    first.release();

    writeFileSync(marker, '');
    symlinkSync('.corral-lock.7.1.far.beats', join(dataDir, '.corral-lock.holder'));
    const logger = new RecordingLog();
    const second = acquire(dataDir, { clock, logger });
    await expect.poll(() => logger.lines).toHaveLength(1);
    rmSync(marker);
    await clock.advance(250);

    await expect(second).resolves.toBeDefined();
  });

  it('succeeds after ten seconds without a heartbeat', async () => {
    await expect(acquireFromRemoteHolder(false)).resolves.toBeDefined();
  });
});
