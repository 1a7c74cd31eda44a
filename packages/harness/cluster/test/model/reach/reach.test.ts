// Tests what each kind of fault reports as reached and missed.
import type { Fault } from '@corral/check';
import { formatMiss } from '@corral/check/internal/faults';
import { expect, it } from 'vitest';
import { decideReach } from '../../../src/model/reach/reach.js';
import type { NodeFacts } from '../../../src/model/reach/reach.js';

type Setup = Partial<NodeFacts> & { readonly runtime?: 'process' };

const links = [{ from: 'n1', to: 'w1' }];
const clientCut = { kind: 'cut', links: [{ from: 'w1', to: 'client' }] } as const;
const full: Fault = { kind: 'disk', node: 'w1', full: true };
const power: Fault = { kind: 'power-loss', node: 'w1' };
const clock: Fault = { kind: 'clock', node: 'w1', offsetMs: 1 };
const onProcesses: Setup = { runtime: 'process' };
const withDisk: Setup = { coverage: { disks: ['/data'], store: 'none' } };
const withPort: Setup = { publishedPorts: [80] };
const old: Setup = {
  isOutdated: true,
  programs: [{ name: 'app.service' }, { name: 'container db', isNonRootContainer: true }],
};

function decide(spec: Fault, { runtime, ...facts }: Setup) {
  const node: NodeFacts = {
    name: 'w1',
    slot: 'w1',
    publishedPorts: [],
    programs: [{ name: 'app.service' }],
    coverage: { disks: [], store: 'simulated' },
    ...facts,
  };
  return decideReach(spec, { name: 'x', runtime: runtime ?? 'docker', nodes: [node] });
}

it.each<[Fault, Setup, string]>([
  [{ kind: 'kill', node: 'w1' }, onProcesses, 'all processes of w1'],
  [{ kind: 'discovery' }, {}, 'the discovery service'],
  [
    { kind: 'no-leader' },
    onProcesses,
    "the traffic of etcd and Corral's programs between the central nodes",
  ],
  [
    { kind: 'cut', links },
    { ...old, ...withPort },
    'the traffic of all programs on this link between nodes',
  ],
  [
    { kind: 'reset', links },
    { ...old, isOutdated: false },
    'the traffic of all programs on this link between nodes',
  ],
  [clientCut, {}, "the host's clients of etcd on w1; client containers"],
  [
    { ...clientCut, published: true },
    { ...withPort, ...onProcesses },
    "the host's clients of etcd on w1; the published ports of w1",
  ],
  [clock, { programs: [] }, "only Corral's programs on w1"],
  [full, { programs: [] }, "etcd's files on w1 (simulated)"],
  [full, withDisk, "any program's files on w1, but only in /data"],
  [
    { kind: 'disk', node: 'w1', delayMs: 5, error: true },
    withDisk,
    "any program's files on w1, but only in /data (the delay is approximate, and applies to each write to the device, healing reboots the node)",
  ],
  [
    power,
    withDisk,
    "all processes of w1; any program's files on w1, but only in /data (no seed applies there)",
  ],
])('%j with %j misses nothing', (spec, setup, text) => {
  expect(decide(spec, setup)).toEqual({ reached: text.split('; '), missed: [] });
});

it.each<[Fault, Setup, string, string[], string]>([
  [clock, {}, 'clock', ['app.service'], 'libfaketime'],
  [clock, onProcesses, 'process-node', ['app.service'], 'libfaketime'],
  [full, {}, 'outside-disk', ['app.service'], 'with --disk w1=PATH'],
  [power, onProcesses, 'process-node', ['app.service'], '--runtime docker --disk w1=PATH'],
  [power, { ...withDisk, dataDir: '/etcd' }, 'outside-disk', ['etcd2.service'], '--disk w1=/etcd'],
  [
    full,
    { ...withDisk, programs: [{ name: 'a' }, { name: 'b', fileOutsideDisks: '/srv/db' }] },
    'outside-disk',
    ['b'],
    '/srv/db',
  ],
  [{ kind: 'cut', links }, onProcesses, 'process-node', ['app.service'], '--runtime docker'],
  [{ kind: 'reset', links }, old, 'old-node', ['container db'], 'corral upgrade -n x'],
  [{ kind: 'refuse', links }, old, 'old-node', ['container db'], 'corral upgrade -n x'],
  [power, { ...withDisk, wasDown: true }, 'node-down', [], 'already down'],
  [
    full,
    { ...withDisk, programs: [{ name: 'a', mountsNoDisk: true }] },
    'outside-disk',
    ['a'],
    '-v /data:',
  ],
  [clientCut, withPort, 'published-port', [], '--published'],
])('%j with %j warns of %s', (spec, setup, cause, units, text) => {
  const { missed } = decide(spec, setup);

  expect(missed).toMatchObject([{ node: 'w1', cause, units }]);
  expect(missed.map(formatMiss).join('')).toContain(text);
});
