// Tests how a container node runs its disk tool for power losses and disk faults, with a fake engine.
import { Readable } from 'node:stream';
import type { Writable } from 'node:stream';
import type { Engine } from '@corral/images/engine';
import { notObserved, observed } from '@corral/kit';
import { ManualClock } from '@corral/kit/testing';
import type Docker from 'dockerode';
import { describe, expect, it } from 'vitest';
import { createTar } from '../../../../src/nodes/docker/archive/tar.js';
import { NodeDisks } from '../../../../src/nodes/docker/disks/node-disks.js';
import type { ClusterKey } from '../../../../src/nodes/docker/engine/labels.js';
import { ContainerMachine } from '../../../../src/nodes/docker/machine.js';

type Setup = {
  readonly output?: string;
  readonly exitCode?: number;
  readonly isRunning?: boolean;
  readonly paths?: readonly string[];
  /** Whether the node exits while a failed command waits for that. */
  readonly exits?: boolean;
  /** What the node's last boot wrote about its disks. */
  readonly status?: string;
};

/** `steps` has the signals that the container got, and the commands of the tool. */
function createFixture({
  output = '',
  exitCode = 0,
  isRunning = true,
  exits = false,
  status = '',
  paths = ['/data', '/my disk'],
}: Setup) {
  const steps: string[] = [];
  const container = {
    kill: ({ signal }: { signal: string }) => Promise.resolve(steps.push(signal)),
    wait: () => Promise.resolve((info.State.Running = !exits)),
    getArchive: async () => Readable.from([await createTar([{ path: '/status', text: status }])]),
    exec({ Cmd: args }: { Cmd: readonly string[] }) {
      if (args.join().includes('eth0 down')) steps.push('link down');
      const toolIndex = args.indexOf('/usr/lib/corral/disks');
      if (toolIndex >= 0) steps.push(args.slice(toolIndex + 1).join(' '));
      return Promise.resolve({
        start: () => Promise.resolve(Readable.from([output])),
        inspect: () => Promise.resolve({ ExitCode: exitCode }),
      });
    },
  };
  const modem = { demuxStream: (stream: Readable, stdout: Writable) => stream.pipe(stdout) };
  const info = { State: { Running: isRunning, StartedAt: 'first boot', Restarting: false } };
  const node = { hasContainer: true };
  const options = {
    engine: { docker: { getContainer: () => container, modem } } as unknown as Engine,
    key: { name: 'x' } as ClusterKey,
    clock: new ManualClock(),
    getContainer: () => container as unknown as Docker.Container,
    inspect: () =>
      Promise.resolve(node.hasContainer ? (info as Docker.ContainerInspectInfo) : undefined),
  };
  const disks = new NodeDisks({ ...options, paths });
  const kill = (): Promise<void> => container.kill({ signal: 'SIGKILL' }).then(() => undefined);
  const machine = new ContainerMachine({
    ...options,
    disks,
    plan: {},
    node: { name: 'w1' },
    cutPower: () => disks.cutPower(kill, 'corral node start w1'),
    corrupt: (request) => disks.corrupt(request, kill),
    getNode: () => expect.unreachable(),
    prepareStart: () => expect.unreachable(),
    run: () => expect.unreachable(),
  });
  return { machine, disks, steps, kill, node, state: info.State };
}

describe('a corruption', () => {
  const request = { files: undefined, mode: 'flip', seed: 7 } as const;

  it('damages the file while systemd is stopped, and before the kill', async () => {
    const path = '/my disk/é\n';
    const { machine, steps } = createFixture({
      output: `0 ${Buffer.from(path).toString('hex')}\n`,
    });

    expect(await machine.corrupt(request)).toEqual({ path, offset: 0 });
    expect(steps).toEqual(['SIGSTOP', 'corrupt /** flip 7', 'SIGKILL']);
  });

  it('names the damage if the kill then fails', async () => {
    const { disks } = createFixture({ output: `5 ${Buffer.from('/data/log').toString('hex')}\n` });

    await expect(
      disks.corrupt(request, () => Promise.reject(new Error('Docker is down'))),
    ).rejects.toThrow('"/data/log" is already damaged at offset 5, but Docker is down');
  });

  it('kills the node even if the tool fails', async () => {
    const { machine, steps } = createFixture({ output: 'cannot open', exitCode: 1, exits: true });

    await expect(machine.corrupt(request)).rejects.toThrow('cannot open');
    expect(steps.at(-1)).toBe('SIGKILL');
  });

  it.for<readonly [Setup, string | undefined]>([
    [{ output: 'match\n' }, undefined],
    [{ output: 'no-match\n' }, 'no-match'],
    [{ isRunning: false }, 'not-mounted'],
    [{ output: 'usage: disks mount|apply|lift|power-off\n', exitCode: 1 }, 'old-image'],
  ])('with %j has the obstacle %s', async ([setup, obstacle]) => {
    expect(await createFixture(setup).machine.findCorruptionObstacle('/a')).toBe(obstacle);
  });
});

