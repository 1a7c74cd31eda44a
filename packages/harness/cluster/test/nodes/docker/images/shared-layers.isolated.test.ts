// Tests which clusters keep their images in the layer store, whatever is left of them in Docker.
import type { Engine } from '@corral/images/engine';
import { expect, it, vi } from 'vitest';
import { clusterLabel, leaseHolderLabel } from '../../../../src/nodes/docker/engine/labels.js';
import {
  listSharedLayers,
  removeSharedLayers,
} from '../../../../src/nodes/docker/images/shared-layers.js';
import type { StoreAccess } from '../../../../src/nodes/docker/images/layer-store.js';
import type { StoreContents } from '../../../../src/nodes/docker/layer-program/protocol.js';

const runCommand = vi.hoisted(() => vi.fn<(command: string, request: unknown) => StoreContents>());
const nodeImages = vi.hoisted(() => ({ current: undefined as string | undefined, used: '' }));
vi.mock('../../../../src/nodes/docker/images/layer-store.js', () => ({
  withLayerStore: ({ nodeImage }: StoreAccess, use: (run: typeof runCommand) => unknown) => {
    nodeImages.used = nodeImage;
    return use(runCommand);
  },
}));
vi.mock('@corral/images', async (importOriginal) => ({
  ...(await importOriginal<object>()),
  findNodeImage: () => nodeImages.current,
}));

/** The host has retagged one image, finds one only by its name, and has rebuilt one. */
vi.mock('../../../../src/nodes/docker/images/host-images.js', () => ({
  findHostImage: (_engine: unknown, name: string) =>
    ({ 'id-retagged': {}, indexed: { id: 'id-indexed' }, rebuilt: { id: 'newer' } })[name],
}));

const clusters = [
  { name: 'booting', hasNetwork: true },
  { name: 'running', hasNetwork: true, nodeState: 'running' },
  { name: 'stopped', hasNetwork: true, nodeState: 'exited' },
  { name: 'stopped-without-network', hasNetwork: false, nodeState: 'exited' },
  { name: 'deleted', hasNetwork: false },
];
const liveNames = clusters.map(({ name }) => name).filter((name) => name !== 'deleted');
const toLease = (name: string) => ({ holder: `holder-${name}`, imageId: `image-${name}` });
const toResource = ({ name }: { readonly name: string }) => ({
  Labels: { [clusterLabel]: name, [leaseHolderLabel]: toLease(name).holder },
});

/** Each cluster has leased an image of its own. Like Docker, this lists stopped containers only on request. */
function createEngine(): Engine {
  runCommand.mockReturnValue({
    images: clusters.map(({ name }) => ({
      name,
      id: toLease(name).imageId,
      layers: [name],
      usedAt: 0,
    })),
    leases: clusters.map(({ name }) => toLease(name)),
    layerBytes: Object.fromEntries(clusters.map(({ name }) => [name, 1])),
    unfinishedBytes: 0,
  });
  const docker = {
    getVolume: () => ({ inspect: () => ({}) }),
    listImages: () => [{ Id: 'node' }],
    listNetworks: () => clusters.filter(({ hasNetwork }) => hasNetwork).map(toResource),
    listContainers: ({ all = false }) =>
      clusters
        .filter(({ nodeState }) => (all ? nodeState !== undefined : nodeState === 'running'))
        .map(toResource),
  };
  return { docker } as unknown as Engine;
}

it('removes an image and its lease only if its cluster has neither a network nor a node', async () => {
  const { kept } = await removeSharedLayers(createEngine(), 'all');

  expect(kept.map(({ name }) => name)).toEqual(liveNames);
  expect(runCommand).toHaveBeenLastCalledWith('remove', {
    imageIds: ['image-deleted'],
    leases: [toLease('deleted')],
  });
});

it('lists a cluster as the user of an image while it has a network or a node', async () => {
  const layers = await listSharedLayers(createEngine());

  expect(layers?.images.map((image) => image.clusters)).toEqual([
    ...liveNames.map((name) => [name]),
    [],
  ]);
});

it.each([
  ['corral/node:current', 'corral/node:current'],
  [undefined, 'newest'],
])(
  "opens the store with this build's image (%s), or else with another node image",
  async (current, expected) => {
    const engine = createEngine();
    const listImages = () => [{ Id: 'derived' }, { Id: 'newest', RepoTags: ['corral/node:other'] }];
    Object.assign(engine.docker, { listImages });
    nodeImages.current = current;

    await listSharedLayers(engine);
    expect(nodeImages.used).toBe(expected);

    nodeImages.used = '';
    await removeSharedLayers(engine, 'stale');
    expect(nodeImages.used).toBe(expected);
  },
);

it.each([
  ['excess', false, []],
  ['stale', false, ['gone', 'rebuilt']],
  ['all', false, ['gone', 'rebuilt', 'indexed', 'retagged']],
  ['all', true, ['gone', 'rebuilt', 'indexed', 'retagged']],
] as const)('selects for the scope %s, with dryRun=%s, %j', async (scope, dryRun, expected) => {
  const [engine, remove] = [createEngine(), vi.fn()];
  Object.assign(engine.docker, { getVolume: () => ({ inspect: () => ({}), remove }) });
  const names = ['retagged', 'indexed', 'rebuilt', 'gone'];
  const images = names.map((name, usedAt) => ({ name, id: `id-${name}`, layers: [], usedAt }));
  runCommand
    .mockClear()
    .mockReturnValue({ images, leases: [], layerBytes: {}, unfinishedBytes: 0 });

  const { removed } = await removeSharedLayers(engine, scope, { dryRun });

  expect(removed.map(({ name }) => name)).toEqual(expected);
  expect(runCommand.mock.calls.slice(1)).toEqual(
    dryRun ? [] : [['remove', { imageIds: expected.map((name) => `id-${name}`), leases: [] }]],
  );
  expect(remove, 'the volume is removed').toHaveBeenCalledTimes(scope === 'all' && !dryRun ? 1 : 0);
});
