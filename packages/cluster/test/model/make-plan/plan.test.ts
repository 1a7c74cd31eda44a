import { describe, expect, it } from 'vitest';
import type { ClusterError } from '../../../src/model/errors.js';
import { makePlan, numbersFrom, planAddedNode } from '../../../src/model/make-plan/plan.js';
import { addressed } from '../../../src/model/plan/cloud-config.js';
import type { ClusterSpec } from '../../../src/model/plan/cluster-plan.js';
import { refusalOf } from '../../support/refusal.js';

const given = { number: 7, discoveryPort: 4000, token: 'tok', createdAt: '2026-01-01T00:00:00Z' };
const spec = (change: Partial<ClusterSpec> = {}): ClusterSpec => ({
  name: 'demo',
  central: 3,
  workers: 2,
  cloudConfigs: {},
  ignoreUnknown: false,
  ...change,
});
const config = (text: string): { file: string; text: string } => ({
  file: 'mine.yaml',
  text: `#cloud-config\n${text}`,
});

function refusal(change: Partial<ClusterSpec>): ClusterError {
  return refusalOf(() => makePlan(spec(change), given));
}

describe('planning a cluster', () => {
  it('numbers nodes by role and gives each a unique address', () => {
    const { plan, warnings } = makePlan(spec(), given);

    expect(plan.nodes.map(({ name, address }) => `${name} ${address}`)).toEqual([
      'n1 127.7.0.1',
      'n2 127.7.0.2',
      'n3 127.7.0.3',
      'w1 127.7.0.101',
      'w2 127.7.0.102',
    ]);
    expect(new Set(plan.nodes.map((node) => node.machineId)).size).toBe(5);
    expect(plan.size).toBe(3);
    expect(warnings).toEqual([]);
  });

  it('produces the same plan, including machine IDs, for the same spec', () => {
    expect(makePlan(spec(), given)).toEqual(makePlan(spec(), given));
  });

  it('sets ETCD_NAME to the node name unless the user supplies the cloud-config', () => {
    const central = config('coreos:\n  etcd2:\n    discovery: https://discovery.etcd.io/t\n');
    const names = (cloudConfigs: ClusterSpec['cloudConfigs']): unknown =>
      makePlan(spec({ cloudConfigs }), given).plan.nodes.map(
        ({ environment }) => environment['ETCD_NAME'],
      );

    expect(names({})).toEqual(['n1', 'n2', 'n3', 'w1', 'w2']);
    expect(names({ central })).toEqual([undefined, undefined, undefined, 'w1', 'w2']);
  });

  it('substitutes the discovery URL and node address in built-in cloud-configs', () => {
    const [node] = makePlan(spec(), given).plan.nodes;

    const text = addressed(node!);
    expect(text).toContain('discovery: http://127.0.0.1:4000/tok');
    expect(text).toContain('advertise-client-urls: http://127.7.0.1:2379');
    expect(text).not.toContain('$private_ipv4');
  });

  it('collects the public discovery tokens of the cloud-configs without duplicates', () => {
    const central = config('coreos:\n  etcd2:\n    discovery: https://discovery.etcd.io/abc123\n');
    const { plan } = makePlan(spec({ cloudConfigs: { central, worker: central } }), given);

    expect(plan.publicTokens).toEqual(['abc123']);
  });

  it.each([2, 4])('warns about an even number of central nodes (%i)', (central) => {
    const { warnings } = makePlan(spec({ central }), given);

    expect(warnings.map(({ text }) => text)).toEqual([
      `${central} central nodes tolerate no more failures than ${central - 1}: an odd number is recommended`,
    ]);
  });

  it('names a single node after the hostname in its cloud-config', () => {
    const central = config('hostname: core-01\n');
    const { plan } = makePlan(spec({ central: 1, workers: 0, cloudConfigs: { central } }), given);

    expect(plan.nodes.map(({ name, hostname }) => [name, hostname])).toEqual([
      ['core-01', 'core-01'],
    ]);
  });

  it('gives an added node the first free name and the cloud-config of its role', () => {
    const worker = config('coreos:\n  etcd2:\n    proxy: on\n');
    const { plan } = makePlan(spec({ cloudConfigs: { worker } }), given);
    const without = { ...plan, nodes: plan.nodes.filter((node) => node.name !== 'w1') };

    expect(planAddedNode(plan, 'worker').name).toBe('w3');
    expect(planAddedNode(without, 'worker')).toMatchObject({
      name: 'w1',
      address: '127.7.0.101',
      cloudConfig: worker,
    });
    expect(planAddedNode(plan, 'central').name).toBe('n4');
  });

  it('derives the first cluster number to try, 2 to 250, from the name', () => {
    const numbers = Array.from({ length: 500 }, (_, i) => numbersFrom(`cluster-${i}`)[0]!);

    expect(Math.min(...numbers)).toBeGreaterThanOrEqual(2);
    expect(Math.max(...numbers)).toBeLessThanOrEqual(250);
    expect(new Set(numbers).size).toBeGreaterThan(150);
  });
});

