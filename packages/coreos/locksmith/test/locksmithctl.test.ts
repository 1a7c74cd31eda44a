// Tests each locksmithctl command: its stdout and stderr, its exit code, and what it writes to etcd.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { EtcdClient } from '@corral/etcd-client';
import { systemClock } from '@corral/kit';
import { ManualClock, connectionRefusedUrl } from '@corral/kit/testing';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { Io } from '../src/locksmithctl/context.js';
import { locksmithctl } from './support/locksmithctl.js';
import type { RunResult } from './support/locksmithctl.js';
import { lockRoot, lockKey, timeoutMs, useCluster } from './support/cluster.js';

const cluster = useCluster();

function run(commandLine: string, io: Partial<Io> = {}): Promise<RunResult> {
  const environment = { LOCKSMITHCTL_ENDPOINT: cluster().urls.join(','), ...io.environment };
  return locksmithctl(commandLine === '' ? [] : commandLine.split(' '), { ...io, environment });
}

/** Returns a clock that is `minutes` ahead, so that a lock appears to have been held that long. */
function withClockAdvancedBy(minutes: number): Partial<Io> {
  const wallTime = (): number => systemClock.wallTime() + minutes * 60_000;
  return { clock: { ...systemClock, wallTime } };
}

describe('locksmithctl command line', () => {
  it.each([
    ['status', 0, 'Available: 1\nMax: 1\n', ''],
    ['set-max 2', 0, 'Old-Max: 1\nMax: 2\n', ''],
    ['set-max 0', 0, 'Old-Max: 1\nMax: 0\n', ''],
    ['set-max', 1, '', 'New maximum value must be set.\n'],
    ['set-max 1 2', 1, '', 'New maximum value must be set.\n'],
    ['set-max x', 1, '', 'Invalid maximum value: x\n'],
    ['set-max 1.5', 1, '', 'Invalid maximum value: 1.5\n'],
    ['set-max 99999999999999999', 1, '', 'Invalid maximum value: 99999999999999999\n'],
    ['lock', 0, '', ''],
    ['lock m1', 0, '', ''],
    ['unlock m1', 1, '', 'Error unlocking: holder does not exist\n'],
    ['-version', 0, 'locksmithctl version 0.6.2\n', ''],
    ['--version status', 0, 'locksmithctl version 0.6.2\n', ''],
    ['x', 2, 'locksmithctl: unknown subcommand: "x"\nRun \'locksmithctl help\' for usage.\n', ''],
    ['help x', 1, 'Unrecognized command: x\n', ''],
  ])('prints the expected output for "%s"', async (commandLine, code, stdout, stderr) => {
    expect(await run(commandLine)).toEqual({ code, stdout, stderr, programs: [] });
  });

  it.each([
    ['set-max -1', 'flag provided but not defined: -1\nNAME:\n\tset-max'],
    ['status -group a', 'flag provided but not defined: -group\nNAME:\n\tstatus'],
    ['--bogus status', 'flag provided but not defined: -bogus\nNAME:\n\tlocksmithctl'],
    ['-group', 'flag needs an argument: -group\n'],
    ['-debug=maybe status', 'invalid boolean value "maybe" for -debug\n'],
    ['lock m1 m2', 'lock got unexpected arguments: m2\nNAME:\n\tlock'],
    ['reboot m1', 'reboot got unexpected arguments: m1\nNAME:\n\treboot'],
  ])('rejects "%s" with the usage text, and changes nothing', async (commandLine, stderrPrefix) => {
    const result = await run(commandLine);

    expect(result).toMatchObject({ code: 2, stdout: '', programs: [] });
    expect(result.stderr.slice(0, stderrPrefix.length)).toBe(stderrPrefix);
    await expect(cluster().client.keys.get(lockRoot)).rejects.toMatchObject({ errorCode: 100 });
  });

  it.each(['', 'help', '-h', '--help'])(
    'lists all commands and options for "%s"',
    async (commandLine) => {
      const { code, stdout } = await run(commandLine);

      expect(code).toBe(0);
      const sections = ['NAME', 'USAGE', 'VERSION', 'COMMANDS', 'GLOBAL OPTIONS'];
      expect(stdout.match(/^[A-Z ]+(?=:$)/gm)).toEqual(sections);
      expect(stdout).toMatch(/^\tset-max +Set how many/m);
      expect(stdout).toMatch(/^\t-etcd-cafile TEXT +.* \[LOCKSMITHCTL_ETCD_CAFILE\]$/m);
    },
  );

  it.each(['help lock', 'lock --help'])(
    'prints the command’s help for "%s"',
    async (commandLine) => {
      const { code, stdout } = await run(commandLine);

      expect(code).toBe(0);
      expect(stdout).toContain('USAGE:\n\tlocksmithctl [global options] lock [MACHINE-ID]\n');
    },
  );
});

