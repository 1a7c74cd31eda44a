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

describe('a data directory', () => {
  it('is held by one, and free when that one releases it, which counts once', async () => {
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

  it('whose holder was killed goes to exactly one of ten that start at once', async () => {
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

  it('whose next holder was killed on the way is free all the same', async () => {
    const dataDir = temporaryFolder();
    const sign = await leaveDead(dataDir);
    symlinkSync('.corral-lock.8.1.second.socket', join(dataDir, `${sign}.next`));

    const held = await hold(dataDir);
    held.release();

    expect(readdirSync(dataDir)).toEqual([]);
  });

  it('is told apart also where its path is longer than the address of a socket may be', async () => {
    const dataDir = join(temporaryFolder(), 'long'.repeat(30), 'name'.repeat(30));
    const first = await hold(dataDir);

    expect(readdirSync(dataDir).some((name) => name.endsWith('.socket'))).toBe(true);
    await expect(hold(dataDir)).rejects.toMatchObject(inUse);
    first.release();

    expect(readdirSync(dataDir)).toEqual([]);
  });

  it('with a long path is open itself no longer than that is needed', async () => {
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

  it('or the log folder that another one took over is written no more', async () => {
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

  it('with a log folder that another member uses is refused, and left free', async () => {
    const [one, two, walDir] = [temporaryFolder(), temporaryFolder(), temporaryFolder()];
    await hold(one, { walDir });

    await expect(hold(two, { walDir })).rejects.toThrow(`${walDir} is in use by process`);

    expect(readdirSync(two)).toEqual([]);
    await hold(join(two, 'itself'), { walDir: join(two, 'itself') });
  });
});

describe('a member of an older version, which knows only the lock by process ids,', () => {
  it('is respected, and respects who holds the data directory', async () => {
    const dataDir = temporaryFolder();
    const older = lockDirectory(dataDir, process.pid);

    await expect(hold(dataDir)).rejects.toMatchObject(inUse);
    older.release();
    await hold(dataDir);

    expect(() => lockDirectory(dataDir, process.pid)).toThrow(expect.objectContaining(inUse));
  });
});

describe('a data directory on a file system that other kernels share', () => {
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

  it('belongs to the one whose sign is still touched', async () => {
    const log = new RecordingLog();

    await expect(asked(true, log)).rejects.toThrow(
      'in use by process 7 in another container or on another machine',
    );
    expect(log.lines[0]?.message).toContain('waiting to see whether');
  });

  it('is free as soon as the sign is gone', async () => {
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

  it('is free when nobody has touched the sign for ten seconds', async () => {
    await expect(asked(false)).resolves.toBeDefined();
  });
});
