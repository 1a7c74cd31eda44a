// Tests starting locksmithd: its settings, messages, exit codes and coordinator state file.
import { spawnSync } from 'node:child_process';
import { EventEmitter, once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { randomPrng, silentLogger, systemClock } from '@corral/kit';
import { ManualClock, RecordingLog, connectionRefusedUrl } from '@corral/kit/testing';
import { RebootLock, idleUpdateStatus } from '@corral/locksmith';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { Coordinator } from '../../src/locksmithd/coordinator.js';
import { readSettings } from '../../src/locksmithd/settings.js';
import { runLocksmithd } from '../../src/locksmithd/run.js';
import type { Io } from '../../src/locksmithd/run.js';
import { saveStatus } from '../../src/status-file.js';
import { timeoutMs, useCluster } from '../support/cluster.js';

const cluster = useCluster();
const needRebootStatus = {
  ...idleUpdateStatus,
  operation: 'UPDATE_STATUS_UPDATED_NEED_REBOOT',
} as const;

type RunningDaemon = {
  readonly dir: string;
  readonly statusFile: string;
  readonly messages: () => readonly string[];
  readonly output: () => string;
  readonly reboots: () => number;
  readonly terminate: () => void;
  readonly code: Promise<number>;
};

function createTempDir(): string {
  const dir = mkdtempSync(join(tmpdir(), 'corral-locksmithd-'));
  onTestFinished(() => rmSync(dir, { recursive: true, force: true }));
  return dir;
}

function startLocksmithd(
  environment: Io['environment'],
  { dir = createTempDir(), ...io }: Partial<Io> & { readonly dir?: string } = {},
  ...args: readonly string[]
): RunningDaemon {
  const log = new RecordingLog();
  const stopController = new AbortController();
  const statusFile = join(dir, 'status');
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
    timeoutMs,
    prng: randomPrng(),
    signal: stopController.signal,
    machineId: () => 'self',
    machine: {
      warnLoggedInUsers: () => Promise.resolve(false),
      reboot: () => {
        reboots += 1;
        return Promise.resolve();
      },
    },
    ...io,
  });
  const terminate = (): void => stopController.abort(new Error('SIGTERM'));
  onTestFinished(async () => {
    terminate();
    await code;
  });
  const messages = (): readonly string[] => log.lines.map(({ message }) => message);
  return {
    dir,
    statusFile,
    messages,
    code,
    terminate,
    output: () => output,
    reboots: () => reboots,
  };
}

function waitFor(check: () => void): Promise<void> {
  return vi.waitFor(check, { timeout: 10_000, interval: 5 });
}

const createLock = (group = ''): RebootLock =>
  new RebootLock({ etcd: cluster().client, group, clock: systemClock, prng: randomPrng() });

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
    const daemon = startLocksmithd(environment);

    expect([await daemon.code, daemon.messages()]).toEqual([code, [message]]);
  });

  it.each([
    ['-version', 0, /^locksmithd version 0\.6\.2\n$/],
    ['-help', 0, /^NAME:\n\tlocksmithd[^]*-group TEXT .*\[LOCKSMITHD_GROUP\][^]*REBOOT_STRATEGY/],
    ['-bogus', 2, /^flag provided but not defined: -bogus\n/],
    ['status', 2, /^locksmithd does not accept arguments: status\n/],
  ])('prints output and exits for the argument %s', async (arg, code, output) => {
    const daemon = startLocksmithd({}, {}, arg);

    expect([await daemon.code, daemon.output()]).toEqual([code, expect.stringMatching(output)]);
  });

  it('exits with 1 if another locksmithd is the update coordinator', async () => {
    const first = startLocksmithd({});
    await waitFor(() => expect(first.messages()).toContain('locksmithd starting'));

    const second = startLocksmithd({}, { dir: first.dir });

    expect([await second.code, second.messages().at(-1)]).toEqual([
      1,
      "unable to become 'update coordinator': another locksmithd is running",
    ]);
    const claimPromise = Coordinator.acquire(first.dir, 'reboot', silentLogger);
    await expect(claimPromise).rejects.toMatchObject({ code: 'E_COORDINATOR' });
  });

  it('exits with 1 without a machine ID, or with an unreadable CA file', async () => {
    const environment = { REBOOT_STRATEGY: 'etcd-lock' };
    const withoutMachineId = startLocksmithd(environment, { machineId: () => undefined });
    const withMissingCa = startLocksmithd({
      ...environment,
      LOCKSMITHD_ETCD_CAFILE: '/nowhere/ca.pem',
    });

    expect([await withoutMachineId.code, withoutMachineId.messages().at(-1)]).toEqual([
      1,
      'Failed to set up lock: Cannot read machine-id',
    ]);
    expect([await withMissingCa.code, withMissingCa.messages().at(-1)]).toEqual([
      1,
      'Failed to set up lock: open /nowhere/ca.pem: no such file or directory',
    ]);
    // The lock can be acquired only if the failed daemon closed its coordinator socket. An open
    // socket would keep the daemon from exiting.
    (await Coordinator.acquire(withMissingCa.dir, 'reboot', silentLogger)).close();
  });
});

