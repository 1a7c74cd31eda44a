// Tests directory claims under races, and on file systems or kernels that lack a feature.
import fs, { readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { silentLogger } from '@corral/kit';
import { ManualClock } from '@corral/kit/testing';
import { describe, expect, it, onTestFinished } from 'vitest';
import { claimFolder } from '../../src/disk/claim.js';
import type { Claim } from '../../src/disk/claim.js';
import { leaveDead, passing, withoutSockets } from '../support/holders.js';
import { systemError } from '../support/memory-disk.js';
import { replace } from '../support/replace.js';
import { temporaryFolder } from '../support/temporary-folder.js';

type Process = { readonly claim: Claim; readonly clock: ManualClock; readonly lost: unknown[] };

const prefix = '.corral-lock';

async function start(folder: string, pid = 7, meanwhile?: () => unknown): Promise<Process> {
  const [clock, lost] = [new ManualClock(), [] as unknown[]];
  const onLost = (error: unknown): void => void lost.push(error);
  const claiming = claimFolder(prefix, { folder, pid, clock, logger: silentLogger, onLost });
  const claim = await passing(clock, claiming, meanwhile);
  onTestFinished(() => claim.release());
  return { claim, clock, lost };
}

function holderIn(folder: string): string {
  return join(folder, `${prefix}.holder`);
}

const inUseBy = (pid: number): string => `in use by process ${pid}.`;

describe('a holder that relies on heartbeats', () => {
  it.each([
    ['on its next write, before any timer fires', 0],
    ['on its next heartbeat', 2_000],
  ])('detects a takeover during a pause %s', async (_what, ms) => {
    withoutSockets();
    const folder = temporaryFolder();
    const stopped = await start(folder);
    stopped.claim.confirm();
    const next = await start(folder);

    await stopped.clock.advance(ms);
    // `confirm` must not rely on the clock, which may have been paused too.
    expect(stopped.lost).toHaveLength(ms === 0 ? 0 : 1);
    expect(() => stopped.claim.confirm()).toThrow('another process took over the directory');
    await stopped.clock.advance(4_000);

    expect(stopped.lost).toMatchObject([{ code: 'E_DATA_DIR_LOCKED' }]);
    stopped.claim.release();
    expect(readdirSync(folder), 'the files of the successor').toHaveLength(2);
    await next.clock.advance(10_000);
    expect(next.lost).toEqual([]);
    next.claim.confirm();
  });

  it('keeps its claim while it is alive, even if some heartbeats fail', async () => {
    withoutSockets();
    const folder = temporaryFolder();
    const first = await start(folder);
    let fails = 2;
    replace(fs, 'lutimesSync', (touch) => (...given) => {
      fails -= 1;
      if (fails >= 0) throw systemError('ENOSPC', { kind: 'write', path: folder });
      touch(...given);
    });

    const second = start(folder, 8, () => first.clock.advance(250));

    await expect(second).rejects.toThrow(inUseBy(7));
  });

  it('does not treat an unreadable claim as lost, and stops checking after release', async () => {
    withoutSockets();
    const folder = temporaryFolder();
    const first = await start(folder);
    let fails = true;
    replace(fs, 'readlinkSync', (read) => {
      return ((path: string) => {
        if (fails) throw systemError('EIO', { kind: 'create', path });
        return read(path);
      }) as typeof read;
    });
    first.claim.confirm();
    fails = false;

    first.claim.release();
    await start(folder);
    await first.clock.advance(10_000);

    expect(first.lost).toEqual([]);
  });
});

it('does not monitor the claim of a holder that has a socket marker', async () => {
  const folder = temporaryFolder();
  const { claim, clock, lost } = await start(folder);
  rmSync(holderIn(folder));

  await clock.advance(10_000);
  claim.confirm();

  expect(lost).toEqual([]);
});

describe('a directory whose holder was killed', () => {
  it('is rejected as in use while another process is taking it over', async () => {
    const folder = temporaryFolder();
    const next = await start(folder, 8);
    const [sign = ''] = readdirSync(folder).filter((name) => name.endsWith('.socket'));
    next.claim.confirm();
    rmSync(holderIn(folder));
    symlinkSync(sign, join(folder, `${await leaveDead(folder)}.next`));

    await expect(start(folder)).rejects.toThrow(inUseBy(8));
  });

  it('is rejected as in use if another process has just taken it over', async () => {
    const folder = temporaryFolder();
    await start(folder, 8);
    const [sign = ''] = readdirSync(folder).filter((name) => name.endsWith('.socket'));
    rmSync(holderIn(folder));
    const succession = join(folder, `${await leaveDead(folder)}.next`);
    replace(fs, 'symlinkSync', (link) => (target, path) => {
      link(target, path);
      if (path !== succession) return;
      rmSync(holderIn(folder));
      link(sign, holderIn(folder));
    });

    await expect(start(folder)).rejects.toThrow(inUseBy(8));
  });

  it('can be claimed while others concurrently remove the dead holder’s files', async () => {
    const folder = temporaryFolder();
    await leaveDead(folder);
    replace(fs, 'rmSync', (remove) => (path, how) => {
      remove(path, { force: true });
      remove(path, how);
    });

    (await start(folder)).claim.release();

    expect(readdirSync(folder)).toEqual([]);
  });

  it('can be claimed if the old claim disappears before it is read', async () => {
    const folder = temporaryFolder();
    await leaveDead(folder);
    replace(fs, 'readlinkSync', (read) => {
      return ((path: string) => {
        if (path === holderIn(folder)) rmSync(path, { force: true });
        return read(path);
      }) as typeof read;
    });

    await start(folder);
  });
});

describe('a file system without symlinks', () => {
  it.each(['EPERM', 'ENOTSUP', 'ENOSYS'])(
    'still allows only one holder when symlink fails with %s',
    async (errno) => {
      const folder = temporaryFolder();
      failing('symlinkSync', errno);
      const first = await start(folder);

      await expect(start(folder, 8)).rejects.toThrow(inUseBy(7));
      first.claim.release();

      expect(readdirSync(folder)).toEqual([]);
    },
  );

  it('treats a claim file that a crash left empty as free', async () => {
    const folder = temporaryFolder();
    writeFileSync(holderIn(folder), '');

    await start(folder);
  });
});

it.each([['symlinkSync'], ['readlinkSync'], ['symlinkSync', 'writeFileSync']] as const)(
  'fails to claim a directory, and leaves no files behind, when %s fails',
  async (...calls) => {
    const folder = temporaryFolder();
    if (calls[0] === 'readlinkSync') await leaveDead(folder);
    const before = readdirSync(folder);
    for (const call of calls)
      failing(call, calls.length > 1 && call === 'symlinkSync' ? 'ENOSYS' : 'EIO');

    await expect(start(folder)).rejects.toThrow('EIO');
    expect(readdirSync(folder)).toEqual(before);
  },
);

it.each([
  [0xef53, 'socket', 'one machine'],
  [0x6969, 'beats', 'several machines'],
])('on file system type %i, creates a .%s marker, which works across %s', async (type, end) => {
  const folder = temporaryFolder();
  replace(fs, 'statfsSync', () => (() => ({ type })) as never);

  await start(folder);

  expect(readdirSync(folder).some((name) => name.endsWith(`.${end}`))).toBe(true);
});

it.each([
  ['in this container', 'pid:[41]', 'process 7.'],
  ['in another container', 'pid:[42]', 'process 7 in another container or on another machine.'],
])('identifies a holder %s in the error message', async (_what, space, who) => {
  const folder = temporaryFolder();
  let own = 'pid:[41]';
  replace(fs, 'readlinkSync', (read) => {
    return ((path: string) => (path === '/proc/self/ns/pid' ? own : read(path))) as typeof read;
  });
  await start(folder);
  own = space;

  await expect(start(folder)).rejects.toThrow(`in use by ${who}`);
});

function failing(call: 'symlinkSync' | 'readlinkSync' | 'writeFileSync', errno: string): void {
  const fail = (path: string): never => {
    throw systemError(errno, { kind: 'create', path });
  };
  replace(fs, call, () => fail as never);
}
