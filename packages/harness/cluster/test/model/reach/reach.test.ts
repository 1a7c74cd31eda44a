// Tests what each kind of fault reports as reached and missed.
import type { Fault } from '@corral/check';
import { formatMiss, listWarnings } from '@corral/check/faults';
import { describe, expect, it } from 'vitest';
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
  return decideReach(spec, {
    name: 'x',
    runtime: runtime ?? 'docker',
    nodes: [node],
    hasClientContainers: runtime === undefined,
  });
}

it.each<[Fault, Setup, string]>([
  [{ kind: 'kill', node: 'w1' }, onProcesses, 'all processes of w1'],
  [{ kind: 'pause', node: 'w1' }, withDisk, 'all processes of w1'],
  [{ kind: 'stop', node: 'w1' }, withDisk, 'all processes of w1'],
  [{ kind: 'discovery' }, {}, 'the discovery service'],
  [
    { kind: 'no-leader' },
    onProcesses,
    "only the traffic of etcd and Corral's programs between the central nodes",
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
  [{ ...clientCut, published: true }, {}, "the host's clients of etcd on w1; client containers"],
  [clientCut, {}, "the host's clients of etcd on w1; client containers"],
  [
    { ...clientCut, published: true },
    { ...withPort, ...onProcesses },
    "the host's clients of etcd on w1; the published ports of w1",
  ],
  [clock, { programs: [] }, "only Corral's programs on w1"],
  [full, { programs: [] }, "etcd's files on w1 (simulated)"],
  [full, { programs: [], lacksClientProxy: true }, 'no files on w1'],
  [power, { programs: [], lacksClientProxy: true }, 'all processes of w1'],
  [full, { programs: [], lacksClientProxy: true, dataDir: '/d' }, "etcd's files on w1 (simulated)"],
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
  [
    power,
    {
      ...withDisk,
      compose: { unit: 'db.service', diskPaths: {}, sharedPaths: ['/data'] },
    },
    'shared-volume',
    ['db.service'],
    'misses the files in /data of db.service on w1',
  ],
  [
    power,
    {
      ...withDisk,
      compose: {
        unit: 'db.service',
        diskPaths: {},
        layerObstacle: { reason: 'it is old', remedy: 'replace it' },
      },
    },
    'outside-disk',
    ['db.service'],
    'misses the files outside the volumes of db.service on w1: it is old; fix: replace it',
  ],
  [clientCut, withPort, 'published-port', [], '--published'],
  [clientCut, { unfaultedPorts: [2379] }, 'old-node', [], 'the URLs that w1 advertises'],
])('%j with %j warns of %s', (spec, setup, cause, units, text) => {
  const { missed } = decide(spec, setup);

  expect(missed).toMatchObject([{ node: 'w1', cause, units }]);
  expect(missed.map(formatMiss).join('')).toContain(text);
});

it.each<[Fault, Setup, string]>([
  [
    clock,
    { programs: [{ name: 'a' }, { name: 'b' }] },
    "the fault misses a and b on w1: third-party programs use the host's clock; fix: set the time in the program itself, for example with libfaketime",
  ],
  [
    full,
    { coverage: undefined },
    'the fault misses the files of app.service on w1: the node has no disk of its own; fix: create the cluster with --disk w1=PATH',
  ],
  [
    full,
    {
      coverage: { disks: ['/a', '/b'], store: 'disk' },
      dataDir: '/a',
      programs: [{ name: 'db', mountsNoDisk: true, fileOutsideDisks: '/srv/db' }],
    },
    'the fault misses the files of db on w1: /srv/db is open for writing, and is on no disk; fix: put the data in /a or /b, or give its directory a --disk',
  ],
  [
    clientCut,
    { publishedPorts: [80, 81] },
    'the fault does not include the published ports of w1 (80, 81); fix: add --published, or published: true in code',
  ],
])('%j with %j explains its only miss', (spec, setup, text) => {
  expect(decide(spec, setup).missed.map(formatMiss)).toEqual([text]);
});

it.each([
  [1, 'each write to the device'],
  [500, 'each write to the device'],
  [501, 'every 4 KiB'],
])('says that a delay of %i ms applies to %s', (delayMs, unit) => {
  expect(decide({ kind: 'disk', node: 'w1', delayMs }, withDisk).reached).toEqual([
    `any program's files on w1, but only in /data (the delay is approximate, and applies to ${unit})`,
  ]);
});

describe('on a node that was down', () => {
  it("a power loss reaches etcd's simulated files, but no disk", () => {
    const coverage = { disks: ['/data'], store: 'simulated' } as const;

    expect(decide(power, { coverage, wasDown: true }).reached).toEqual([
      'all processes of w1',
      "etcd's files on w1 (simulated)",
    ]);
  });

  it.each<[Fault, Setup]>([
    [power, {}],
    [power, { coverage: undefined }],
    [full, withDisk],
  ])('%j with %j misses nothing', (spec, setup) => {
    expect(decide(spec, { ...setup, wasDown: true, programs: [] }).missed).toEqual([]);
  });
});

describe('with several nodes', () => {
  const toNode = (name: string, facts: Partial<NodeFacts> = {}): NodeFacts => ({
    name,
    slot: name,
    publishedPorts: [80],
    programs: [{ name: 'app.service' }],
    ...facts,
  });

  it('groups the nodes by their disks, and ignores those that the fault does not affect', () => {
    const nodes = Object.entries({ w1: ['/a'], w2: ['/a', '/b'], w3: ['/a'], w4: ['/c'] }).map(
      ([name, disks]) => toNode(name, { coverage: { disks, store: 'none' } }),
    );

    const reach = decideReach(
      { ...full, node: 'w1,w2,w3' },
      { name: 'x', runtime: 'docker', nodes },
    );

    expect(reach.reached).toEqual([
      "any program's files on w1 and w3, but only in /a",
      "any program's files on w2, but only in /a and /b",
    ]);
  });

  it("tells the links between nodes from the client's links", () => {
    const nodes = ['n1', 'n2', 'n3', 'w1'].map((name) => toNode(name));
    const mixed = [{ from: 'n1', to: 'n2' }, { from: 'n2', to: 'n3' }, ...clientCut.links];

    const reach = decideReach(
      { kind: 'cut', links: mixed },
      { name: 'x', runtime: 'process', nodes },
    );

    expect(reach.reached).toEqual([
      "only the traffic of etcd and Corral's programs on these links between nodes, not that of app.service",
      "the host's clients of etcd on w1",
    ]);
    expect(listWarnings(reach)).toEqual([expect.stringContaining('published ports')]);
    expect(reach.missed.map(({ node, cause }) => `${node} ${cause}`)).toEqual([
      'n1 process-node',
      'n2 process-node',
      'n3 process-node',
      'w1 published-port',
    ]);
  });

  it("names a unit's containers, and warns of those without a known owner", () => {
    const unit = {
      containers: ['db'],
      unknownContainers: ['other'],
    } as unknown as NodeFacts['unit'];
    const nodes = [toNode('w1', { unit }), toNode('w2')];

    const reach = decideReach(
      { kind: 'kill', node: 'w1,w2', unit: 'db.service' },
      { name: 'x', runtime: 'docker', nodes },
    );

    expect(reach).toMatchObject({
      reached: ['the processes of db.service on w1 and w2', 'container db on w1'],
      missed: [{ node: 'w1', cause: 'unknown-container', units: ['container other'] }],
    });
  });
});
