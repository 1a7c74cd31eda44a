import { describe, expect, it } from 'vitest';
import type { Backend, ExternalInterface } from '../../src/backend/backend.js';
import { createHostGwBackend } from '../../src/backend/host-gw.js';
import { planChanges } from '../../src/backend/plan.js';
import { parseKernelState } from '../../src/backend/kernel-state.js';
import type { KernelState } from '../../src/backend/kernel-state.js';
import { createVxlanBackend } from '../../src/backend/vxlan.js';
import { emptyState } from '../../src/backend/desired-state.js';
import { formatLeaseValue, parseLease } from '../../src/lease.js';
import type { Lease } from '../../src/lease.js';
import { parseSubnet } from '../../src/subnet.js';

const external: ExternalInterface = {
  publicIp: '10.0.0.1',
  address: '10.0.0.1',
  iface: 'eth0',
  mtu: 1_500,
};
const localSubnet = parseSubnet('10.1.1.0/24') ?? { first: 0, length: 0 };

const makeLeases = (name: string, value: string): readonly Lease[] => {
  const lease = parseLease({
    key: `/subnets/${name}`,
    value,
    dir: false,
    nodes: [],
    ttl: 60,
    expiration: undefined,
    createdIndex: 1,
    modifiedIndex: 2,
  });
  return lease === undefined ? [] : [lease];
};

const emptyKernel: KernelState = { devices: [], entries: [] };

const kernelStateFor = (backend: Backend, otherLeases: readonly Lease[]): KernelState => {
  const { device, entries } = backend.desiredState(localSubnet, otherLeases);
  const flags = { isManaged: true, isUp: true, isLearning: false };
  return { devices: device ? [{ ...device, ...flags }] : [], entries };
};

describe('host-gw', () => {
  const backend = createHostGwBackend(external);
  const node2Leases = makeLeases('10.1.2.0-24', '{"PublicIP":"10.0.0.2","BackendType":"host-gw"}');

  it('publishes the same lease value as flannel', () => {
    expect(formatLeaseValue({ publicIp: '10.209.0.1', backend: backend.info })).toBe(
      '{"PublicIP":"10.209.0.1","BackendType":"host-gw"}',
    );
    expect(backend.mtu).toBe(1_500);
  });

  it("adds a route to each other node's subnet, unless it already exists", () => {
    const desired = backend.desiredState(localSubnet, node2Leases);
    expect(planChanges(desired, emptyKernel)).toEqual({
      ip: ['route replace 10.1.2.0/24 via 10.0.0.2 dev eth0 proto 168'],
      bridge: [],
    });
    expect(planChanges(desired, kernelStateFor(backend, node2Leases))).toEqual({
      ip: [],
      bridge: [],
    });
  });

  it('updates the routes when a lease changes hands or is removed', () => {
    const oldLeases = makeLeases('10.1.2.0-24', '{"PublicIP":"10.0.0.9","BackendType":"host-gw"}');
    const node3Leases = makeLeases(
      '10.1.3.0-24',
      '{"PublicIP":"10.0.0.3","BackendType":"host-gw"}',
    );
    const current = kernelStateFor(backend, [...oldLeases, ...node3Leases]);
    expect(planChanges(backend.desiredState(localSubnet, node2Leases), current).ip).toEqual([
      'route del 10.1.3.0/24 via 10.0.0.3 dev eth0 proto 168',
      'route replace 10.1.2.0/24 via 10.0.0.2 dev eth0 proto 168',
    ]);
  });

  it('rejects a node behind a NAT', () => {
    expect(() => createHostGwBackend({ ...external, publicIp: '192.0.2.1' })).toThrow(
      expect.objectContaining({
        code: 'E_BACKEND',
        message:
          "your PublicIP differs from interface IP, meaning that probably you're on a NAT, which is not supported by host-gw backend " +
          '(192.0.2.1, and 10.0.0.1 on eth0). Remove --public-ip, or use "Backend":{"Type":"vxlan"}',
      }),
    );
  });
});

