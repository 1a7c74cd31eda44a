// Tests that only one process at a time holds a data directory, whatever happened to the previous
// holder.
import fs, { readdirSync, rmSync, symlinkSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ManualClock, RecordingLog } from '@corral/kit/testing';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { DataDirOptions } from '../../src/disk/data-dir.js';
import { lockDirectory } from '../../src/disk/dir-lock.js';
import { realDiskFs } from '../../src/disk/disk-fs.js';
import { holdDataDir } from '../../src/disk/hold.js';
import { leaveDead, passing, withoutSockets } from '../support/holders.js';
import { options } from '../support/members.js';
import { replace } from '../support/replace.js';
import { temporaryFolder } from '../support/temporary-folder.js';

type Held = Awaited<ReturnType<typeof holdDataDir>>;

const inUse = { code: 'E_DATA_DIR_LOCKED' };

async function hold(dataDir: string, more: Partial<DataDirOptions> = {}): Promise<Held> {
  const held = await holdDataDir(options(realDiskFs, { dataDir, ...more }));
  onTestFinished(() => held.release());
  return held;
}

describe('locking a data directory', () => {
  it('allows one holder at a time, and ignores a repeated release', async () => {
    const dataDir = temporaryFolder();
    const first = await hold(dataDir);

    await expect(hold(dataDir)).rejects.toMatchObject(inUse);
    first.release();
    expect(readdirSync(dataDir)).toEqual([]);
    await hold(dataDir);
    first.release();

    await expect(hold(dataDir)).rejects.toThrow(
      `the data directory ${dataDir} is in use by process ${process.pid}. Stop that process first`,
    );
  });

  it('grants a killed holder’s directory to exactly one of ten concurrent processes', async () => {
    for (let round = 0; round < 20; round += 1) {
      const dataDir = temporaryFolder();
      await leaveDead(dataDir, `round${round}`);

      const starts = await Promise.allSettled(Array.from({ length: 10 }, () => hold(dataDir)));

      const refused = starts.filter((start) => start.status === 'rejected');
      expect(refused.map(({ reason }) => (reason as typeof inUse).code)).toEqual(
        Array.from({ length: 9 }, () => inUse.code),
      );
    }
  });

  it('succeeds if another process was killed during a takeover', async () => {
    const dataDir = temporaryFolder();
    const sign = await leaveDead(dataDir);
    symlinkSync('.corral-lock.8.1.second.socket', join(dataDir, `${sign}.next`));

    const held = await hold(dataDir);
    held.release();

    expect(readdirSync(dataDir)).toEqual([]);
  });

  it('uses a socket marker even if the path is too long for a socket address', async () => {
    const dataDir = join(temporaryFolder(), 'long'.repeat(30), 'name'.repeat(30));
    const first = await hold(dataDir);

    expect(readdirSync(dataDir).some((name) => name.endsWith('.socket'))).toBe(true);
    await expect(hold(dataDir)).rejects.toMatchObject(inUse);
    first.release();

    expect(readdirSync(dataDir)).toEqual([]);
  });

  it('keeps a directory with a long path open only while its socket needs it', async () => {
    const dataDir = join(temporaryFolder(), 'long'.repeat(30));
    const open = new Set<number>();
    replace(fs, 'openSync', (original) => (...given) => {
      const fd = original(...given);
      if (given[0] === dataDir) open.add(fd);
      return fd;
    });
    replace(fs, 'closeSync', (original) => (fd) => {
      original(fd);
      open.delete(fd);
    });
    const first = await hold(dataDir);
    expect(open.size).toBe(1);
    first.release();
    expect(open.size).toBe(0);

    withoutSockets();
    await hold(dataDir);

    expect(open.size).toBe(0);
  });

  it('fails `confirm` once another process has taken over the WAL directory', async () => {
    withoutSockets();
    const [one, two, walDir] = [temporaryFolder(), temporaryFolder(), temporaryFolder()];
    const stopped = await hold(one, { walDir });
    stopped.confirm();
    const clock = new ManualClock();
    await passing(clock, hold(two, { walDir, clock }));

    expect(() => stopped.confirm()).toThrow(
      `no longer holds the lock on the data directory ${walDir}`,
    );
  });

  it('rejects a WAL directory that another member uses, and releases the data directory', async () => {
    const [one, two, walDir] = [temporaryFolder(), temporaryFolder(), temporaryFolder()];
    await hold(one, { walDir });

    await expect(hold(two, { walDir })).rejects.toThrow(`${walDir} is in use by process`);

    expect(readdirSync(two)).toEqual([]);
    await hold(join(two, 'itself'), { walDir: join(two, 'itself') });
  });
});

describe('compatibility with older versions that only know the PID lock', () => {
  it('excludes an older member, and is excluded by one', async () => {
    const dataDir = temporaryFolder();
    const older = lockDirectory(dataDir, process.pid);

    await expect(hold(dataDir)).rejects.toMatchObject(inUse);
    older.release();
    await hold(dataDir);

    expect(() => lockDirectory(dataDir, process.pid)).toThrow(expect.objectContaining(inUse));
  });
});

describe('locking a data directory on a network file system', () => {
  function asked(touches: boolean, logger = new RecordingLog()): Promise<Held> {
    const dataDir = temporaryFolder();
    const sign = join(dataDir, '.corral-lock.7.1.far.beats');
    writeFileSync(sign, '');
    symlinkSync('.corral-lock.7.1.far.beats', join(dataDir, '.corral-lock.holder'));
    const clock = new ManualClock();
    let ms = 0;
    return passing(clock, hold(dataDir, { clock, logger }), () => {
      if (touches && ms === 5_000) utimesSync(sign, 1, 1);
      ms += 250;
    });
  }

  it('is rejected while the holder still sends heartbeats', async () => {
    const log = new RecordingLog();

    await expect(asked(true, log)).rejects.toThrow(
      'in use by process 7 in another container or on another machine',
    );
    expect(log.lines[0]?.message).toContain('waiting to see whether');
  });

  it('succeeds as soon as the holder’s liveness marker is removed', async () => {
    const dataDir = temporaryFolder();
    const sign = join(dataDir, '.corral-lock.7.1.far.beats');
    symlinkSync('.corral-lock.7.1.far.beats', join(dataDir, '.corral-lock.holder'));
    const clock = new ManualClock();
    const first = await hold(dataDir, { clock });
    first.release();

    writeFileSync(sign, '');
    symlinkSync('.corral-lock.7.1.far.beats', join(dataDir, '.corral-lock.holder'));
    const logger = new RecordingLog();
    const second = hold(dataDir, { clock, logger });
    await expect.poll(() => logger.lines).toHaveLength(1);
    rmSync(sign);
    await clock.advance(250);

    await expect(second).resolves.toBeDefined();
  });

  it('succeeds after ten seconds without a heartbeat', async () => {
    await expect(asked(false)).resolves.toBeDefined();
  });
});
