// Tests how a container cluster gets its subnet, from the option and the networks around it.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseAddress } from '@corral/flannel/subnet';
import { describe, expect, it } from 'vitest';
import { resolveSpec } from '../../../src/client/resolve-spec.js';
import { findClusterFile, readClusterFile } from '../../../src/model/cluster-file/read.js';
import type { ClusterSpec } from '../../../src/model/plan/cluster-plan.js';
import { parseSubnets } from '../../../src/model/plan/subnet-option.js';
import { listDifferences } from '../../../src/model/planner/differences.js';
import { planAddedNode } from '../../../src/model/planner/plan.js';
import { planToSpec } from '../../../src/model/planner/up-command.js';
import { chooseSubnet } from '../../../src/nodes/docker/choose-subnet.js';
import type { EngineNetwork } from '../../../src/nodes/docker/engine/network.js';
import type { HostNetwork } from '../../../src/nodes/host/host-networks.js';
import { testPlan } from '../../support/plan.js';
import { createTempDir } from '../../support/temp-dir.js';

const routes = (...cidrs: readonly string[]) =>
  parseSubnets(cidrs).map((range) => ({ range, device: 'tun0' }));
const hostInterface = (device: string, cidr: string) =>
  parseSubnets([cidr]).map((range) => ({
    range,
    device,
    address: parseAddress(cidr.replace(/\/.*/, '')),
  }));
const vpn = hostInterface('corp0', '10.20.30.40/8');
const subnet = '172.29.14.0/23';
const otherCluster = {
  name: 'other',
  ranges: parseSubnets([subnet]),
  bridge: 'br-1',
  clusterNumber: 7,
  isReplaced: false,
};
const otherBridge = hostInterface('br-1', '172.29.15.254/23');

function choose(
  spec: Partial<ClusterSpec>,
  hostNetworks: readonly HostNetwork[],
  ...engineNetworks: readonly EngineNetwork[]
) {
  return chooseSubnet(
    { cloudConfigs: {}, ...spec },
    { numbers: [7, 8], hostNetworks, engineNetworks, otherPlans: [] },
  );
}

describe('the default subnet', () => {
  it.each([
    ['10.212.14.0/23', 'no other network', []],
    ['10.212.16.0/23', 'a route to one host', routes('10.212.15.9/32')],
    [subnet, 'an interface on 10.0.0.0/8', vpn],
    ['192.168.206.0/23', 'routes to two private ranges', routes('10.0.0.0/8', '172.16.0.0/12')],
  ])('is %s with %s', (expected, _title, networks) => {
    expect(choose({}, networks)).toMatchObject({ subnet: expected, warnings: [] });
  });

  it.each([
    ['docker', '172.29.16.0/23'],
    ['process', subnet],
  ] as const)('beside a %s cluster without a network is %s', (runtime, expected) => {
    const otherPlans = [{ name: 'pruned', runtime, number: 135, subnet }];
    const inputs = { numbers: [7], hostNetworks: vpn, engineNetworks: [], otherPlans };

    expect(chooseSubnet({ cloudConfigs: {} }, inputs).subnet).toBe(expected);
  });

  it('is refused if routes cover every private range, and --subnet accepts the one that is suggested', () => {
    const networks = routes('10.212.0.0/15', '172.16.0.0/12', '192.168.0.0/16');

    expect(() => choose({}, networks)).toThrow(
      expect.objectContaining({
        message: expect.stringContaining('the route to 172.16.0.0/12 through tun0') as unknown,
        remedies: [expect.stringContaining(`--subnet ${subnet}`)],
      }),
    );
    expect(choose({ subnet }, networks).warnings[0]?.text).toContain(`${subnet} overlaps`);
  });

  it('does not share a number, and thus ports, with a cluster in another range', () => {
    expect(choose({}, otherBridge, otherCluster).number).toBe(8);
  });

  it("avoids flannel's network", () => {
    const worker = { file: 'w.yaml', text: `etcdctl mk config '{ "Network": "172.29.0.0/16" }'` };

    expect(choose({ cloudConfigs: { worker } }, vpn).subnet).toBe('192.168.206.0/23');
  });
});

describe('a requested subnet', () => {
  it.each([
    ['fd00::/23', 'CIDR notation'],
    ['172.29.0.0/24', 'between 8 and 23'],
    ['172.29.1.0/23', 'first address'],
    ['127.4.0.0/23', 'reserved range'],
    ['10.20.30.0/23', 'the interface corp0'],
    [subnet, 'the Docker network other'],
  ])('is rejected if it is %s', (text, reason) => {
    expect(() => choose({ subnet: text }, vpn, otherCluster)).toThrow(reason);
  });

  it('gets a warning if it is not private', () => {
    expect(choose({ subnet: '198.18.0.0/23' }, []).warnings[0]?.text).toContain(
      'not a private range',
    );
  });

  it('is free for the cluster that replaces its owner', () => {
    const replaced = { ...otherCluster, isReplaced: true };

    expect(choose({ subnet, isSubnetConfined: true }, otherBridge, replaced)).toEqual({
      number: 7,
      subnet,
      warnings: [],
    });
  });

  it('holds several clusters if it is wider than a /23', () => {
    const spec = { subnet: '172.29.12.0/22', isSubnetConfined: true };

    expect(choose(spec, otherBridge, otherCluster).subnet).toBe('172.29.12.0/23');
  });

  it('applies to added nodes', () => {
    expect(planAddedNode(testPlan({ runtime: 'docker' }, { subnet }), 'worker').address).toBe(
      '172.29.14.101',
    );
  });

  it.each([
    ['10.212.0.0/16', []],
    [subnet, [`subnet: 10.212.14.0/23 -> ${subnet}`]],
  ])('of %s is compared with the addresses of an older cluster', (text, differences) => {
    const plan = testPlan({ runtime: 'docker' });

    expect(listDifferences({ ...planToSpec(plan), subnet: text }, plan)).toEqual(differences);
  });

  it.each([
    ['198.18.0.0/23', 'outside the private ranges'],
    ['10.9.0.0/23', 'the interface corp0'],
    [subnet, 'the route to 172.16.0.0/12'],
  ])('may be %s in a named file, but not in a found one', async (text, reason) => {
    const dir = createTempDir();
    writeFileSync(join(dir, 'corral.yaml'), `subnet: ${text}`);
    const chooseFor = async (reading: ReturnType<typeof findClusterFile>) => {
      const { spec } = await resolveSpec({ caller: 'up', request: {}, file: await reading });
      return choose(spec, [...vpn, ...routes('172.16.0.0/12')]).subnet;
    };

    expect(await chooseFor(readClusterFile('corral.yaml', dir))).toBe(text);
    await expect(chooseFor(findClusterFile(dir, () => undefined))).rejects.toThrow(reason);
  });
});
