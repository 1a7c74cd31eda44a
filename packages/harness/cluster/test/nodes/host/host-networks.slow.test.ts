// Reads the kernel's real routing tables, in a network namespace that imitates a host with a VPN.
import { execFileSync, spawnSync } from 'node:child_process';
import { formatSubnet } from '@corral/flannel/subnet';
import { expect, it } from 'vitest';
import type { HostNetwork } from '../../../src/nodes/host/host-networks.js';

const inNamespace = ['--user', '--map-root-user', '--net', 'sh', '-ec'];
const setUp = `ip link add corp0 type veth peer name corp1
ip address add 10.20.30.40/8 dev corp0
ip link set corp0 up
ip link set corp1 up
ip route add default dev corp0
ip route add 172.16.0.0/12 dev corp0 table 52`;
const moduleUrl = new URL('../../../dist/nodes/host/host-networks.js', import.meta.url).href;
const program = `import(process.argv[1]).then(async (module) => console.log(JSON.stringify(await module.listHostNetworks())))`;

it("lists the routes in a VPN's own routing table", ({ skip }) => {
  skip(
    spawnSync('unshare', [...inNamespace, setUp]).status !== 0,
    'needs user namespaces and iproute2',
  );

  const output = execFileSync(
    'unshare',
    [...inNamespace, `${setUp}\nexec "$@"`, 'sh', process.execPath, '-e', program, moduleUrl],
    { encoding: 'utf8' },
  );

  const ranges = (JSON.parse(output) as HostNetwork[]).map(({ range }) => formatSubnet(range));
  expect(new Set(ranges)).toEqual(new Set(['10.0.0.0/8', '172.16.0.0/12']));
});
