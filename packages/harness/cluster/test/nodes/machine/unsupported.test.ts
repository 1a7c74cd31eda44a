import { ManualClock } from '@corral/kit/testing';
import type Docker from 'dockerode';
import { expect, it } from 'vitest';
import { ContainerMachine } from '../../../src/nodes/docker/machine.js';
import type { ContainerMachineOptions } from '../../../src/nodes/docker/machine.js';

const currentLabels = { 'io.corral.machine-faults': 'yes' };
const activeStore = 'etcd2.service\tactive\trunning\tsuccess\tyes\t7\tnotify\t\n';

function findReason(
  labels: Readonly<Record<string, string>>,
  report: string,
  plan: ContainerMachineOptions['plan'] = {},
): Promise<string | undefined> {
  const info = { Config: { Labels: labels }, State: { Running: true } };
  return new ContainerMachine({
    plan,
    node: { name: 'n1' },
    clock: new ManualClock(),
    disks: {
      paths: [],
      apply: () => expect.unreachable(),
      refill: () => expect.unreachable(),
      canLimit: () => expect.unreachable(),
      findCorruptionObstacle: () => expect.unreachable(),
      needsReboot: () => expect.unreachable(),
      listWritten: () => expect.unreachable(),
    },
    getNode: () => expect.unreachable(),
    corrupt: () => expect.unreachable(),
    cutPower: () => expect.unreachable(),
    getContainer: () => expect.unreachable(),
    prepareStart: () => expect.unreachable(),
    inspect: () => Promise.resolve(info as Docker.ContainerInspectInfo),
    run: () => Promise.resolve({ code: 0, stdout: report, stderr: '' }),
  }).findUnsupportedReason();
}

it('rejects a cluster with a real etcd', async () => {
  const etcd = { file: '/usr/bin/etcd', version: '3.5.30' };

  expect(await findReason(currentLabels, '', { etcd })).toContain('--store etcd');
});

it('rejects a container from the image of an older release', async () => {
  expect(await findReason({}, activeStore)).toContain('the image of an older release');
});

it.each(['store-arg /opt/bin/etcd\n', ''])(
  'rejects a unit that runs another program: %j',
  async (storeLines) => {
    expect(await findReason(currentLabels, activeStore + storeLines)).toContain(
      "does not run Corral's /usr/bin/etcd2",
    );
  },
);
