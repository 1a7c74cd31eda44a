// Tests starting locksmithd: its settings, messages, exit codes and coordinator state file.
import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { randomPrng, systemClock } from '@corral/kit';
import { ManualClock, RecordingLog, refusingUrl } from '@corral/kit/testing';
import { RebootLock, idleUpdate } from '@corral/locksmith';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { Coordinator } from '../../src/locksmithd/coordinator.js';
import { readSettings } from '../../src/locksmithd/settings.js';
import { runLocksmithd } from '../../src/locksmithd/run.js';
import type { Io } from '../../src/locksmithd/run.js';
import { saveStatus } from '../../src/status-file.js';
import { useStore } from '../support/store.js';

const store = useStore();
const needed = { ...idleUpdate, operation: 'UPDATE_STATUS_UPDATED_NEED_REBOOT' } as const;

type Started = {
  readonly folder: string;
  readonly statusFile: string;
  readonly said: () => readonly string[];
  readonly output: () => string;
  readonly reboots: () => number;
  readonly terminate: () => void;
  readonly code: Promise<number>;
};

function newFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'corral-locksmithd-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

function start(
  environment: Io['environment'],
  { folder = newFolder(), ...io }: Partial<Io> & { readonly folder?: string } = {},
  ...args: readonly string[]
): Started {
  const log = new RecordingLog();
  const stopped = new AbortController();
  const statusFile = join(folder, 'status');
  let output = '';
  let reboots = 0;
  const write = (text: string): void => void (output += text);
  const code = runLocksmithd(args, {
    environment,
    stdout: write,
    stderr: write,
    logger: log,
    statusFile,
    clock: systemClock,
    prng: randomPrng(),
    signal: stopped.signal,
    machineId: () => 'own',
    machine: {
      warnLogins: () => Promise.resolve(false),
      reboot: () => {
        reboots += 1;
        return Promise.resolve();
      },
    },
    ...io,
  });
  const terminate = (): void => stopped.abort(new Error('SIGTERM'));
  onTestFinished(async () => {
    terminate();
    await code;
  });
  const said = (): readonly string[] => log.lines.map(({ message }) => message);
  return {
    folder,
    statusFile,
    said,
    code,
    terminate,
    output: () => output,
    reboots: () => reboots,
  };
}

function until(check: () => void): Promise<void> {
  return vi.waitFor(check, { timeout: 10_000, interval: 5 });
}

const lockOf = (group = ''): RebootLock =>
  new RebootLock({ etcd: store().client, group, clock: systemClock, prng: randomPrng() });

describe('locksmithd exit codes', () => {
  it.each([
    [{ REBOOT_STRATEGY: 'off' }, 0, 'Reboot strategy is "off" - locksmithd is exiting.'],
    [
      { REBOOT_STRATEGY: 'etcd' },
      1,
      'unknown strategy: etcd. Set REBOOT_STRATEGY to reboot, etcd-lock or off',
    ],
    [
      { REBOOT_WINDOW_START: '14:00' },
      1,
      'Either both or neither $REBOOT_WINDOW_START and $REBOOT_WINDOW_LENGTH must be set',
    ],
    [
      { LOCKSMITHD_REBOOT_WINDOW_START: 'Foo 14:00', REBOOT_WINDOW_LENGTH: '1h' },
      1,
      'Error parsing reboot window: unable to parse start: invalid day of week "Foo"',
    ],
  ])('exits with a message for the environment %j', async (environment, code, message) => {
    const started = start(environment);

    expect([await started.code, started.said()]).toEqual([code, [message]]);
  });

  it.each([
    ['-version', 0, /^locksmithd version 0\.6\.2\n$/],
    ['-help', 0, /^NAME:\n\tlocksmithd[^]*-group TEXT .*\[LOCKSMITHD_GROUP\][^]*REBOOT_STRATEGY/],
    ['-bogus', 2, /^flag provided but not defined: -bogus\n/],
    ['status', 2, /^locksmithd does not accept arguments: status\n/],
  ])('prints output and exits for the argument %s', async (word, code, output) => {
    const started = start({}, {}, word);

    expect([await started.code, started.output()]).toEqual([code, expect.stringMatching(output)]);
  });

  it('exits with 1 if another locksmithd is the update coordinator', async () => {
    const first = start({});
    await until(() => expect(first.said()).toContain('locksmithd starting'));

    const second = start({}, { folder: first.folder });

    expect([await second.code, second.said().at(-1)]).toEqual([
      1,
      "unable to become 'update coordinator': another locksmithd is running",
    ]);
    const claim = Coordinator.claim(first.folder, 'reboot');
    await expect(claim).rejects.toMatchObject({ code: 'E_COORDINATOR' });
  });

  it('exits with 1 without a machine ID, or with an unreadable CA file', async () => {
    const environment = { REBOOT_STRATEGY: 'etcd-lock' };
    const nameless = start(environment, { machineId: () => undefined });
    const faithless = start({ ...environment, LOCKSMITHD_ETCD_CAFILE: '/nowhere/ca.pem' });

    expect([await nameless.code, nameless.said().at(-1)]).toEqual([
      1,
      'Failed to set up lock: Cannot read machine-id',
    ]);
    expect([await faithless.code, faithless.said().at(-1)]).toEqual([
      1,
      'Failed to set up lock: open /nowhere/ca.pem: no such file or directory',
    ]);
    // The coordinator socket must have been closed, or it would keep the process alive.
    (await Coordinator.claim(faithless.folder, 'reboot')).close();
  });
});

