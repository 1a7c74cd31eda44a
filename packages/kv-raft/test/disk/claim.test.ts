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

describe('a process that only its touches show', () => {
  it.each([
    ['when it writes, before any timer fires,', 0],
    ['after a while', 2_000],
  ])('learns %s that another one took the folder while it stood still', async (_what, ms) => {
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
    expect(readdirSync(folder), 'what belongs to the next one').toHaveLength(2);
    await next.clock.advance(10_000);
    expect(next.lost).toEqual([]);
    next.claim.confirm();
  });

  it('keeps the folder as long as it lives, also when its touches fail for a while', async () => {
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

  it('does not take a claim for lost that it cannot read, and minds no other once it is gone', async () => {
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

it('a process that a socket shows is not looked after: nobody takes its folder', async () => {
  const folder = temporaryFolder();
  const { claim, clock, lost } = await start(folder);
  rmSync(holderIn(folder));

  await clock.advance(10_000);
  claim.confirm();

  expect(lost).toEqual([]);
});

describe('a folder whose holder was killed', () => {
  it('is left to the one that is taking it over', async () => {
    const folder = temporaryFolder();
    const next = await start(folder, 8);
    const [sign = ''] = readdirSync(folder).filter((name) => name.endsWith('.socket'));
    next.claim.confirm();
    rmSync(holderIn(folder));
    symlinkSync(sign, join(folder, `${await leaveDead(folder)}.next`));

    await expect(start(folder)).rejects.toThrow(inUseBy(8));
  });

  it('is left to the one that has just taken it over', async () => {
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

  it('is free also when others remove what it left, file by file', async () => {
    const folder = temporaryFolder();
    await leaveDead(folder);
    replace(fs, 'rmSync', (remove) => (path, how) => {
      remove(path, { force: true });
      remove(path, how);
    });

    (await start(folder)).claim.release();

    expect(readdirSync(folder)).toEqual([]);
  });

  it('is free also when its claim goes before anybody has read it', async () => {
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

describe('where there are no symbolic links', () => {
  it.each(['EPERM', 'ENOTSUP', 'ENOSYS'])('(%s) a folder is held by one, too', async (errno) => {
    const folder = temporaryFolder();
    failing('symlinkSync', errno);
    const first = await start(folder);

    await expect(start(folder, 8)).rejects.toThrow(inUseBy(7));
    first.claim.release();

    expect(readdirSync(folder)).toEqual([]);
  });

  it('a claim that a crash left empty is nobody’s', async () => {
    const folder = temporaryFolder();
    writeFileSync(holderIn(folder), '');

    await start(folder);
  });
});

it.each([['symlinkSync'], ['readlinkSync'], ['symlinkSync', 'writeFileSync']] as const)(
  'a disk that fails (%s) lets nobody in',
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
])('on a file system of type %i a sign ends with .%s: it is one of %s', async (type, end) => {
  const folder = temporaryFolder();
  replace(fs, 'statfsSync', () => (() => ({ type })) as never);

  await start(folder);

  expect(readdirSync(folder).some((name) => name.endsWith(`.${end}`))).toBe(true);
});

it.each([
  ['of this container', 'pid:[41]', 'process 7.'],
  ['of another one', 'pid:[42]', 'process 7 in another container or on another machine.'],
])('a holder %s is named as that', async (_what, space, who) => {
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
