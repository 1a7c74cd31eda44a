// Tests which client URLs a member advertises. e2e/tests/install/macos/containers.nightly.test.ts tests the routes
// on a real kernel.
import { expect, it } from 'vitest';
import type { NodePlan } from '../../../../src/model/plan/cluster-plan.js';
import { withAdvertisedProxy } from '../../../../src/nodes/docker/container/member-routes.js';
import { testPlan } from '../../../support/plan.js';

function planMember(option: string): NodePlan {
  const text = `#cloud-config\ncoreos:\n  etcd2:\n    ${option}\n`;
  const [node] = testPlan({
    runtime: 'docker',
    cloudConfigs: { central: { file: 'x', text } },
  }).nodes;
  return node!;
}

it.each([
  ['advertise-client-urls: http://$private_ipv4:4001', 'http://127.0.0.1:20002'],
  [
    'listen-client-urls: http://0.0.0.0:2379,http://0.0.0.0:4001',
    'http://127.0.0.1:20001,http://127.0.0.1:20002',
  ],
  [
    'advertise-client-urls: https://$private_ipv4:2379,http://$private_ipv4:4001',
    'https://10.212.14.1:2379,http://127.0.0.1:20002',
  ],
])('with %s, advertises %s', (option, urls) => {
  const node = { ...planMember(option), proxyPorts: { 2379: 20_001, 4001: 20_002 } };

  expect(withAdvertisedProxy(node).environment['ETCD_ADVERTISE_CLIENT_URLS']).toBe(urls);
});

it('leaves a member without proxy ports unchanged', () => {
  const node = planMember('advertise-client-urls: http://$private_ipv4:2379');

  expect(withAdvertisedProxy(node)).toEqual(node);
});
