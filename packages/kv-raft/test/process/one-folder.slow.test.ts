// Runs two member processes on one data directory. Containers that share a volume cannot see each
// other's processes, and their PIDs may collide.
import { spawn, spawnSync } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { poll, systemClock } from '@corral/kit';
import { describe, expect, it } from 'vitest';
import { ending, etcd2Bin, planCluster, spawnEtcd2 } from '../support/etcd2.js';
import type { ClusterMember, Etcd2 } from '../support/etcd2.js';
import { form, get, parsed } from '../support/exchange.js';
import { settled, temporaryDirectory } from '../support/member.js';
import { cleanEnvironment, endChild } from '../support/programs.js';

/** Runs a command in new user and PID namespaces. Killing it also kills the command. */
const apart = ['unshare', '-Urpf', '--mount-proc', '--kill-child=KILL'];
const separates = spawnSync(apart[0]!, [...apart.slice(1), 'true'], { encoding: 'utf8' });
const canSeparate = separates.status === 0;
if (!canSeparate) {
  const why = separates.error?.message ?? separates.stderr.trim();
  console.log(`PID namespaces are unavailable (${why}): skipping the tests of isolated members`);
}

const lockedText = 'is in use by process';

type Apart = AsyncDisposable & { readonly child: ChildProcess; readonly log: () => string };

/** Spawns an etcd2 as PID 1 of its own namespace. */
function spawnApart(words: readonly string[]): Apart {
  const [program = '', ...flags] = [...apart, process.execPath, etcd2Bin, ...words];
  const child = spawn(program, flags, {
    env: cleanEnvironment(),
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  let log = '';
  child.stderr.on('data', (data: Buffer) => (log += data.toString('utf8')));
  return { child, log: () => log, [Symbol.asyncDispose]: () => endChild(child, 'SIGKILL') };
}

/** Plans single-member clusters that share one data directory but use different ports. */
async function rivals(directory: string, count: number): Promise<readonly ClusterMember[]> {
  const names = Array.from({ length: count }, (_, i) => `rival${i}`);
  const plans = await planCluster(directory, names);
  return plans.map((plan) => ({
    ...plan,
    words: [...plan.words, '-data-dir', join(directory, 'one'), ...single(plan)],
  }));
}

function single({ name, peerUrl }: ClusterMember): string[] {
  return ['-initial-cluster', `${name}=${peerUrl}`];
}

async function ended(one: Etcd2 | Apart): Promise<void> {
  const { child } = one;
  await poll(() => child.exitCode ?? child.signalCode ?? undefined, {
    what: 'the process to exit',
    timeoutMs: 60_000,
    clock: systemClock,
  });
}

describe('a second member on the same data directory', () => {
  it.skipIf(!canSeparate)(
    'is rejected even if it cannot see the first member’s process',
    async () => {
      await using directory = await temporaryDirectory();
      const [one, two] = await rivals(directory.path, 2);
      await using first = spawnApart(one!.words);
      await settled(one!.url);
      await using second = spawnApart(two!.words);

      await ended(second);
      const written = await form(one!.url, 'PUT', '/v2/keys/a', 'value=1');

      expect(second.child.exitCode).toBe(1);
      expect(second.log()).toContain(
        `${join(directory.path, 'one')} is in use by process 1 in another container or on ` +
          'another machine',
      );
      expect([written.status, first.child.exitCode]).toEqual([201, null]);
    },
  );

  it.skipIf(!canSeparate)('takes over the directory after the first member is killed', async () => {
    await using directory = await temporaryDirectory();
    const [one, two] = await rivals(directory.path, 2);
    const first = spawnApart(one!.words);
    await settled(one!.url);
    await form(one!.url, 'PUT', '/v2/keys/kept', 'value=1');
    await first[Symbol.asyncDispose]();

    await using second = spawnApart(two!.words);
    await settled(two!.url);

    expect(parsed(await get(two!.url, '/v2/keys/kept')).node?.value).toBe('1');
    expect(second.child.exitCode).toBeNull();
  });

  it('is rejected while the first member is paused by SIGSTOP', async () => {
    await using directory = await temporaryDirectory();
    const [one, two] = await rivals(directory.path, 2);
    await using first = spawnEtcd2(one!.words);
    await settled(one!.url);
    first.child.kill('SIGSTOP');
    await using second = spawnEtcd2(two!.words);

    expect(await second.ended()).toBe(1);
    expect(second.stderr()).toContain(`${lockedText} ${first.child.pid ?? 0}.`);
  });

  it('opens a copy of the directory, even with a lock from a previous boot', async () => {
    await using directory = await temporaryDirectory();
    const [one, two] = await rivals(directory.path, 2);
    const first = spawnEtcd2(one!.words);
    await settled(one!.url);
    await form(one!.url, 'PUT', '/v2/keys/kept', 'value=1');
    await first[Symbol.asyncDispose]();
    const [from, to] = [join(directory.path, 'one'), join(directory.path, 'copy')];
    const copied = spawnSync('cp', ['-a', from, to], { encoding: 'utf8' });
    const lock = join(to, '.corral-lock');
    const old = JSON.parse(readFileSync(lock, 'utf8')) as object;
    writeFileSync(lock, JSON.stringify({ ...old, bootId: 'the boot before' }));

    await using again = spawnEtcd2(one!.words);
    await settled(one!.url);
    await using copy = spawnEtcd2([...two!.words, '-data-dir', to]);
    await settled(two!.url);

    expect([copied.status, copied.stderr]).toEqual([0, '']);
    expect(parsed(await get(two!.url, '/v2/keys/kept')).node?.value).toBe('1');
    expect([again.child.exitCode, copy.child.exitCode]).toEqual([null, null]);
  });
});

it('lets exactly one of ten concurrent members take over a killed member’s directory', async () => {
  await using directory = await temporaryDirectory();
  const plans = await rivals(directory.path, 10);
  const killed = spawnEtcd2(plans[0]!.words);
  await settled(plans[0]!.url);
  await killed[Symbol.asyncDispose]();
  const started = plans.map((plan) => spawnEtcd2(plan.words));
  await using _ending = ending(started);

  const running = await poll(
    () => {
      const left = started.filter(({ child }) => child.exitCode === null);
      return left.length <= 1 ? left : undefined;
    },
    { what: 'all but one member to exit', timeoutMs: 60_000, clock: systemClock },
  );

  expect(running).toHaveLength(1);
  await running[0]!.logged('ready to serve client requests');
  const refused = started.filter((one) => one !== running[0]);
  expect(refused.filter((one) => !one.stderr().includes(lockedText))).toEqual([]);
});
