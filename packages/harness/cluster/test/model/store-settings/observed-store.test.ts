// Tests deriving a node's role and URLs from its etcd process.
import { describe, expect, it } from 'vitest';
import type { NodePlan } from '../../../src/model/plan/cluster-plan.js';
import { currentRole } from '../../../src/model/status/status.js';
import {
  currentDataDirs,
  currentUrls,
  withObservedStore,
} from '../../../src/model/store-settings/observed-store.js';
import type { StoreProcess } from '../../../src/model/store-settings/observed-store.js';
import { storeVariables } from '../../../src/model/store-settings/store-settings.js';
import { testPlan } from '../../support/plan.js';

const [central, worker] = testPlan({ workers: 1 }).nodes as [NodePlan, NodePlan];

/** Observes the planned process with `change`, whose variables override the planned ones. */
function observe(node: NodePlan, change: Partial<StoreProcess>, hasOwnLoopback = false): NodePlan {
  const planned = [...(storeVariables(node) ?? [])].map((pair) => pair.join('='));
  const environment = [...planned, ...(change.environment ?? [])];
  const store = { args: ['etcd2'], configLines: [], dataDirs: [], ...change, environment };
  return withObservedStore(node, store, { hasOwnLoopback });
}

it('records nothing for nodes that run as planned', () => {
  expect(observe(central, { dataDirs: ['member'] })).toBe(central);
  expect(observe(worker, { dataDirs: ['proxy'] })).toBe(worker);
});

describe('the role', () => {
  it.each([
    ['a member directory, despite --proxy', worker, { dataDirs: ['member'] }, 'central'],
    ['a proxy directory', central, { dataDirs: ['proxy'] }, 'worker'],
    ['--proxy and no data', central, { args: ['etcd2', '--proxy', 'on'] }, 'worker'],
    ["a real etcd's gateway", central, { args: ['etcd', 'gateway', 'start'] }, 'worker'],
  ] as const)('follows %s', (_title, node, change, role) => {
    const observed = observe(node, change);

    expect(currentRole(observed)).toBe(role);
    expect(observed.role).toBe(node.role);
  });

  it('stays as it was until etcd has chosen one', () => {
    const undecided = { environment: ['ETCD_PROXY=off'] };
    const promoted = observe(worker, { ...undecided, dataDirs: ['member'] });

    expect(currentRole(observe(worker, undecided))).toBe('worker');
    expect(currentRole(observe(promoted, undecided))).toBe('central');
  });
});

describe('the client URLs', () => {
  const url = `https://${central.address}:2479`;

  it.each([
    ['a variable', { environment: ['ETCD_LISTEN_CLIENT_URLS=https://0.0.0.0:2479'] }],
    ['a flag', { args: ['etcd2', '--listen-client-urls', url] }],
    ['a flag with one dash', { args: ['etcd2', `-listen-client-urls=${url}`] }],
    ['a config file', { configLines: [`listen-client-urls: '${url}' # moved\r`] }],
  ])('follow %s', (_title, change) => {
    expect(currentUrls(observe(central, change)).client).toEqual([url]);
  });

  it.each([
    'http://192.0.2.1:2379',
    'http://etcd.example:2379',
    'unix://etcd.sock:0',
    'http://0.0.0.0',
    'http://0.0.0.0:99999',
    'nonsense',
  ])('leave out %s, which does not lead to the node', (other) => {
    const environment = [`ETCD_LISTEN_CLIENT_URLS=${other},${url}`];

    expect(currentUrls(observe(central, { environment })).client).toEqual([url]);
  });

  it("leave out a container's own loopback address", () => {
    const environment = ['ETCD_LISTEN_CLIENT_URLS=http://127.0.0.1:4001'];

    expect(currentUrls(observe(central, { environment }, true)).client).toEqual([]);
    expect(currentUrls(observe(central, { environment })).client).toEqual([
      `http://${central.address}:4001`,
    ]);
  });
});

it('follows a moved data directory, and forgets the record once the node runs as planned again', () => {
  const moved = observe(central, { environment: ['ETCD_DATA_DIR=/var/lib/restored'] });

  expect(currentDataDirs(moved).dataDir).toBe('/var/lib/restored');
  expect(observe(moved, {})).toStrictEqual(central);
});
