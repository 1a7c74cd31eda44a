import { expect, it } from 'vitest';
import { planRemoval, unusedBytesMax } from '../../../../src/nodes/docker/images/removal-plan.js';
import type { StoreContents } from '../../../../src/nodes/docker/layer-program/protocol.js';

/** Three such layers fit into the limit, and four do not. */
const bytes = unusedBytesMax / 4 + 1;

/** Each image has the layer `base` and one of its own. Later images were used more recently. */
function createStore(ids: readonly string[], leases: StoreContents['leases']): StoreContents {
  return {
    images: ids.map((id, usedAt) => ({ id, name: id, layers: ['base', id], usedAt })),
    leases,
    layerBytes: Object.fromEntries(['base', ...ids].map((layer) => [layer, bytes])),
    unfinishedBytes: 0,
  };
}

it('keeps the images of live clusters whatever their size, and drops the leases of the others', () => {
  const ids = ['a', 'b', 'c', 'd', 'e', 'f'];
  const leases = ids.map((imageId) => ({ imageId, holder: imageId === 'f' ? 'gone' : 'live' }));

  const plan = planRemoval(createStore(ids, leases), new Set(['live']), () => false);

  expect(plan).toMatchObject({ imageIds: ['f'], leases: [leases[5]], freedBytes: bytes });
});

it('removes the least recently used images above the limit, and counts a layer once', () => {
  const plan = planRemoval(createStore(['a', 'b', 'c', 'd'], []), new Set(), () => true);

  expect(plan).toMatchObject({ imageIds: ['b', 'a'], freedBytes: 2 * bytes });
});

it('does not count the layers that are in use toward the limit', () => {
  const store = createStore(['a', 'b', 'c', 'd', 'e'], [{ holder: 'live', imageId: 'a' }]);

  expect(planRemoval(store, new Set(['live']), () => true).imageIds).toEqual(['b']);
});

it('frees what an interrupted fill has left', () => {
  const store = { ...createStore([], []), unfinishedBytes: 7 };

  expect(planRemoval(store, new Set(), () => true).freedBytes).toBe(bytes + 7);
});