describe('a power loss', () => {
  it('drops the data before the kill, and returns the amount or the reason for each disk', async () => {
    const output = '104116\t/data\ncachestat(2) needs Linux 6.5\t/my disk\n';
    const { machine, steps } = createFixture({ output });

    expect([...(await machine.cutPower())]).toEqual([
      ['/data', observed(104_116)],
      ['/my disk', notObserved('cachestat(2) needs Linux 6.5')],
    ]);
    expect(steps).toEqual(['SIGSTOP', 'link down', 'power-off', 'SIGKILL']);
  });

  it('does not take the silence of an older image for zero', async () => {
    const amounts = await createFixture({ output: '' }).machine.cutPower();

    expect(amounts.get('/data')).toEqual({
      kind: 'missing',
      reason: expect.stringContaining('corral upgrade') as unknown,
    });
  });

  it('finds nothing unsynced on a node that is down', async () => {
    const { machine, steps } = createFixture({ isRunning: false });

    expect([...(await machine.cutPower()).values()]).toEqual([observed(0), observed(0)]);
    expect(steps).toEqual(['SIGKILL']);
  });

  it('only kills a node that Docker is restarting', async () => {
    const { machine, steps, state } = createFixture({});
    state.Restarting = true;

    await machine.cutPower();

    expect(steps).toEqual(['SIGKILL']);
  });

  it('takes a node without disks off the network before the kill', async () => {
    const { machine, steps } = createFixture({ paths: [] });

    expect(await machine.cutPower()).toEqual(new Map());
    expect(steps).toEqual(['link down', 'SIGKILL']);
  });

  it.each([false, true])('fails if the tool fails (the node exits: %s)', async (exits) => {
    const { machine, steps } = createFixture({ output: 'not the disk', exitCode: 1, exits });

    await expect(machine.cutPower()).rejects.toThrow('kept their unsynced data: not the disk');
    expect(steps).toEqual(['SIGSTOP', 'link down', 'power-off', 'SIGKILL']);
  });
});

describe('filling the disks again', () => {
  it.each([
    [['/data'], ['lift', 'apply']],
    [[], []],
  ])('with the disks %j runs %j', async (paths, commands) => {
    const { machine, steps } = createFixture({ paths });

    await machine.refillDisks();

    expect(steps).toEqual(commands);
  });

  it('fails if the disk still accepts writes', async () => {
    const { machine } = createFixture({ output: '/data still accepts writes', exitCode: 1 });

    await expect(machine.refillDisks()).rejects.toThrow('still accepts writes');
  });
});

describe('a kill', () => {
  it.each([
    [['/data'], ['earlier change', 'SIGKILL']],
    [[], ['SIGKILL', 'earlier change']],
  ])('during another change, with the disks %j, gives the order %j', async (paths, order) => {
    const { disks, steps, kill } = createFixture({ paths });
    const change = async (): Promise<void> => {
      await new Promise(setImmediate);
      steps.push('earlier change');
    };

    await Promise.all([disks.withoutLimit(change), disks.withoutLimit(kill)]);

    expect(steps).toEqual(order);
  });

  it('runs no tool on a slow node that has no container', async () => {
    const { disks, steps, kill, node } = createFixture({});
    node.hasContainer = false;
    await disks.apply(true);

    await disks.withoutLimit(kill);

    expect(steps).toEqual(['SIGKILL']);
  });

  it.each([
    [[], ['SIGKILL']],
    [[true], ['lift', 'SIGKILL', 'apply']],
    [[true, false], ['SIGKILL']],
  ])('after rules that are slow (%j) runs %j', async (rules, expected) => {
    const { disks, steps, kill } = createFixture({});
    for (const isSlow of rules) await disks.apply(isSlow);

    await disks.withoutLimit(kill);

    expect(steps).toEqual([...rules.map(() => 'apply'), ...expected]);
  });
});

describe('a rule', () => {
  it('needs a reboot if a disk still fails, until the node has booted again', async () => {
    const { machine, disks, state } = createFixture({ output: 'failed\n' });
    expect(await machine.needsReboot()).toBe(false);

    await disks.apply(false);
    expect(await machine.needsReboot()).toBe(true);

    state.StartedAt = 'second boot';
    expect(await machine.needsReboot()).toBe(false);
  });

  it.each([true, false])('needs no reboot if no disk fails (running: %s)', async (isRunning) => {
    const { machine, disks } = createFixture({ isRunning });

    await disks.apply(false);

    expect(await machine.needsReboot()).toBe(false);
  });

  it('that fails because the node exits lifts its limit, and is left to the next boot', async () => {
    const { disks, steps } = createFixture({ exitCode: 137, exits: true });

    await disks.apply(true);

    expect(steps).toEqual(['apply', 'lift']);
  });

  it.each([
    ['can-limit\n', 1, false],
    ['cannot-limit\n', 0, false],
    ['cannot-limit\n', 1, true],
  ])(
    'with the status %j and a delay of %i ms is rejected: %s',
    async (status, syncDelayMs, isRejected) => {
      const reason = await createFixture({ status }).machine.checkRule({ syncDelayMs });

      expect(reason?.includes('I/O controller') ?? false).toBe(isRejected);
    },
  );

  it('runs nothing on a node without disks', async () => {
    const { disks, steps } = createFixture({ paths: [] });

    await disks.apply(true);

    expect(steps).toEqual([]);
  });
});

it.each([
  ['can-limit\n', undefined],
  ['can-limit\n/data: bad\nsuperblock\n', 'w1 cannot mount its disk: /data: bad superblock'],
])('finds the mount error in the status %j', async (status, message) => {
  expect((await createFixture({ status }).disks.findMountError('w1'))?.message).toBe(message);
});
