// Tests which faults are rejected because they would miss what they are aimed at.
import type { Fault } from '@corral/check';
import { expect, it } from 'vitest';
import type { NodeFacts } from '../../../src/model/reach/reach.js';
import { findRefusal } from '../../../src/model/reach/refusals.js';

type Setup = Partial<NodeFacts> & { readonly runtime?: 'process' };

const links = [{ from: 'w2', to: 'w1' }];
const cut: Fault = { kind: 'cut', links };
const reset: Fault = { kind: 'reset', links };
const clientCut: Fault = { kind: 'cut', links: [{ from: 'client', to: 'w1' }] };
const full: Fault = { kind: 'disk', node: 'w1', full: true };
const power: Fault = { kind: 'power-loss', node: 'w1' };
const withDisk: Setup = { coverage: { disks: ['/data'], store: 'none' } };
const old: Setup = { isOutdated: true, programs: [{ name: 'db', isNonRootContainer: true }] };

const sharing = { sharedPaths: ['/data'], sharedDiskPaths: { '/data': '/mnt/data' } };

function withContainer(facts: Partial<NodeFacts['compose']>): Setup {
  const compose = { unit: 'db.service', diskPaths: {}, ...facts };
  return { ...withDisk, compose };
}

function decide(spec: Fault, { runtime, ...facts }: Setup): string | undefined {
  const node: NodeFacts = {
    name: 'w1',
    slot: 'w1',
    publishedPorts: [],
    programs: [{ name: 'app.service' }],
    coverage: { disks: [], store: 'simulated' },
    ...facts,
  };
  const refusal = findRefusal(spec, { name: 'x', runtime: runtime ?? 'docker', nodes: [node] });
  return refusal && [refusal.reason, ...refusal.remedies].join('; ');
}

it.each<[Fault, Setup, RegExp]>([
  [cut, { runtime: 'process' }, /app.service on w1.*--runtime docker/],
  [reset, { runtime: 'process' }, /no etcd member.*--runtime docker/],
  [reset, old, /older release.*corral upgrade/],
  [clientCut, { lacksClientProxy: true, publishedPorts: [80] }, /nothing.*add --published/],
  [full, {}, /app.service on w1.*--disk w1=PATH/],
  [full, { programs: [], lacksClientProxy: true }, /no files.*--disk w1=PATH/],
  [full, withContainer(sharing), /several containers share/],
  [power, { runtime: 'process' }, /--runtime docker --disk w1=PATH.*"kill"/],
  [power, { ...withDisk, wasDown: true, programs: [] }, /already down/],
  [power, withContainer({ sharedPaths: ['/data'] }), /older release.*--recreate/],
  [power, { ...withContainer({}), coverage: { disks: [], store: 'none' } }, /not rootless/],
])('rejects %j with %j', (spec, setup, pattern) => {
  expect(decide(spec, setup)).toMatch(pattern);
});

it.each<[Fault, Setup]>([
  [cut, {}],
  [cut, old],
  [cut, { runtime: 'process', isMember: true }],
  [cut, { runtime: 'process', programs: [] }],
  [clientCut, { runtime: 'process', publishedPorts: [80] }],
  [{ kind: 'clock', node: 'w1', offsetMs: 1 }, {}],
  [full, { isMember: true }],
  [full, { programs: [] }],
  [full, withDisk],
  [power, { isMember: true, wasDown: true, programs: [] }],
  [power, { programs: [], lacksClientProxy: true }],
  [full, withContainer({})],
  [power, withContainer({})],
  [power, withContainer(sharing)],
])('accepts %j with %j', (spec, setup) => {
  expect(decide(spec, setup)).toBeUndefined();
});
