import { describe, expect, it } from 'vitest';
import { describeForExport } from '../../../src/client/export/describe.js';
import type { ClusterPlan, ClusterSpec } from '../../../src/model/plan/cluster-plan.js';
import { clusterExistsError, listDifferences } from '../../../src/model/planner/differences.js';
import { makePlan } from '../../../src/model/planner/plan.js';
import { planToSpec, toNewClusterSpec } from '../../../src/model/planner/up-command.js';

const mebibyte = 1024 ** 2;
const spec: ClusterSpec = {
  name: 'demo',
  runtime: 'docker',
  central: 1,
  workers: 2,
  cloudConfigs: {},
  ignoreUnknown: false,
};
const allocation = { number: 7, discoveryPort: 4000, token: 'tok', createdAt: '' };
const createPlan = (disk: readonly string[], overrides: Partial<ClusterSpec> = {}): ClusterPlan =>
  makePlan({ ...spec, disk, ...overrides }, allocation).plan;

describe('the disks of a new cluster', () => {
  it('become a rule for each target, with a normalized path', () => {
    expect(createPlan(['central,w2=/srv//x/../my data/:64M', '/a=b,c']).disk).toEqual([
      { target: 'central', path: '/srv/my data', bytes: 64 * mebibyte },
      { target: 'w2', path: '/srv/my data', bytes: 64 * mebibyte },
      { path: '/a=b,c', bytes: 2048 * mebibyte },
    ]);
  });

  it.each(
    Object.entries({
      '32M': 32,
      '512 MB': 512,
      '2g': 2048,
      '2GiB': 2048,
      '1Gi': 1024,
      '1.5G': 1536,
      '0.1G': 102,
      '65536k': 64,
      '1T': 1024 ** 2,
    }),
  )('read %s as %i MiB', (size, mebibytes) => {
    expect(createPlan([`/data:${size}`]).disk).toMatchObject([{ bytes: mebibytes * mebibyte }]);
  });

  it.each(['/var/lib/etcd2', '/var/lib/postgresql', '/srv/data', '/opt/app/data', '/library'])(
    'may be at %s',
    (path) => {
      expect(createPlan([path]).disk).toMatchObject([{ path }]);
    },
  );

  it.each([
    '/',
    '/data/../etc/app',
    '/lib64',
    '/opt',
    '/var/log',
    '/var/lib/docker/volumes',
    '/var/lib/corral-x',
  ])('may not be at %s', (path) => {
    expect(() => createPlan([path])).toThrow("the node's system manages");
  });

  it('may share a path with the disks and mounts of other nodes', () => {
    expect(
      createPlan(['w1=/data', 'w2=/data/a'], { mount: ['central=.:/data'] }).disk,
    ).toHaveLength(2);
  });

  it.each<[string[], string, Partial<ClusterSpec>?]>([
    [['data'], 'expected [NODES=]PATH[:SIZE]'],
    [['/host:/data'], 'expected'],
    [['w1=/a\nb'], 'control character'],
    [['/data:512'], 'has no unit'],
    [['/data:'], 'is not a size'],
    [['/data:1,5G'], 'is not a size'],
    [['/data:31M'], 'between 32MiB and 1TiB'],
    [['/data:1025G'], 'between 32MiB and 1TiB'],
    [['w1,w3=/data'], '--disk w1,w3=/data: "demo" has no node w3'],
    [['w1,=/data'], 'not a role or a node'],
    [['worker,w1=/data'], 'overlaps the disk worker=/data:2GiB'],
    [['/data', 'w1=/data/a'], 'overlaps the disk'],
    [['/data/a'], 'overlaps the mount', { mount: ['w1=.:/data'] }],
    [['/data'], 'overlaps the mount', { mount: ['worker=.:/data/a'], workers: 0 }],
    [['/data'], 'needs container nodes', { runtime: 'process' }],
  ])('are rejected for %j: %s', (disk, message, overrides = {}) => {
    expect(() => createPlan(disk, overrides)).toThrow(message);
  });
});

describe('a cluster with disks', () => {
  const plan = createPlan(['w1,w2=/data:1.5G'], { mount: ['.:/app'] });

  it('does not differ if its disks are omitted or spelled differently', () => {
    expect(listDifferences(spec, plan)).toEqual([]);
    expect(listDifferences({ ...spec, disk: ['w2,w1=/data/:1536m'] }, plan)).toEqual([]);
  });

  it('must be recreated for other disks', () => {
    const { message, remedies } = clusterExistsError({ ...spec, disk: ['/data'] }, plan, false);

    expect(message).toContain('disks: w1=/data:1536MiB w2=/data:1536MiB -> /data:2GiB');
    expect(remedies[0]).toMatch(/--recreate .*--disk \/data /);
  });

  it('rejects paths that overlap the disks and mounts that it keeps', () => {
    expect(() => listDifferences({ ...spec, mount: ['.:/data/a'] }, plan)).toThrow(
      'overlaps the disk',
    );
    expect(() => listDifferences({ ...spec, disk: ['/app/a'] }, plan)).toThrow(
      'overlaps the mount',
    );
  });

  it('is recreated with the disks of its remaining nodes', () => {
    const shrunk = { ...plan, nodes: plan.nodes.filter(({ name }) => name !== 'w1') };

    expect(planToSpec(shrunk).disk).toEqual(['w1=/data:1536MiB']);
    expect(toNewClusterSpec({ ...spec, workers: 1, disk: ['n1,w2=/a'] }, shrunk).disk).toEqual([
      'n1,w1=/a',
    ]);
  });

  it('is exported with a note that they are omitted', () => {
    expect(describeForExport(plan).omissions.map(({ what }) => what)).toContain(
      'the disk /data on w1 w2',
    );
  });
});
