// Tests what a reset spares, keeps and refuses on a disk at /srv, for each way of using the disk.
import { describe, expect, it } from 'vitest';
import { planDiskResets } from '../../../../src/nodes/docker/disks/reset-plan.js';
import type { DiskUsage, Mount, Trace } from '../../../../src/nodes/docker/disks/reset-plan.js';

/** Each step is `MOUNT:PATH`. */
const trace = (...steps: readonly string[]): Trace => ({
  steps: steps.map((step) => ({ mount: step.split(':')[0]!, path: step.split(':')[1]! })),
  exists: true,
});
const missing = (...steps: readonly string[]): Trace => ({ ...trace(...steps), exists: false });
const bind = (root: string, path: string, overrides: Partial<Mount> = {}): Mount => ({
  id: 'bind',
  parent: 'root',
  device: '7:1',
  root,
  path,
  backing: [],
  ...overrides,
});
const foreign = (path: string, overrides: Partial<Mount> = {}): Mount =>
  bind('/data', path, { id: 'foreign', device: '0:9', ...overrides });
const disk = { path: '/srv', device: '7:1', trace: trace('disk:/srv') };
const emptied = { path: '/srv', spared: [], untouched: [], kept: [] };
const spare = (owner: 'docker' | 'etcd', path: string) => ({
  node: 'n1',
  disk: '/srv',
  owner,
  path,
});

function createUsage({ mounts = [], ...usage }: Partial<DiskUsage>): DiskUsage {
  return {
    disks: [disk],
    mounts: [
      foreign('/', { id: 'root', parent: 'host' }),
      bind('/', '/run/corral-disks/0', { id: 'private' }),
      bind('/data', '/srv', { id: 'disk' }),
      ...mounts,
    ],
    dockerDirs: [trace('root:/docker')],
    storeDirs: [trace('root:/etcd')],
    volumeDirs: [],
    volumeMetadata: [],
    storeDevices: ['0:9'],
    ...usage,
  };
}
const plan = (usage: Partial<DiskUsage>) => planDiskResets('n1', createUsage(usage))[0];
type Case = [string, Partial<DiskUsage>];

it.each<Case>([
  ['nothing uses', {}],
  ['Docker has not used yet', { dockerDirs: [missing('disk:/srv')] }],
  ['has a mount of a deleted directory', { mounts: [bind('/data/app//deleted', '/app')] }],
  ['has a mount outside its contents', { mounts: [bind('/lost+found', '/app')] }],
  ['is mounted twice', { mounts: [bind('/data', '/app')] }],
])('empties all of a disk that %s', (_, usage) => {
  expect(plan(usage)).toEqual(emptied);
});

