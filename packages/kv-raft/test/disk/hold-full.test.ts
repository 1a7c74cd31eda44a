// Tests locking a data directory on a file system that has no room for another file.
import fs, {
  existsSync,
  mkdirSync,
  readdirSync,
  rmSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { ManualClock, RecordingLog } from '@corral/kit/testing';
import { expect, it, vi } from 'vitest';
import { realDiskFs } from '../../src/disk/disk-fs.js';
import { holdDataDir } from '../../src/disk/hold.js';
import { passing, withoutSockets } from '../support/holders.js';
import { systemError } from '../support/memory-disk.js';
import { options } from '../support/members.js';
import { replace } from '../support/replace.js';
import { temporaryFolder } from '../support/temporary-folder.js';

/** Limits `dir` to its current number of files until the test ends. The test can change the returned `filesMax`. */
function limit(folder: string): { filesMax: number } {
  const disk = { filesMax: readdirSync(folder, { recursive: true }).length };
  const needFile = (): void => {
    if (readdirSync(folder, { recursive: true }).length < disk.filesMax) return;
    throw systemError('ENOSPC', { kind: 'create', path: folder });
  };
  replace(fs, 'writeFileSync', (write) => (...given) => {
    needFile();
    write(...given);
  });
  replace(fs, 'symlinkSync', (link) => (...given) => {
    needFile();
    link(...given);
  });
  withoutSockets();
  return disk;
}

const sign = '.corral-lock.7.1.dead.beats';

/** Creates a data directory with the files that a killed member leaves behind. */
function killedMember(): string {
  const dataDir = temporaryFolder();
  mkdirSync(join(dataDir, 'member'));
  writeFileSync(join(dataDir, 'member', 'reserve'), '');
  writeFileSync(join(dataDir, sign), '');
  symlinkSync(sign, join(dataDir, '.corral-lock.holder'));
  return dataDir;
}

type Start = {
  /** How many "disk is full" warnings were logged. */
  readonly told: number;
  /** How many times the member slept for about a second before retrying. */
  readonly rests: number;
};

async function start(dataDir: string, meanwhile?: (told: number) => void): Promise<Start> {
  const [clock, log] = [new ManualClock(), new RecordingLog()];
  const sleep = vi.spyOn(clock, 'sleep');
  const holding = holdDataDir(options(realDiskFs, { dataDir, clock, logger: log }));
  const told = (): number =>
    log.lines.filter(({ message }) => message.startsWith('disk is full')).length;
  (await passing(clock, holding, () => meanwhile?.(told()))).release();
  return { told: told(), rests: sleep.mock.calls.filter(([ms]) => ms > 900).length };
}

it('restarts a killed member by freeing its stale liveness marker and the reserve', async () => {
  const dataDir = killedMember();
  limit(dataDir);

  expect(await start(dataDir)).toEqual({ told: 0, rests: 0 });

  expect(existsSync(join(dataDir, 'member', 'reserve'))).toBe(false);
});

it.each([
  ['killed', []],
  ['stopped', ['.corral-lock.holder', sign]],
])('waits for space if a %s member has no reserve', async (_what, missing) => {
  const dataDir = killedMember();
  for (const name of [join('member', 'reserve'), ...missing]) rmSync(join(dataDir, name));
  const disk = limit(dataDir);
  let quarters = 0;

  const { told, rests } = await start(dataDir, (soFar) => {
    disk.filesMax = (quarters += soFar) < 20 ? 1 : Infinity;
  });

  expect(told).toBe(1);
  expect(rests).toBeGreaterThan(0);
});

it('does not remove the liveness marker of a live member', async () => {
  const dataDir = killedMember();
  limit(dataDir);
  let beats = 0;

  const starting = start(dataDir, () => utimesSync(join(dataDir, sign), 1, (beats += 1)));

  await expect(starting).rejects.toThrow('in use by process 7 in another container');
  expect(existsSync(join(dataDir, sign))).toBe(true);
});

it('rejects a new member when the disk is full', async () => {
  const dataDir = temporaryFolder();
  limit(dataDir);

  await expect(start(dataDir)).rejects.toThrow(`cannot write to data directory ${dataDir}: ENOSPC`);
});

it('rejects an existing member on any error other than a full disk', async () => {
  const dataDir = killedMember();
  replace(fs, 'symlinkSync', () => (_target, path) => {
    throw systemError('EIO', { kind: 'create', path: String(path) });
  });

  await expect(start(dataDir)).rejects.toThrow(`cannot write to data directory ${dataDir}: EIO`);
});