it('replaces the stale coordinator socket of a killed process', async () => {
  const dir = createTempDir();
  const path = join(dir, 'coordinator.sock');
  const listenScript = `require('net').createServer().listen(${JSON.stringify(path)}, () => process.kill(process.pid, 9))`;
  spawnSync(process.execPath, ['-e', listenScript]);
  expect(existsSync(path)).toBe(true);

  const coordinator = await Coordinator.acquire(dir, 'reboot', silentLogger);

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
      LOCKSMITHD_ENDPOINT: cluster().urls.join(','),
      LOCKSMITHD_GROUP: 'web',
    };
    const daemon = startLocksmithd(environment);
    const readStateFile = (): string => readFileSync(join(daemon.dir, 'coordinator.conf'), 'utf8');
    await waitFor(() =>
      expect(readStateFile()).toBe('NAME=locksmithd\nSTRATEGY=etcd-lock\nSTATE=running\n'),
    );

    saveStatus(daemon.statusFile, needRebootStatus);
    await waitFor(() => expect(daemon.reboots()).toBe(1));

    expect(readStateFile()).toContain('\nSTATE=rebooting\n');
    expect((await createLock('web').status()).holders[0]).toMatchObject({
      id: 'self',
      note: { reason: 'locksmithd reboots it after an update' },
    });
    daemon.terminate();
    expect([await daemon.code, daemon.messages().at(-1)]).toEqual([
      0,
      'Received interrupt/termination signal - locksmithd is exiting.',
    ]);
  });

  it('warns and still reboots if it cannot publish its state', async () => {
    const dir = createTempDir();
    mkdirSync(join(dir, 'coordinator.conf'));
    saveStatus(join(dir, 'status'), needRebootStatus);
    const reboots = new EventEmitter();
    const machine = {
      warnLoggedInUsers: () => Promise.resolve(false),
      reboot: () => Promise.resolve(void reboots.emit('reboot', 'rebooted')),
    };

    const daemon = startLocksmithd({}, { dir, machine });

    expect(await Promise.race([once(reboots, 'reboot'), daemon.code])).toEqual(['rebooted']);
    expect(daemon.messages()).toContainEqual(
      expect.stringMatching(/^Cannot write the state "rebooting" to .*coordinator\.conf: EISDIR/),
    );
  });

  it('does not use etcd with the default strategy, "reboot"', async () => {
    const daemon = startLocksmithd({ LOCKSMITHD_ETCD_CAFILE: '/nowhere/ca.pem' });

    saveStatus(daemon.statusFile, needRebootStatus);

    await waitFor(() => expect(daemon.reboots()).toBe(1));
  });

  it('uses the lock with "best-effort" only if etcd responds', async () => {
    const environment = { REBOOT_STRATEGY: 'best-effort' };
    const deprecationWarning = 'Strategy "best-effort" is deprecated. Set "etcd-lock" or "reboot"';
    const [LOCKSMITHD_ENDPOINT] = cluster().urls;
    // Speed up the clock, so that requests time out quickly.
    const clock = { ...systemClock, now: () => systemClock.now() * 50 };
    const withEtcd = startLocksmithd({ ...environment, LOCKSMITHD_ENDPOINT });
    const withoutEtcd = startLocksmithd(
      { ...environment, LOCKSMITHD_ENDPOINT: await connectionRefusedUrl() },
      { clock, timeoutMs: 5_000 },
    );

    for (const { statusFile } of [withEtcd, withoutEtcd]) saveStatus(statusFile, needRebootStatus);
    await waitFor(() => expect([withEtcd.reboots(), withoutEtcd.reboots()]).toEqual([1, 1]));

    expect((await createLock().status()).holders).toHaveLength(1);
    expect([withEtcd.messages(), withoutEtcd.messages()]).toEqual([
      expect.arrayContaining([deprecationWarning]),
      expect.arrayContaining([
        deprecationWarning,
        expect.stringMatching(/^Rebooting without the lock: /),
      ]),
    ]);
  });

  it('exits with 1 if the machine has not rebooted after a week', async () => {
    const clock = new ManualClock();
    const daemon = startLocksmithd({}, { clock });
    saveStatus(daemon.statusFile, needRebootStatus);
    await waitFor(() => expect(daemon.messages()).toContain('Reboot sent. Going to sleep.'));

    await clock.advance(7 * 24 * 3_600_000);

    expect([await daemon.code, daemon.messages().at(-1)]).toEqual([
      1,
      'Tried to reboot but did not!',
    ]);
  });
});
