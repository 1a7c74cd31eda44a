// Tests what `up` says about disks before it starts anything.
import { expect, it } from 'vitest';
import type { NodePlan } from '../../../../src/model/plan/cluster-plan.js';
import { parseDiskRules } from '../../../../src/model/plan/rule-syntax.js';
import { checkDisks } from '../../../../src/nodes/docker/disks/check-disks.js';

const gibibyte = 2 ** 30;
const nodes = [{ role: 'central' }, { role: 'worker' }] as NodePlan[];
const plan = { nodes, disk: [{ path: '/data', bytes: 2 * gibibyte }] };
const host = { kernelVersion: '5.10.0-33-amd64', freeBytes: 4 * gibibyte };

it('warns only if the disks of all nodes together exceed the free space', () => {
  expect(checkDisks(plan, host)).toEqual([]);
  expect(checkDisks(plan, { ...host, freeBytes: 3 * gibibyte })[0]?.text).toContain(
    'can grow to 4.0 GiB, but only 3.0 GiB are free',
  );
});

it('rejects a rootless engine, but only with disks', () => {
  expect(() => checkDisks({ ...plan, isEngineRootless: true }, host)).toThrow('rootless');
  expect(checkDisks({ nodes, isEngineRootless: true }, host)).toEqual([]);
});

it.for(['4.18.0', '5.4.0-1-generic'])('rejects Linux %s', (kernelVersion) => {
  expect(() => checkDisks(plan, { ...host, kernelVersion })).toThrow('needs Linux 5.8');
});

const listWarnings = (text: string) =>
  checkDisks({ nodes, disk: parseDiskRules(text) }, host).map((warning) => warning.text);

it.each([
  ['/data=64M', '/data:64M'],
  ['/data 1.5 GiB', '/data:1.5GiB'],
  ['/data,size=64m', '/data:64m'],
  ['worker=/data;512MB', 'worker=/data:512MB'],
  ['/my data = 64M', "'/my data:64M'"],
  ['/data=64', '/data:64M'],
])('points out the size in the path of %s', (text, corrected) => {
  expect(listWarnings(text)).toEqual([expect.stringContaining(`--disk ${corrected}`)]);
});

it.each(['/data:64M', '/data64M', '/disk 2', '/a=b', '/a=64M/b', '/a=64M:1G'])(
  'does not question the path of %s',
  (text) => {
    expect(listWarnings(text)).toEqual([]);
  },
);