describe('lock, unlock and status', () => {
  it('acquires and releases the lock for this machine or a named one', async () => {
    await run('set-max 2');
    await run('lock');
    await run('lock m1');

    expect(await run('lock m2')).toMatchObject({
      code: 1,
      stderr: 'Error locking: semaphore is at 0\n',
    });
    expect(await run('lock m1')).toMatchObject({ code: 0, stderr: 'm1 already holds the lock.\n' });
    const status = await run('status');
    expect(status).toMatchObject({
      code: 0,
      stdout: 'Available: 0\nMax: 2\n\nMACHINE ID\nm1\nself\n',
      stderr:
        'm1 has held the lock for 0 min: locksmithctl lock\n' +
        'self has held the lock for 0 min: locksmithctl lock\n',
    });
    expect(await run('unlock')).toMatchObject({ code: 0, stderr: '' });
    expect(await run('unlock m1')).toMatchObject({ code: 0, stderr: '' });
    expect(await cluster().readValue(lockKey)).toBe('{"semaphore":2,"max":2,"holders":[]}');
  });

  it('suggests the unlock command for a lock that has been held for a long time', async () => {
    await run('-group web lock m1');

    expect((await run('-group web status', withClockAdvancedBy(29))).stderr).toBe(
      'm1 has held the lock for 29 min: locksmithctl lock\n',
    );
    expect((await run('-group web status', withClockAdvancedBy(180))).stderr).toBe(
      'm1 has held the lock for 3 h: locksmithctl lock. ' +
        'If it does not come back: locksmithctl -group web unlock m1\n',
    );
  });

  it('requires a machine ID', async () => {
    const machineId = (): undefined => undefined;

    for (const commandLine of ['lock', 'unlock', 'reboot']) {
      expect(await run(commandLine, { machineId })).toMatchObject({
        code: 1,
        stderr: 'Cannot read machine-id\n',
      });
    }
    const environment = { LOCKSMITHCTL_ENDPOINT: cluster().urls[0] };
    expect(await locksmithctl(['lock', ''], { environment })).toMatchObject({
      code: 1,
      stderr: 'The machine-id is empty\n',
    });
  });

  it.each(['status', 'lock', 'unlock', 'set-max 2', 'reboot'])(
    'fails "%s" with an explanation if the lock’s value is not a semaphore',
    async (commandLine) => {
      await cluster().client.keys.set(lockKey, 'hello');

      expect(await run(commandLine)).toEqual({
        code: 1,
        stdout: '',
        stderr:
          'The value of the lock key is not a semaphore: "hello". If no machine is rebooting, ' +
          `remove it, and the next client creates a new lock: etcdctl rm ${lockKey}\n`,
        programs: [],
      });
    },
  );

  it('prints an inconsistent lock and exits with 1', async () => {
    await cluster().client.keys.set(lockKey, '{"semaphore":1,"max":1,"holders":["m1"]}');

    const result = await run('status');

    expect([result.code, result.stdout]).toEqual([1, 'Available: 1\nMax: 1\n\nMACHINE ID\nm1\n']);
    expect(result.stderr).toContain(
      'The lock is inconsistent: 1 free and 1 held do not add up to 1.',
    );
  });
});

describe('reboot', () => {
  it('acquires the lock and reboots', async () => {
    const result = await run('reboot');

    expect(result).toEqual({ code: 0, stdout: '', stderr: '', programs: ['systemctl reboot'] });
    expect((await run('status')).stderr).toBe(
      'self has held the lock for 0 min: locksmithctl reboot\n',
    );
  });

  it('requires root', async () => {
    expect(await run('reboot', { isRoot: false })).toMatchObject({
      code: 1,
      stderr: 'Must be root to initiate reboot.\n',
      programs: [],
    });
  });

  it('does not reboot if the lock is unavailable', async () => {
    await run('lock m1');

    expect(await run('reboot')).toMatchObject({
      code: 1,
      stderr: 'Error locking: semaphore is at 0\n',
      programs: [],
    });
  });

  it.each([
    ['fails', () => Promise.resolve(4), 'systemctl reboot exited with 4'],
    [
      'cannot start',
      () => Promise.reject(new Error('cannot run systemctl')),
      'cannot run systemctl',
    ],
  ])('releases the lock if systemctl %s', async (_scenario, runProgram, reason) => {
    expect(await run('reboot', { runProgram })).toMatchObject({
      code: 1,
      stderr: `Error rebooting: ${reason}\nThe lock was released.\n`,
    });
    expect(await cluster().readValue(lockKey)).toBe('{"semaphore":1,"max":1,"holders":[]}');
  });

  it('keeps the lock if the shutdown kills systemctl and then this command', async () => {
    const shutdown = new AbortController();
    const runProgram = (): Promise<number> => {
      setImmediate(() => shutdown.abort());
      return Promise.resolve(1);
    };

    await run('reboot', { runProgram, signal: shutdown.signal });

    expect(await cluster().readValue(lockKey)).toBe('{"semaphore":0,"max":1,"holders":["self"]}');
  });

  it('keeps the lock after a failed reboot if the machine already held it', async () => {
    await run('lock');

    const result = await run('reboot', { runProgram: () => Promise.resolve(1) });

    expect(result.stderr).toBe(
      'self already holds the lock.\nError rebooting: systemctl reboot exited with 1\n',
    );
    expect(await cluster().readValue(lockKey)).toBe('{"semaphore":0,"max":1,"holders":["self"]}');
  });
});