describe("Docker's data", () => {
  it.each<Case>([
    [
      'its path',
      { dockerDirs: [trace('disk:/srv/d'), trace('disk:/srv/d/image'), trace('disk:/srv/d')] },
    ],
    ['a link', { dockerDirs: [trace('root:/link', 'disk:/srv', 'disk:/srv/d')] }],
    ['a bind mount', { dockerDirs: [trace('bind:/docker')], mounts: [bind('/data/d', '/docker')] }],
    [
      'a bind mount of its parent',
      { dockerDirs: [trace('bind:/mnt/d')], mounts: [bind('/data', '/mnt')] },
    ],
  ])('is spared if it is reached through %s', (_, usage) => {
    expect(plan(usage)).toEqual({ ...emptied, spared: [spare('docker', '/srv/d')] });
  });

  it.each(['disk:/srv', 'root:/'])('takes the whole disk if it is at %s', (step) => {
    expect(plan({ dockerDirs: [trace('root:/docker'), trace(step)] })?.spared).toEqual([
      spare('docker', '/srv'),
    ]);
  });

  it('is not on the disk if another file system is mounted at its path', () => {
    const mounts = [foreign('/srv/d', { parent: 'disk' })];

    expect(plan({ mounts, dockerDirs: [trace('foreign:/srv/d')] })).toEqual({
      ...emptied,
      kept: ['/srv/d'],
    });
  });

  it('stays spared after a unit has removed the mount that led to it', () => {
    const earlier = [spare('docker', '/srv/d'), { ...spare('etcd', '/other'), disk: '/other' }];

    expect(planDiskResets('n1', createUsage({}), earlier)[0]?.spared).toEqual([earlier[0]]);
  });

  it('includes the volumes in its data root', () => {
    expect(
      plan({
        dockerDirs: [trace('disk:/srv/d')],
        volumeDirs: [trace('disk:/srv/d/volumes/db/_data')],
        volumeMetadata: [trace('disk:/srv/d/volumes/metadata.db')],
      }),
    ).toEqual({ ...emptied, spared: [spare('docker', '/srv/d')] });
  });

  it.each<[string, string[], string[]]>([
    ['/d/volumes/db/_data/wal', [], []],
    ['/d/volumes/db/_data', [], []],
    ['/d/volumes/db', ['/d/volumes/db/_data'], ['/d/volumes/db/opts.json']],
    ['/d/volumes', ['/d/volumes/db/_data'], ['/d/volumes/metadata.db', '/d/volumes/db/opts.json']],
  ])('excludes the contents of a volume on a disk at %s', (path, kept, untouched) => {
    const traceFile = (file: string) => trace(`${file.startsWith(path) ? 'disk' : 'root'}:${file}`);
    const usage = createUsage({
      disks: [{ ...disk, path, trace: traceFile(path) }],
      dockerDirs: [traceFile('/d')],
      volumeDirs: ['/d/volumes', '/d/volumes/db/_data'].map(traceFile),
      volumeMetadata: ['/d/volumes/metadata.db', '/d/volumes/db/opts.json'].map(traceFile),
    });
    const mounts = [bind('/data', path, { id: 'disk' })];

    expect(planDiskResets('n1', { ...usage, mounts })).toEqual([
      { path, spared: [], kept, untouched },
    ]);
  });

  it('may back a mount', () => {
    const dockerDirs = [trace('disk:/srv/d'), trace('disk:/srv/d2')];
    const mounts = [foreign('/merged', { backing: [trace('disk:/srv/d/layer')] })];

    expect(plan({ dockerDirs, mounts })?.spared).toHaveLength(2);
  });
});

it.each<Case>([
  [
    'has a directory on it',
    { storeDirs: [trace('root:/etcd'), trace('root:/link', 'disk:/srv/wal')] },
  ],
  ['will create a directory on it', { storeDirs: [missing('disk:/srv')] }],
  ['has a directory above it', { storeDirs: [trace('root:/')] }],
  ['has an open file on it', { storeDevices: ['7:1'] }],
])('spares the whole disk if etcd %s', (_, usage) => {
  const disks = [{ ...disk, trace: trace('root:/srv') }];

  expect(plan({ ...usage, disks })).toEqual({ ...emptied, spared: [spare('etcd', '/srv')] });
});

it.each(['dockerDirs', 'storeDirs'])(
  'keeps a link that leads off the disk to one of the %s',
  (key) => {
    expect(plan({ [key]: [trace('disk:/srv/link', 'root:/real')] })).toEqual({
      ...emptied,
      kept: ['/srv/link'],
    });
  },
);

it('keeps the sources and the mount points of nested bind mounts', () => {
  const mounts = [
    bind('/data/a b', '/app'),
    bind('/data/c', '/app/in', { id: 'inner', parent: 'bind' }),
  ];

  expect(plan({ mounts })).toEqual({ ...emptied, kept: ['/srv/a b', '/srv/c', '/srv/a b/in'] });
});

it.each<[...Case, string]>([
  [
    'it is unmounted, or another mount covers it',
    { disks: [{ ...disk, trace: trace('root:/srv') }] },
    'restart n1',
  ],
  [
    'the mount at /mnt needs /srv/image',
    { mounts: [foreign('/mnt', { backing: [trace('disk:/srv/image')] })] },
    'remove the mount at /mnt on n1',
  ],
])('refuses to empty a disk if %s', (reason, usage, remedy) => {
  expect(() => plan(usage)).toThrow(
    expect.objectContaining({
      message: `cannot empty the disk /srv of n1: ${reason}`,
      remedies: [expect.stringContaining(remedy)],
    }),
  );
});
