// Tests the files of the layer store and of a node's data root, with a fake in place of `docker load`.
// shared-layers.slow.test.ts checks them against the real Docker.
import * as fs from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { DataRoot, digest, toHex } from '../../../../src/nodes/docker/layer-program/data-root.js';
import { linkImages } from '../../../../src/nodes/docker/layer-program/link-images.js';
import type { HostImage } from '../../../../src/nodes/docker/layer-program/protocol.js';
import { StoreDirectory } from '../../../../src/nodes/docker/layer-program/store-directory.js';
import { createTempDir } from '../../../support/temp-dir.js';
import { describeImage, loadLikeDocker, readMountedLayers } from './fake-docker.js';

const holder = 'cluster';

function createFixture() {
  const dir = createTempDir();
  const storeDir = join(dir, 'store');
  const store = new StoreDirectory(storeDir);
  const root = new DataRoot(join(dir, 'node'));
  /** Returns the number of layers that were unpacked. */
  const add = (image: HostImage, sync = (): void => undefined): number => {
    let count = 0;
    store.lease({ holder, imageId: image.id });
    store.fill(image, { load: (target) => void (count = loadLikeDocker(target, image)), sync });
    return count;
  };
  const link = (image: { name: string; id: string | undefined }, keepsExisting = false): boolean =>
    linkImages(store, root, { holder, images: [image], keepsExisting });
  return { storeDir, store, root, add, link };
}

describe('filling the store', () => {
  it('unpacks only the layers that it lacks', () => {
    const { store, add } = createFixture();
    const builds = ['base lib v1', 'base lib v1', 'base lib v2', 'other lib v2'];

    expect(builds.map((words) => add(describeImage(words)))).toEqual([3, 0, 1, 3]);
    expect(Object.keys(store.list().layerBytes)).toHaveLength(7);
  });

  it('publishes nothing before the files are on the disk', () => {
    const { store, add } = createFixture();
    const failSync = (): never => {
      throw new Error('I/O error');
    };

    expect(() => add(describeImage('base v1'), failSync)).toThrow('I/O error');

    expect(store.list()).toMatchObject({ images: [], unfinishedBytes: 0 });
    expect(store.list().layerBytes).toEqual({});
  });

  it('ignores and replaces the files of a fill that was killed', () => {
    const { storeDir, store, root, add, link } = createFixture();
    const image = describeImage('base v1');
    store.lease({ holder, imageId: image.id });
    loadLikeDocker(new DataRoot(join(storeDir, 'work/docker')), image);
    expect(store.list().unfinishedBytes).toBeGreaterThan(0);
    expect(link(image)).toBe(false);

    expect(add(image)).toBe(2);

    expect(link(image)).toBe(true);
    expect(readMountedLayers(root, image)).toEqual(image.diffIds);
  });

  it.each([
    ['another cluster', 'another', 3],
    ['a cluster that already has one', holder, 2],
  ])('counts a lease by %s as a use of that image only', (_, user, leaseCount) => {
    const { storeDir, store, add } = createFixture();
    const [image, sibling] = [describeImage('base v1'), describeImage('base v2')];
    for (const stored of [image, sibling]) {
      add(stored);
      fs.utimesSync(join(storeDir, 'images', toHex(stored.id)), 1, 1);
    }

    store.lease({ holder: user, imageId: image.id });

    const { images, leases } = store.list();
    expect(images.filter(({ usedAt }) => usedAt > 1_000).map(({ id }) => id)).toEqual([image.id]);
    expect(leases).toHaveLength(leaseCount);
  });
});

describe('removing an image', () => {
  it('keeps the layers that another image has', () => {
    const { store, root, add, link } = createFixture();
    const [old, current] = [describeImage('base v1'), describeImage('base v2')];
    for (const image of [old, current]) add(image);

    store.remove({ imageIds: [old.id], leases: [{ holder, imageId: old.id }] });

    expect(Object.keys(store.list().layerBytes)).toHaveLength(2);
    expect(store.list().leases).toEqual([{ holder, imageId: current.id }]);
    expect([link(old), link(current)]).toEqual([false, true]);
    expect(readMountedLayers(root, current)).toEqual(current.diffIds);
  });
});

