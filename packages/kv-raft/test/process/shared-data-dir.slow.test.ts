// Runs several member processes on one data directory. The lock must also work between containers
// that share a volume, which cannot see each other's processes and may have the same PIDs.
import { spawn, spawnSync } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { join } from 'node:path';
import { poll, systemClock } from '@corral/kit';
import { describe, expect, it } from 'vitest';
import { disposeAll, etcd2Bin, createMemberConfigs, spawnEtcd2 } from '../support/etcd2.js';
import type { MemberConfig, Etcd2 } from '../support/etcd2.js';
import { sendForm, get, parseV2Response } from '../support/api/exchange.js';
import { waitForStartup, temporaryDirectory } from '../support/member.js';
import { cleanEnvironment, stopChild } from '../support/programs.js';

/** Runs a command in new user and PID namespaces. Killing it also kills the command. */
const unshareCommand = ['unshare', '-Urpf', '--mount-proc', '--kill-child=KILL'];
const unshareProbe = spawnSync(unshareCommand[0]!, [...unshareCommand.slice(1), 'true'], {
  encoding: 'utf8',
});
const canUnshare = unshareProbe.status === 0;
if (!canUnshare) {
  const reason = unshareProbe.error?.message ?? unshareProbe.stderr.trim();
  console.log(`PID namespaces are unavailable (${reason}): skipping the tests of isolated members`);
}

const lockedMessage = 'is in use by process';

type IsolatedProcess = AsyncDisposable & {
  readonly child: ChildProcess;
  readonly log: () => string;
};

function spawnIsolated(args: readonly string[]): IsolatedProcess {
  const [program = '', ...flags] = [...unshareCommand, process.execPath, etcd2Bin, ...args];
  const child = spawn(program, flags, {
    env: cleanEnvironment(),
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  let log = '';
  child.stderr.on('data', (data: Buffer) => (log += data.toString('utf8')));
  return { child, log: () => log, [Symbol.asyncDispose]: () => stopChild(child, 'SIGKILL') };
}

/**
 * Returns the configurations of `count` single-member clusters that share one data directory but
 * use different ports.
 */
async function createCompetingConfigs(
  directory: string,
  count: number,
): Promise<readonly MemberConfig[]> {
  const names = Array.from({ length: count }, (_, i) => `rival${i}`);
  const configs = await createMemberConfigs(directory, names);
  return configs.map((config) => ({
    ...config,
    args: [...config.args, '-data-dir', join(directory, 'one'), ...singleMemberArgs(config)],
  }));
}

function singleMemberArgs({ name, peerUrl }: MemberConfig): string[] {
  return ['-initial-cluster', `${name}=${peerUrl}`];
}

async function waitForExit(server: Etcd2 | IsolatedProcess): Promise<void> {
  const { child } = server;
  const hasEnded = (): boolean =>
    child.stderr!.closed && (child.exitCode ?? child.signalCode) !== null;
  await poll(() => hasEnded() || undefined, {
    what: 'the process to exit',
    timeoutMs: 60_000,
    clock: systemClock,
  });
}

describe('a second member on the same data directory', () => {
  it.skipIf(!canUnshare)(
    'is rejected even if it cannot see the first member’s process',
    async () => {
      await using directory = await temporaryDirectory();
      const [firstConfig, secondConfig] = await createCompetingConfigs(directory.path, 2);
      await using first = spawnIsolated(firstConfig!.args);
      await waitForStartup(firstConfig!.url);
      await using second = spawnIsolated(secondConfig!.args);

      await waitForExit(second);
      const putResponse = await sendForm(firstConfig!.url, 'PUT', '/v2/keys/a', 'value=1');

      expect(second.child.exitCode).toBe(1);
      expect(second.log()).toContain(
        `${join(directory.path, 'one')} is in use by process 1 in another container or on ` +
          'another machine',
      );
      expect([putResponse.status, first.child.exitCode]).toEqual([201, null]);
    },
  );

  it.skipIf(!canUnshare)('takes over the directory after the first member is killed', async () => {
    await using directory = await temporaryDirectory();
    const [firstConfig, secondConfig] = await createCompetingConfigs(directory.path, 2);
    const first = spawnIsolated(firstConfig!.args);
    await waitForStartup(firstConfig!.url);
    await sendForm(firstConfig!.url, 'PUT', '/v2/keys/kept', 'value=1');
    await first[Symbol.asyncDispose]();

    await using second = spawnIsolated(secondConfig!.args);
    await waitForStartup(secondConfig!.url);

    expect(parseV2Response(await get(secondConfig!.url, '/v2/keys/kept')).node?.value).toBe('1');
    expect(second.child.exitCode).toBeNull();
  });

  it('is rejected while the first member is paused by SIGSTOP', async () => {
    await using directory = await temporaryDirectory();
    const [firstConfig, secondConfig] = await createCompetingConfigs(directory.path, 2);
    await using first = spawnEtcd2(firstConfig!.args);
    await waitForStartup(firstConfig!.url);
    first.child.kill('SIGSTOP');
    await using second = spawnEtcd2(secondConfig!.args);

    expect(await second.waitForExit()).toBe(1);
    expect(second.stderr()).toContain(`${lockedMessage} ${first.child.pid ?? 0}.`);
  });

  it('starts on a copy of the directory despite the copied lock files', async () => {
    await using directory = await temporaryDirectory();
    const [firstConfig, secondConfig] = await createCompetingConfigs(directory.path, 2);
    const first = spawnEtcd2(firstConfig!.args);
    await waitForStartup(firstConfig!.url);
    await sendForm(firstConfig!.url, 'PUT', '/v2/keys/kept', 'value=1');
    await first[Symbol.asyncDispose]();
    const [from, to] = [join(directory.path, 'one'), join(directory.path, 'copy')];
    const copyResult = spawnSync('cp', ['-a', from, to], { encoding: 'utf8' });

    await using restarted = spawnEtcd2(firstConfig!.args);
    await waitForStartup(firstConfig!.url);
    await using copy = spawnEtcd2([...secondConfig!.args, '-data-dir', to]);
    await waitForStartup(secondConfig!.url);

    expect([copyResult.status, copyResult.stderr]).toEqual([0, '']);
    expect(parseV2Response(await get(secondConfig!.url, '/v2/keys/kept')).node?.value).toBe('1');
    expect([restarted.child.exitCode, copy.child.exitCode]).toEqual([null, null]);
  });
});

it('lets exactly one of ten concurrent members take over a killed member’s directory', async () => {
  await using directory = await temporaryDirectory();
  const configs = await createCompetingConfigs(directory.path, 10);
  const killed = spawnEtcd2(configs[0]!.args);
  await waitForStartup(configs[0]!.url);
  await killed[Symbol.asyncDispose]();
  const servers = configs.map((config) => spawnEtcd2(config.args));
  await using _cleanup = disposeAll(servers);

  const running = await poll(
    () => {
      const stillRunning = servers.filter(({ child }) => child.exitCode === null);
      return stillRunning.length <= 1 ? stillRunning : undefined;
    },
    { what: 'all but one member to exit', timeoutMs: 60_000, clock: systemClock },
  );

  expect(running).toHaveLength(1);
  await running[0]!.waitForLog('ready to serve client requests');
  const rejected = servers.filter((server) => server !== running[0]);
  expect(rejected.filter((server) => !server.stderr().includes(lockedMessage))).toEqual([]);
});
