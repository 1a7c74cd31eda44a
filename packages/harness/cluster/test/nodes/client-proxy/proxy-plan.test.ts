import { expect, it } from 'vitest';
import { clientProxyUrls, planClientProxy } from '../../../src/nodes/client-proxy/proxy-plan.js';
import { testPlan } from '../../support/plan.js';

const { nodes } = testPlan({ central: 1, name: 'proxies' });
const [node] = nodes;

it('forwards to the same ports on a process node', () => {
  const cluster = { runtime: 'process', number: 7 } as const;

  expect(planClientProxy(cluster, node!)).toEqual({
    host: '127.7.250.1',
    targets: [{ port: 2379, to: { host: node!.address, port: 2379 } }],
  });
  expect(clientProxyUrls(cluster, node!)).toEqual(['http://127.7.250.1:2379']);
});

it('forwards to the published ports of a container node, and has no URLs if none are published', () => {
  const cluster = { runtime: 'docker', number: 7 } as const;
  const published = { ...node!, published: { 2379: 20_001, 22: 20_002 } };

  expect(planClientProxy(cluster, published)).toEqual({
    host: '127.7.251.1',
    targets: [{ port: 2379, to: { host: '127.0.0.1', port: 20_001 } }],
  });
  expect(clientProxyUrls(cluster, published)).toEqual(['http://127.7.251.1:2379']);
  expect(clientProxyUrls(cluster, node!)).toEqual([]);
});

it.each([
  ['process', { host: node!.address, port: 2379 }],
  ['docker', { host: '127.0.0.1', port: 20_001 }],
] as const)('listens on the planned port of 127.0.0.1 for a %s node', (runtime, to) => {
  const cluster = { runtime, number: 7 };
  const planned = { ...node!, published: { 2379: 20_001 }, proxyPorts: { 2379: 20_003 } };

  expect(planClientProxy(cluster, planned)).toEqual({
    host: '127.0.0.1',
    targets: [{ port: 20_003, to }],
  });
  expect(clientProxyUrls(cluster, planned)).toEqual(['http://127.0.0.1:20003']);
});

it('listens on all addresses if the node has a public port', () => {
  const publicProxies = [{ host: 'etcd.test', port: 22_379 }];
  const { nodes } = testPlan({ central: 1, openDoors: publicProxies });
  const cluster = { runtime: 'process', number: 7 } as const;

  expect(planClientProxy(cluster, nodes[0]!)).toEqual({
    host: '0.0.0.0',
    targets: [{ port: 22_379, to: { host: nodes[0]!.address, port: 4001 } }],
  });
  expect(clientProxyUrls(cluster, nodes[0]!)).toEqual(['http://etcd.test:22379']);
  expect(nodes[0]!.environment).toMatchObject({
    ETCD_ADVERTISE_CLIENT_URLS: 'http://etcd.test:22379',
  });
});