describe('send-need-reboot', () => {
  it('writes the update status file without contacting etcd', async () => {
    const dir = mkdtempSync(join(tmpdir(), 'corral-locksmithctl-'));
    onTestFinished(() => rmSync(dir, { recursive: true, force: true }));
    const statusFile = join(dir, 'update-engine/status');

    const result = await locksmithctl(['send-need-reboot'], { statusFile });

    expect(result).toEqual({ code: 0, stdout: '', stderr: '', programs: [] });
    expect(readFileSync(statusFile, 'utf8')).toContain(
      '\nCURRENT_OP=UPDATE_STATUS_UPDATED_NEED_REBOOT\n',
    );
  });

  it('reports a failure to write the status file', async () => {
    const { code, stderr } = await run('send-need-reboot', { statusFile: '/dev/null/status' });

    expect([code, stderr]).toEqual([1, expect.stringMatching(/^Error announcing the reboot: E/)]);
  });
});

describe('options', () => {
  it('prefers flags over environment variables, and accepts several endpoints', async () => {
    const [url = ''] = cluster().urls;
    const environment = { LOCKSMITHCTL_ENDPOINT: 'http://[bad', LOCKSMITHCTL_GROUP: 'a' };
    const deadUrl = await connectionRefusedUrl();
    const endpointArgs = ['-endpoint', deadUrl, '--endpoint', url.replace('http://', '')];

    await locksmithctl([...endpointArgs, 'lock', 'm1'], { environment });
    await locksmithctl([...endpointArgs, '-group=b', 'lock', 'm2'], { environment });

    expect(await cluster().readValue(`${lockRoot}/groups/a/semaphore`)).toContain('["m1"]');
    expect(await cluster().readValue(`${lockRoot}/groups/b/semaphore`)).toContain('["m2"]');
  });

  it('prints each request with -debug', async () => {
    const { stderr } = await run('-debug status');

    expect(stderr).toBe(`GET ${cluster().urls[0]}/v2/keys${lockKey}?quorum=true\n`);
  });

  it('authenticates with -etcd-username and -etcd-password', async () => {
    await cluster().client.auth.setPassword('root', 'secret');
    await cluster().client.auth.enable();
    const credentials = { username: 'root', password: 'secret' };
    const root = new EtcdClient({ endpoints: cluster().urls, timeoutMs, ...credentials });
    onTestFinished(async () => {
      await root.auth.disable();
      root.close();
    });

    const lockAsRoot = (password: string): Promise<RunResult> =>
      run('-etcd-username root lock', { environment: { LOCKSMITHCTL_ETCD_PASSWORD: password } });

    expect((await lockAsRoot('wrong')).stderr).toMatch(/^Error locking: /);
    expect(await lockAsRoot('secret')).toMatchObject({ code: 0, stderr: '' });
  });
});

describe('connection errors', () => {
  it('lists the endpoints that failed, with the reasons', async () => {
    const url = await connectionRefusedUrl();
    // Speed up the clock, so that the request times out quickly.
    const clock = { ...systemClock, now: () => systemClock.now() * 50 };

    const result = await locksmithctl(['-endpoint', url, 'status'], { clock, timeoutMs: 5_000 });

    expect(result).toMatchObject({ code: 1, stdout: '' });
    expect(result.stderr).toBe(
      'Error initializing etcd client: client: etcd cluster is unavailable or misconfigured\n' +
        `  ${url} (connect ECONNREFUSED ${url.replace('http://', '')})\n`,
    );
  });

  it('exits with 1 and names the CA file if it is unusable', async () => {
    const dir = mkdtempSync(join(tmpdir(), 'corral-locksmithctl-'));
    onTestFinished(() => rmSync(dir, { recursive: true, force: true }));
    const file = join(dir, 'ca.pem');
    writeFileSync(file, 'no certificate');

    expect(await run(`-etcd-cafile ${file} status`)).toMatchObject({
      code: 1,
      stderr: `Error initializing etcd client: no PEM certificate in ${file}\n`,
    });
  });

  it('exits with 130 on Ctrl-C', async () => {
    const interruptController = new AbortController();
    const clock = new ManualClock();
    const url = await connectionRefusedUrl();

    const resultPromise = locksmithctl(['-endpoint', url, 'status'], {
      clock,
      signal: interruptController.signal,
    });
    interruptController.abort();

    expect(await resultPromise).toMatchObject({ code: 130, stdout: '', stderr: '' });
  });
});