describe('linking an image into a node', () => {
  it('stacks shared layers on those that the node has copied', () => {
    const { root, add, link } = createFixture();
    const image = describeImage('base lib v2');
    loadLikeDocker(root, describeImage('base'));
    add(image);

    expect(link(image)).toBe(true);

    expect(readMountedLayers(root, image)).toEqual(image.diffIds);
    expect(root.findImage('app:1')).toBe(image.id);
  });

  it('refuses an image whose lease was removed, because its layers could disappear', () => {
    const { store, root, add, link } = createFixture();
    const image = describeImage('base');
    add(image);
    store.remove({ imageIds: [], leases: [{ holder, imageId: image.id }] });

    expect(link(image)).toBe(false);
    expect(root.findImage('app:1')).toBeUndefined();
  });

  it('links the stored images that follow one that has to be copied', () => {
    const { store, root, add } = createFixture();
    const images = [describeImage('other', 'other:1'), describeImage('base v1')] as const;
    add(images[1]);

    expect(linkImages(store, root, { holder, images, keepsExisting: false })).toBe(false);

    expect(root.findImage('app:1')).toBe(images[1].id);
  });

  it('leaves a node with another storage driver to the copy', () => {
    const { root, add, link } = createFixture();
    const image = describeImage('base');
    add(image);
    fs.mkdirSync(join(root.dir, 'image/vfs'), { recursive: true });

    expect(link(image)).toBe(false);
    expect(root.listDrivers()).toEqual(['vfs']);
  });

  it('moves the name to a new build, unless the node is being healed', () => {
    const { root, add, link } = createFixture();
    const [old, current] = [describeImage('base v1'), describeImage('base v2')];
    for (const image of [old, current]) add(image);
    link(old);

    expect([link(current, true), root.findImage('app:1')]).toEqual([true, old.id]);
    expect([link(current), root.findImage('app:1')]).toEqual([true, current.id]);
  });

  it('accepts an image that the host lacks only if the node has it', () => {
    const { add, link } = createFixture();
    const image = describeImage('base');
    add(image);
    expect(link({ name: image.name, id: undefined })).toBe(false);

    link(image);

    expect(link({ name: image.name, id: undefined })).toBe(true);
  });

  it("recognizes its image by the host's ID, which differs with containerd's image store", () => {
    const { store, root, link } = createFixture();
    const image = describeImage('base');
    const hostImage = { ...image, id: digest('index') };
    const lease = { holder, imageId: hostImage.id };
    store.lease(lease);
    store.fill(hostImage, { load: (target) => void loadLikeDocker(target, image), sync() {} });
    link(hostImage);
    store.remove({ imageIds: [], leases: [lease] });

    expect([link(hostImage), root.findImage('app:1')]).toEqual([true, image.id]);
  });

  it.each([
    ['app', 'app', 'app:latest'],
    ['docker.io/library/app:1', 'app', 'app:1'],
    ['index.docker.io/team/app', 'team/app', 'team/app:latest'],
    ['library/team/app:1', 'library/team/app', 'library/team/app:1'],
    ['localhost:5000/app', 'localhost:5000/app', 'localhost:5000/app:latest'],
  ])('records the name %s as Docker does', (name, repository, reference) => {
    const { root, add, link } = createFixture();
    const image = describeImage('base', name);
    add(image);

    link(image);

    const text = fs.readFileSync(join(root.dir, 'image/overlay2/repositories.json'), 'utf8');
    expect(JSON.parse(text)).toEqual({ Repositories: { [repository]: { [reference]: image.id } } });
  });
});
