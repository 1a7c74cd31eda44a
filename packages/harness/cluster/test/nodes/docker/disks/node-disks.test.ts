// Tests how a container node runs its disk tool for a power loss or a full disk, with a fake engine.
import { Readable } from 'node:stream';
import type { Writable } from 'node:stream';
import type { Engine } from '@corral/images/engine';
import { notObserved, observed } from '@corral/kit/internal';
import { ManualClock } from '@corral/kit/testing';
import type Docker from 'dockerode';
import { describe, expect, it } from 'vitest';
import { NodeDisks } from '../../../../src/nodes/docker/disks/node-disks.js';
import type { ClusterKey } from '../../../../src/nodes/docker/engine/labels.js';
import { ContainerMachine } from '../../../../src/nodes/docker/machine.js';

type Setup = {
  readonly output?: string;
  readonly exitCode?: number;
  readonly isRunning?: boolean;
  readonly paths?: readonly string[];
};

/** `steps` has the signals that the container got, and the commands of the tool. */
function createFixture({
  output = '',
  exitCode = 0,
  isRunning = true,
  paths = ['/data', '/my disk'],
}: Setup) {
  const steps: string[] = [];
  const container = {
    kill: ({ signal }: { signal: string }) => Promise.resolve(steps.push(signal)),
    wait: () => Promise.resolve(),
    exec({ Cmd: args }: { Cmd: readonly string[] }) {
      steps.push(args.at(-1) ?? '');
      return Promise.resolve({
        start: () => Promise.resolve(Readable.from([output])),
        inspect: () => Promise.resolve({ ExitCode: exitCode }),
      });
    },
  };
  const modem = { demuxStream: (stream: Readable, stdout: Writable) => stream.pipe(stdout) };
  const info = { State: { Running: isRunning, StartedAt: 'first boot' } };
  const options = {
    engine: { docker: { getContainer: () => container, modem } } as unknown as Engine,
    key: { name: 'x' } as ClusterKey,
    clock: new ManualClock(),
    getContainer: () => container as unknown as Docker.Container,
    inspect: () => Promise.resolve(info as Docker.ContainerInspectInfo),
  };
  const disks = new NodeDisks({ ...options, paths });
  const kill = (): Promise<void> => container.kill({ signal: 'SIGKILL' }).then(() => undefined);
  const machine = new ContainerMachine({
    ...options,
    disks,
    plan: {},
    node: { name: 'w1' },
    cutPower: () => disks.cutPower(kill, 'corral node start w1'),
    getNode: () => expect.unreachable(),
    prepareStart: () => expect.unreachable(),
    run: () => expect.unreachable(),
  });
  return { machine, steps };
}

describe('a power loss', () => {
  it('drops the data before the kill, and returns the amount or the reason for each disk', async () => {
    const output = '104116\t/data\ncachestat(2) needs Linux 6.5\t/my disk\n';
    const { machine, steps } = createFixture({ output });

    expect([...(await machine.cutPower())]).toEqual([
      ['/data', observed(104_116)],
      ['/my disk', notObserved('cachestat(2) needs Linux 6.5')],
    ]);
    expect(steps).toEqual(['SIGSTOP', 'power-off', 'SIGKILL']);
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

  it('only kills a node without disks', async () => {
    const { machine, steps } = createFixture({ paths: [] });

    expect(await machine.cutPower()).toEqual(new Map());
    expect(steps).toEqual(['SIGKILL']);
  });

  it('kills the node and fails if the tool fails', async () => {
    const { machine, steps } = createFixture({ output: 'not the disk', exitCode: 1 });

    await expect(machine.cutPower()).rejects.toThrow('kept their unsynced data: not the disk');
    expect(steps.at(-1)).toBe('SIGKILL');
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