it('replaces the stale coordinator socket of a killed process', async () => {
  const folder = newFolder();
  const path = join(folder, 'coordinator.sock');
  const listen = `require('net').createServer().listen(${JSON.stringify(path)}, () => process.kill(process.pid, 9))`;
  spawnSync(process.execPath, ['-e', listen]);
  expect(existsSync(path)).toBe(true);

  const coordinator = await Coordinator.claim(folder, 'reboot');

  coordinator.close();
});

it('rejects an unknown strategy with E_STRATEGY', () => {
  expect(() => readSettings([], { REBOOT_STRATEGY: 'etcd' })).toThrow(
    expect.objectContaining({ code: 'E_STRATEGY' }),
  );
});

describe('locksmithd strategies', () => {
  it('uses its group’s lock with "etcd-lock", and publishes its state', async () => {
    const environment = {
      REBOOT_STRATEGY: 'etcd-lock',
      LOCKSMITHD_ENDPOINT: store().urls.join(','),
      LOCKSMITHD_GROUP: 'web',
    };
    const started = start(environment);
    const state = (): string => readFileSync(join(started.folder, 'coordinator.conf'), 'utf8');
    await until(() => expect(state()).toBe('NAME=locksmithd\nSTRATEGY=etcd-lock\nSTATE=running\n'));

    saveStatus(started.statusFile, needed);
    await until(() => expect(started.reboots()).toBe(1));

    expect(state()).toContain('\nSTATE=rebooting\n');
    expect((await lockOf('web').status()).holders[0]).toMatchObject({
      id: 'own',
      note: { reason: 'locksmithd reboots it after an update' },
    });
    started.terminate();
    expect([await started.code, started.said().at(-1)]).toEqual([
      0,
      'Received interrupt/termination signal - locksmithd is exiting.',
    ]);
  });

  it('reboots without etcd with the default strategy "reboot"', async () => {
    const started = start({ LOCKSMITHD_ETCD_CAFILE: '/nowhere/ca.pem' });

    saveStatus(started.statusFile, needed);

    await until(() => expect(started.reboots()).toBe(1));
  });

  it('uses the lock with "best-effort" only if etcd responds', async () => {
    const environment = { REBOOT_STRATEGY: 'best-effort' };
    const deprecated = 'Strategy "best-effort" is deprecated. Set "etcd-lock" or "reboot"';
    const [LOCKSMITHD_ENDPOINT] = store().urls;
    // Speed up the clock, so that requests time out quickly.
    const clock = { ...systemClock, now: () => systemClock.now() * 50 };
    const locking = start({ ...environment, LOCKSMITHD_ENDPOINT });
    const lonely = start({ ...environment, LOCKSMITHD_ENDPOINT: await refusingUrl() }, { clock });

    for (const { statusFile } of [locking, lonely]) saveStatus(statusFile, needed);
    await until(() => expect([locking.reboots(), lonely.reboots()]).toEqual([1, 1]));

    expect((await lockOf().status()).holders).toHaveLength(1);
    expect([locking.said(), lonely.said()]).toEqual([
      expect.arrayContaining([deprecated]),
      expect.arrayContaining([deprecated, expect.stringMatching(/^Rebooting without the lock: /)]),
    ]);
  });

  it('exits with 1 if the machine has not rebooted after a week', async () => {
    const clock = new ManualClock();
    const started = start({}, { clock });
    saveStatus(started.statusFile, needed);
    await until(() => expect(started.said()).toContain('Reboot sent. Going to sleep.'));

    await clock.advance(7 * 24 * 3_600_000);

    expect([await started.code, started.said().at(-1)]).toEqual([
      1,
      'Tried to reboot but did not!',
    ]);
  });
});
