// Tests the layer store that release 1746ee59 wrote. It opens a copy of the files, because the engine has only one
// store, which the clusters of other tests use.
import { execFileSync } from 'node:child_process';
import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { DataRoot } from '../../../../src/nodes/docker/layer-program/data-root.js';
import { linkImages } from '../../../../src/nodes/docker/layer-program/link-images.js';
import { StoreDirectory } from '../../../../src/nodes/docker/layer-program/store-directory.js';
import { createTempDir } from '../../../support/temp-dir.js';

const corpusDir = join(import.meta.dirname, '../../../../../../../e2e/corpus/released');
const image = {
  name: 'corral-test/released:1746ee59',
  id: 'sha256:3db88e2d8d4715be8a5835a117d2b950fe6af5315c8419209743c2d7ee4aa882',
};
const lease = { holder: '2027-01-04T21:36:59.995Z', imageId: image.id };
const lower = '506a3041f0a46c99015e4a47e5dc77fcd6a24a2eaa98b8be98684892a3f993a8';
const upper = 'b8d36d0f7913d03701b87e54da38797ecaa121a12ded9d95b4abf3ce30695707';

function extractStore() {
  const dir = createTempDir();
  execFileSync('tar', ['-xzf', join(corpusDir, '1746ee59.tar.gz'), '-C', dir, 'layers']);
  return { dir, store: new StoreDirectory(join(dir, 'layers')) };
}

describe('shared layers stored by release 1746ee59', () => {
  it('are listed with their image and its lease', () => {
    expect(extractStore().store.list()).toMatchObject({
      images: [{ ...image, layers: [lower, upper] }],
      leases: [lease],
      layerBytes: { [lower]: 21, [upper]: 15 },
    });
  });

  it('are linked into a node under the stored lease', () => {
    const { dir, store } = extractStore();
    const root = new DataRoot(join(dir, 'node'));
    const request = { holder: lease.holder, images: [image], keepsExisting: false };

    expect(linkImages(store, root, request)).toBe(true);

    const read = (...names: string[]): string => readFileSync(join(root.dir, ...names), 'utf8');
    const readInLayer = (layer: string, path: string): string =>
      read('overlay2', read('image/overlay2/layerdb/sha256', layer, 'cache-id'), 'diff', path);
    expect(root.findImage(image.name)).toBe(image.id);
    expect(readInLayer(lower, 'srv/greeting')).toBe('from the lower layer\n');
    expect(readInLayer(upper, 'var/db/initial')).toBe('from the image\n');
  });

  it('stay until their image is removed', () => {
    const { dir, store } = extractStore();
    const listLayers = (): string[] => readdirSync(join(dir, 'layers/layers')).sort();

    store.remove({ imageIds: [], leases: [] });
    expect(listLayers()).toEqual([lower, upper]);

    store.remove({ imageIds: [image.id], leases: [lease] });
    expect(listLayers()).toEqual([]);
    expect(store.list()).toMatchObject({ images: [], leases: [] });
  });
});