describe('vxlan', () => {
  const backend = createVxlanBackend({ backendOptions: new Map() }, external);
  const leaseValue = (mac: string): string =>
    `{"PublicIP":"10.0.0.2","BackendType":"vxlan","BackendData":{"VtepMAC":"${mac}"}}`;
  const node2Leases = makeLeases('10.1.2.0-24', leaseValue('aa:67:33:04:55:C2'));

  it('publishes the same lease value as flannel', () => {
    expect(formatLeaseValue({ publicIp: '10.0.0.1', backend: backend.info, nodeId: 'a' })).toBe(
      '{"PublicIP":"10.0.0.1","BackendType":"vxlan","BackendData":{"VtepMAC":"0e:f1:0a:00:00:01"},"NodeID":"a"}',
    );
    expect(backend.mtu).toBe(1_450);
  });

  it('creates the device, and a route, neighbor and FDB entry for each node', () => {
    const desired = backend.desiredState(localSubnet, node2Leases);
    expect(planChanges(desired, emptyKernel)).toEqual({
      ip: [
        'link add flannel.1 address 0e:f1:0a:00:00:01 mtu 1450 type vxlan id 1 dev eth0 local 10.0.0.1 dstport 8472 nolearning',
        'link set dev flannel.1 alias corral-flanneld up',
        'address replace 10.1.1.0/32 dev flannel.1',
        'neigh replace 10.1.2.0 lladdr aa:67:33:04:55:c2 dev flannel.1 nud permanent',
        'route replace 10.1.2.0/24 via 10.1.2.0 dev flannel.1 onlink proto 168',
      ],
      bridge: ['fdb replace aa:67:33:04:55:c2 dst 10.0.0.2 dev flannel.1 self permanent'],
    });
    expect(planChanges(desired, kernelStateFor(backend, node2Leases))).toEqual({
      ip: [],
      bridge: [],
    });
  });

  it('bypasses the tunnel for nodes on the local network with DirectRouting', () => {
    const direct = createVxlanBackend(
      { backendOptions: new Map([['directrouting', true]]) },
      { ...external, network: parseSubnet('10.0.0.0/24') },
    );
    const remoteLeases = makeLeases(
      '10.1.3.0-24',
      leaseValue('aa:67:33:04:55:c3').replace('10.0.0.2', '10.0.9.3'),
    );
    const { ip, bridge } = planChanges(
      direct.desiredState(localSubnet, [...node2Leases, ...remoteLeases]),
      emptyKernel,
    );
    expect(ip.filter((line) => /^(route|neigh)/.test(line))).toEqual([
      'route replace 10.1.2.0/24 via 10.0.0.2 dev eth0 proto 168',
      'neigh replace 10.1.3.0 lladdr aa:67:33:04:55:c3 dev flannel.1 nud permanent',
      'route replace 10.1.3.0/24 via 10.1.3.0 dev flannel.1 onlink proto 168',
    ]);
    expect(bridge).toHaveLength(1);
  });

  it('ignores a lease whose invalid MAC would inject a command', () => {
    const maliciousLeases = makeLeases('10.1.2.0-24', leaseValue('aa\\nlink del eth0'));
    expect(backend.desiredState(localSubnet, maliciousLeases)).toEqual(
      backend.desiredState(localSubnet, []),
    );
  });

  it('recreates the device and its entries when the UDP port changes', () => {
    const otherPortBackend = createVxlanBackend(
      { backendOptions: new Map([['port', 4_789]]) },
      external,
    );
    const { ip, bridge } = planChanges(
      otherPortBackend.desiredState(localSubnet, node2Leases),
      kernelStateFor(backend, node2Leases),
    );
    expect([ip[0], ip.length, bridge.length]).toEqual(['link del dev flannel.1', 6, 1]);
  });

  it('adopts the device of another flanneld and keeps its MAC', () => {
    const mac = 'aa:67:33:04:55:c2';
    const { devices } = kernelStateFor(backend, []);
    const current = devices.map((device) => ({ ...device, isManaged: false, mac }));
    const successor = createVxlanBackend({ backendOptions: new Map() }, external, current);
    const moved = createVxlanBackend(
      { backendOptions: new Map() },
      { ...external, address: '10.0.0.9' },
      current,
    );

    expect(successor.info).toEqual({ type: 'vxlan', data: { VtepMAC: mac } });
    expect(
      planChanges(successor.desiredState(localSubnet, []), { devices: current, entries: [] }).ip[0],
    ).toBe(`link set dev flannel.1 address ${mac} mtu 1450 alias corral-flanneld up`);
    expect(
      planChanges(moved.desiredState(localSubnet, []), { devices: current, entries: [] }).ip[1],
    ).toContain(`link add flannel.1 address ${mac} `);
  });

  it("regenerates the device's MAC when the node's public IP has changed", () => {
    const { devices } = kernelStateFor(backend, []);
    const moved = createVxlanBackend(
      { backendOptions: new Map() },
      { ...external, publicIp: '10.0.0.9' },
      devices,
    );

    expect(moved.device?.mac).toBe('0e:f1:0a:00:00:09');
  });

  it('leaves no stale route after a switch from host-gw', () => {
    const text = '{"PublicIP":"10.0.0.2","BackendType":"host-gw"}';
    const oldLeases = [...makeLeases('10.1.2.0-24', text), ...makeLeases('10.1.3.0-24', text)];
    const { ip } = planChanges(
      backend.desiredState(localSubnet, node2Leases),
      kernelStateFor(createHostGwBackend(external), oldLeases),
    );
    expect(ip.filter((line) => line.startsWith('route'))).toEqual([
      'route del 10.1.3.0/24 via 10.0.0.2 dev eth0 proto 168',
      'route replace 10.1.2.0/24 via 10.1.2.0 dev flannel.1 onlink proto 168',
    ]);
  });

  it('removes only its own device on cleanup', () => {
    const current = kernelStateFor(backend, node2Leases);
    const foreign = current.devices.map((device) => ({
      ...device,
      name: 'flannel.9',
      isManaged: false,
    }));
    const devices = [...current.devices, ...foreign];
    expect(planChanges(emptyState, { ...current, devices })).toEqual({
      ip: ['link del dev flannel.1'],
      bridge: [],
    });
  });

  it.each([
    [{ vni: '1' }, 'Backend.VNI is "1", but must be a number from 0 to 16777215'],
    [{ directrouting: 'yes' }, 'Backend.DirectRouting is "yes", but must be true or false'],
    [{ port: 65_536 }, 'Backend.Port is 65536, but must be a number from 0 to 65535'],
  ])('rejects %j', (options, message) => {
    expect(() =>
      createVxlanBackend({ backendOptions: new Map(Object.entries(options)) }, external),
    ).toThrow(expect.objectContaining({ code: 'E_NETWORK_CONFIG', message }));
  });
});

it("parses an empty state from a kernel without flanneld's entries", () => {
  expect(parseKernelState('[]\n[]\n[]\n', '')).toEqual(emptyKernel);
});

it('keeps the entries of a device whose name starts with the name of a removed device', () => {
  const settings = {
    mac: '02:00:00:00:00:01',
    mtu: 1_450,
    port: 8472,
    local: '10.0.0.1',
    parent: 'eth0',
  };
  const flags = { isManaged: true, isUp: true, isLearning: false };
  const device = { ...settings, name: 'flannel.10', vni: 10 };
  const current: KernelState = {
    devices: [
      { ...settings, ...flags, name: 'flannel.1', vni: 1 },
      { ...device, ...flags },
    ],
    entries: ['address 10.1.1.0/32 dev flannel.1', 'address 10.1.9.0/32 dev flannel.10'],
  };

  expect(planChanges({ ...emptyState, device }, current).ip).toEqual([
    'link del dev flannel.1',
    'address del 10.1.9.0/32 dev flannel.10',
  ]);
});
