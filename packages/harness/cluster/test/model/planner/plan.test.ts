import { describe, expect, it } from 'vitest';
import type { ClusterError } from '../../../src/model/errors.js';
import {
  makePlan,
  candidateClusterNumbers,
  planAddedNode,
} from '../../../src/model/planner/plan.js';
import { renderCloudConfig } from '../../../src/model/plan/cloud-config.js';
import type { ClusterSpec } from '../../../src/model/plan/cluster-plan.js';
import { catchClusterError } from '../../support/cluster-error.js';

const planInputs = {
  number: 7,
  discoveryPort: 4000,
  token: 'tok',
  createdAt: '2026-01-01T00:00:00Z',
};
const createSpec = (overrides: Partial<ClusterSpec> = {}): ClusterSpec => ({
  name: 'demo',
  central: 3,
  workers: 2,
  cloudConfigs: {},
  ignoreUnknown: false,
  ...overrides,
});
const cloudConfigFile = (text: string): { file: string; text: string } => ({
  file: 'mine.yaml',
  text: `#cloud-config\n${text}`,
});

function planError(overrides: Partial<ClusterSpec>): ClusterError {
  return catchClusterError(() => makePlan(createSpec(overrides), planInputs));
}

describe('planning a cluster', () => {
  it('numbers nodes by role and gives each a unique address', () => {
    const { plan, warnings } = makePlan(createSpec(), planInputs);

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
    expect(makePlan(createSpec(), planInputs)).toEqual(makePlan(createSpec(), planInputs));
  });

  it('sets ETCD_NAME to the node name unless the user supplies the cloud-config', () => {
    const central = cloudConfigFile(
      'coreos:\n  etcd2:\n    discovery: https://discovery.etcd.io/t\n',
    );
    const memberNames = (cloudConfigs: ClusterSpec['cloudConfigs']): unknown =>
      makePlan(createSpec({ cloudConfigs }), planInputs).plan.nodes.map(
        ({ environment }) => environment['ETCD_NAME'],
      );

    expect(memberNames({})).toEqual(['n1', 'n2', 'n3', 'w1', 'w2']);
    expect(memberNames({ central })).toEqual([undefined, undefined, undefined, 'w1', 'w2']);
  });

  it('substitutes the discovery URL and node address in built-in cloud-configs', () => {
    const [node] = makePlan(createSpec(), planInputs).plan.nodes;

    const text = renderCloudConfig(node!);
    expect(text).toContain('discovery: http://127.0.0.1:4000/tok');
    expect(text).toContain('advertise-client-urls: http://127.7.0.1:2379');
    expect(text).not.toContain('$private_ipv4');
  });

  it('collects the public discovery tokens of the cloud-configs without duplicates', () => {
    const central = cloudConfigFile(
      'coreos:\n  etcd2:\n    discovery: https://discovery.etcd.io/abc123\n',
    );
    const { plan } = makePlan(
      createSpec({ cloudConfigs: { central, worker: central } }),
      planInputs,
    );

    expect(plan.publicTokens).toEqual(['abc123']);
  });

  it.each([2, 4])('warns about an even number of central nodes (%i)', (central) => {
    const { warnings } = makePlan(createSpec({ central }), planInputs);

    expect(warnings.map(({ text }) => text)).toEqual([
      `${central} central nodes tolerate no more failures than ${central - 1}: an odd number is recommended`,
    ]);
  });

  it('names a single node after the hostname in its cloud-config', () => {
    const central = cloudConfigFile('hostname: core-01\n');
    const { plan } = makePlan(
      createSpec({ central: 1, workers: 0, cloudConfigs: { central } }),
      planInputs,
    );

    expect(plan.nodes.map(({ name, hostname }) => [name, hostname])).toEqual([
      ['core-01', 'core-01'],
    ]);
  });

  it('gives an added node the first free name and the cloud-config of its role', () => {
    const worker = cloudConfigFile('coreos:\n  etcd2:\n    proxy: on\n');
    const { plan } = makePlan(createSpec({ cloudConfigs: { worker } }), planInputs);
    const planWithoutW1 = { ...plan, nodes: plan.nodes.filter((node) => node.name !== 'w1') };

    expect(planAddedNode(plan, 'worker').name).toBe('w3');
    expect(planAddedNode(planWithoutW1, 'worker')).toMatchObject({
      name: 'w1',
      address: '127.7.0.101',
      cloudConfig: worker,
    });
    expect(planAddedNode(plan, 'central').name).toBe('n4');
  });

  it("hashes a cluster's name to a preferred cluster number between 2 and 250", () => {
    const numbers = Array.from(
      { length: 500 },
      (_, i) => candidateClusterNumbers(`cluster-${i}`)[0]!,
    );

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
  ] as const)('rejects %j', (overrides, code, message) => {
    const error = planError(overrides);

    expect(error.code).toBe(code);
    expect(error.message).toMatch(message);
    expect(error.exitCode).toBe(8);
  });

  it('reports the location of an unknown cloud-config key and suggests a correction', () => {
    const central = cloudConfigFile('coreos:\n  etcd2:\n    advertise-client-url: http://x:1\n');
    const error = planError({ cloudConfigs: { central } });

    expect(error.code).toBe('E_CLOUD_CONFIG');
    expect(error.message).toContain('mine.yaml:4:5');
    expect(error.message).toContain('advertise-client-urls');
    expect(error.remedies.join()).toContain('--ignore-unknown');
  });

  it('downgrades unknown keys to warnings when `ignoreUnknown` is set', () => {
    const central = cloudConfigFile('coreos:\n  etcd2:\n    advertise-client-url: http://x:1\n');
    const { warnings } = makePlan(
      createSpec({ cloudConfigs: { central }, ignoreUnknown: true }),
      planInputs,
    );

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
  ])('rejects the hostname `%s`, which is not a valid node name', (hostname) => {
    const central = cloudConfigFile(`hostname: "${hostname}"\n`);
    const error = planError({ central: 1, cloudConfigs: { central } });

    expect(error.code).toBe('E_CLOUD_CONFIG');
    expect(error.message).toContain(`mine.yaml sets hostname: ${hostname}`);
  });

  it('rejects two nodes with the same name', () => {
    const namedConfig = cloudConfigFile('hostname: same\n');
    const duplicateError = planError({
      central: 1,
      workers: 1,
      cloudConfigs: { central: namedConfig, worker: namedConfig },
    });
    const conflictError = planError({
      central: 1,
      cloudConfigs: { central: cloudConfigFile('hostname: w2\n') },
    });

    expect([duplicateError.code, conflictError.code]).toEqual(['E_CONFIG', 'E_CONFIG']);
    expect(duplicateError.message).toContain('two nodes are named same');
    expect(conflictError.message).toContain('two nodes are named w2');
  });

  it('rejects adding a node whose cloud-config sets a hostname in use', () => {
    const central = cloudConfigFile('hostname: core-01\n');
    const { plan } = makePlan(
      createSpec({ central: 1, workers: 0, cloudConfigs: { central } }),
      planInputs,
    );

    expect(() => planAddedNode(plan, 'central')).toThrow(
      'mine.yaml sets hostname: core-01 but is used for 2 nodes',
    );
  });

  it('rejects a hostname shared by several nodes, and a shell script given as a cloud-config', () => {
    const hostnameError = planError({
      cloudConfigs: { central: cloudConfigFile('hostname: one\n') },
    });
    const scriptError = planError({
      cloudConfigs: { worker: { file: 'run.sh', text: '#!/bin/sh\necho hi\n' } },
    });

    expect(hostnameError.message).toContain('sets hostname: one but is used for 3 nodes');
    expect(scriptError.message).toContain('run.sh is a script');
  });
});