describe('planning an invalid cluster', () => {
  it.each([
    [{ name: 'Not OK' }, 'E_CONFIG', /"Not OK" is not a valid cluster name/],
    [{ central: 0 }, 'E_CONFIG', /--central 0: must be between 1 and 99/],
    [{ central: 100 }, 'E_CONFIG', /--central 100/],
    [{ workers: 141 }, 'E_CONFIG', /--workers 141: must be between 0 and 140/],
  ] as const)('rejects %j', (change, code, message) => {
    const error = refusal(change);

    expect(error.code).toBe(code);
    expect(error.message).toMatch(message);
    expect(error.exitCode).toBe(8);
  });

  it('reports the location of an unknown cloud-config key and suggests a correction', () => {
    const central = config('coreos:\n  etcd2:\n    advertise-client-url: http://x:1\n');
    const error = refusal({ cloudConfigs: { central } });

    expect(error.code).toBe('E_CLOUD_CONFIG');
    expect(error.message).toContain('mine.yaml:4:5');
    expect(error.message).toContain('advertise-client-urls');
    expect(error.remedies.join()).toContain('--ignore-unknown');
  });

  it('downgrades unknown keys to warnings with ignoreUnknown', () => {
    const central = config('coreos:\n  etcd2:\n    advertise-client-url: http://x:1\n');
    const { warnings } = makePlan(spec({ cloudConfigs: { central }, ignoreUnknown: true }), given);

    expect(warnings.map(({ text }) => text).join()).toContain('mine.yaml:4:5');
  });

  it.each([
    '../../../../evil',
    'a/b',
    '..',
    '.hidden',
    'leader',
    'discovery',
    '12',
    'x'.repeat(64),
  ])('rejects the hostname %s as a node and directory name', (hostname) => {
    const central = config(`hostname: "${hostname}"\n`);
    const error = refusal({ central: 1, cloudConfigs: { central } });

    expect(error.code).toBe('E_CLOUD_CONFIG');
    expect(error.message).toContain(`mine.yaml sets hostname: ${hostname}`);
  });

  it('rejects two nodes with the same name', () => {
    const named = config('hostname: same\n');
    const twice = refusal({
      central: 1,
      workers: 1,
      cloudConfigs: { central: named, worker: named },
    });
    const taken = refusal({ central: 1, cloudConfigs: { central: config('hostname: w2\n') } });

    expect([twice.code, taken.code]).toEqual(['E_CONFIG', 'E_CONFIG']);
    expect(twice.message).toContain('two nodes are named same');
    expect(taken.message).toContain('two nodes are named w2');
  });

  it('rejects adding a node whose cloud-config sets a hostname in use', () => {
    const central = config('hostname: core-01\n');
    const { plan } = makePlan(spec({ central: 1, workers: 0, cloudConfigs: { central } }), given);

    expect(() => planAddedNode(plan, 'central')).toThrow(
      'mine.yaml sets hostname: core-01 but is used for 2 nodes',
    );
  });

  it('rejects a hostname shared by several nodes, and a script as cloud-config', () => {
    const named = refusal({ cloudConfigs: { central: config('hostname: one\n') } });
    const script = refusal({
      cloudConfigs: { worker: { file: 'run.sh', text: '#!/bin/sh\necho hi\n' } },
    });

    expect(named.message).toContain('sets hostname: one but is used for 3 nodes');
    expect(script.message).toContain('run.sh is a script');
  });
});
