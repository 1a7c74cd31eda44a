// Tests which setups count as having Docker's socket without its network, using a fake daemon.
import type { Engine } from '@corral/images/engine';
import { describe, expect, it } from 'vitest';
import { explainUnreachableNodes } from '../../../../src/nodes/docker/engine/reachability.js';

type Setup = {
  readonly device?: string;
  readonly info?: object;
  readonly networks?: readonly object[];
  /** The mode of Corral's container, if the daemon knows that container. */
  readonly networkMode?: string;
  readonly isPodman?: boolean;
};

const id = 'ab'.repeat(32);
const defaultBridge = {
  Name: 'bridge',
  Driver: 'bridge',
  Options: { 'com.docker.network.bridge.name': 'docker0' },
};
const userBridge = { Name: 'app', Driver: 'bridge', Id: id };
const desktop = { OperatingSystem: 'Docker Desktop' };

function explain(setup: Setup): Promise<string | undefined> {
  const {
    device = 'eth0',
    info = {},
    networks = [userBridge, defaultBridge],
    networkMode,
    isPodman,
  } = setup;
  const docker = {
    info: () => Promise.resolve(info),
    listNetworks: () => Promise.resolve(networks),
    getContainer: (name: string) => ({
      inspect: () =>
        name === id && networkMode !== undefined
          ? Promise.resolve({ HostConfig: { NetworkMode: networkMode } })
          : Promise.reject(new Error('no such container')),
    }),
  };
  const files = {
    mountinfo: `61 50 254:0 /var/lib/docker/containers/${id}/hostname /etc/hostname rw - ext4 /dev/vda rw\n`,
    'net/dev': `    lo: 0 0\n  ${device}: 0 0\n`,
  };
  return explainUnreachableNodes({ docker, isPodman } as unknown as Engine, (name) => files[name]);
}

describe('container nodes', () => {
  it.each<[string, Setup]>([
    ['the dev container, which has its own daemon', { device: 'docker0' }],
    ['a job with --network host', { device: 'docker0', networkMode: 'host' }],
    [
      "a job in another container's host network",
      { device: 'docker0', networkMode: 'container:x' },
    ],
    ['a host whose docker0 was deleted', { device: 'br-abababababab' }],
    ['the host of Docker Desktop', { info: desktop }],
    ['the host of rootless Docker', { info: { SecurityOptions: ['name=rootless'] } }],
    ['the host of Podman', { isPodman: true }],
    ['the host of a daemon without bridges', { networks: [{ Name: 'host', Driver: 'host' }] }],
  ])('are reachable from %s', async (_title, setup) => {
    expect(await explain(setup)).toBeUndefined();
  });

  it("are unreachable from one of the daemon's containers, even with Docker Desktop", async () => {
    expect(await explain({ info: desktop, networkMode: 'ci' })).toContain('a network of its own');
  });

  it('are unreachable from another network namespace', async ({ skip }) => {
    skip(process.platform !== 'linux', 'elsewhere, every daemon runs in a virtual machine');

    expect(await explain({})).toContain('docker0 is not in this network namespace');
  });
});
