// Tests the DNS records of a container node for each kind of container engine.
import { expect, it } from 'vitest';
import type { ClusterPlan } from '../../../../src/model/plan/cluster-plan.js';
import { dnsFiles } from '../../../../src/nodes/docker/container/dns-records.js';
import { testPlan } from '../../../support/plan.js';

const plan = testPlan({ runtime: 'docker' });
const interfaces = {
  lo: [{ address: '127.0.0.1', family: 'IPv4', internal: true }],
  docker0: [{ address: '172.17.0.1', family: 'IPv4', internal: false }],
  wlan0: [
    { address: 'fe80::1', family: 'IPv6', internal: false },
    { address: '192.0.2.7', family: 'IPv4', internal: false },
  ],
} as const;

function render(changes: Partial<ClusterPlan>): string {
  return dnsFiles({ ...plan, ...changes }, interfaces)
    .map(({ text }) => text)
    .join('');
}

it('lists a changed hostname before the name of its node', () => {
  const node = { ...plan.nodes[0]!, hostname: 'db' };

  expect(render({ nodes: [node] })).toContain(`${node.address} db n1\n`);
});

it('resolves the host to the gateway', () => {
  expect(render({})).toMatch(/^10\.\S+\.254 host\.docker\.internal$/m);
});

it("resolves the host to one of the host's own addresses if the engine is rootless", () => {
  expect(render({ isEngineRootless: true })).toContain('192.0.2.7 host.docker.internal\n');
});

it("leaves the host's name to an engine in a virtual machine", () => {
  expect(render({ isEngineInVm: true })).not.toContain('host.docker.internal');
});
