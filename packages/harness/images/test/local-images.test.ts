import { Readable } from 'node:stream';
import { describe, expect, it } from 'vitest';
import { findNodeImage } from '../src/index.js';
import { listImages, loadImage, removeImages } from '../src/local-images.js';
import { contentHash, findInstallDir } from '../src/sources.js';
import { catchClusterError } from './errors.js';
import { FakeEngine } from './fake-engine.js';

function imageSummary(
  name: string,
  tags: readonly string[] | null,
  overrides: object = {},
): unknown {
  return {
    Id: `sha256:${name}`,
    RepoTags: tags,
    Labels: { 'io.corral.image': name, 'io.corral.image.content': 'old' },
    Size: 1000,
    Created: 1_700_000_000,
    ...overrides,
  };
}

const currentHash = contentHash('node', findInstallDir());
const listRoutes = {
  'GET /images/json': {
    json: [
      imageSummary('root', ['corral/root:r1']),
      imageSummary('node', ['corral/node:old'], { Created: 1_600_000_000 }),
      imageSummary('node', [`corral/node:${currentHash}`, 'corral/node:latest'], {
        Labels: { 'io.corral.image': 'node', 'io.corral.image.content': currentHash },
      }),
      imageSummary('etcd2', ['corral/etcd2:latest']),
      // These two are not Corral's: a user's image derived from the node image, and the leftover of
      // a failed build.
      imageSummary('node', ['mine:1']),
      imageSummary('node', null),
    ],
  },
};
const deleteResponse = { status: 200, json: [] };

describe('listing images', () => {
  it('sorts Corral images by name and age, and marks the current one', async () => {
    await using fake = await FakeEngine.start(listRoutes);

    const images = await listImages(fake.engine);

    expect(
      images.map(({ references, current: isCurrent }) => [references.join(' '), isCurrent]),
    ).toEqual([
      ['corral/etcd2:latest', false],
      [`corral/node:${currentHash} corral/node:latest`, true],
      ['corral/node:old', false],
      ['corral/root:r1', false],
    ]);
    expect(images[0]).toMatchObject({ bytes: 1000, createdAt: '2023-11-14T22:13:20.000Z' });
    expect(JSON.parse(fake.requests[0]!.query['filters']!)).toEqual({ label: ['io.corral.image'] });
  });
});

describe('removing images', () => {
  it.each([
    ['its target name', 'etcd2', ['corral/etcd2:latest']],
    ['its tag', 'old', ['corral/node:old']],
    ['its full reference', 'corral/node:old', ['corral/node:old']],
    ['one of its two tags', currentHash, [`corral/node:${currentHash}`, 'corral/node:latest']],
  ])('removes an image by %s', async (_label, name, references) => {
    const deleteRoutes = references.map(
      (reference) => [`DELETE /images/${reference}`, deleteResponse] as const,
    );
    await using fake = await FakeEngine.start({
      ...listRoutes,
      ...Object.fromEntries(deleteRoutes),
    });

    const removedImages = await removeImages(fake.engine, { names: [name] });

    expect(removedImages).toEqual([{ references, bytes: 1000 }]);
    expect(fake.routes.slice(1)).toEqual(
      references.map((reference) => `DELETE /images/${reference}`),
    );
  });

  it('removes `corral/root` images last, and ignores images that are already gone', async () => {
    await using fake = await FakeEngine.start(listRoutes);

    await removeImages(fake.engine, { all: true });

    expect(fake.routes.slice(1)).toEqual([
      'DELETE /images/corral/etcd2:latest',
      `DELETE /images/corral/node:${currentHash}`,
      'DELETE /images/corral/node:latest',
      'DELETE /images/corral/node:old',
      'DELETE /images/corral/root:r1',
    ]);
  });

  it('also removes the alias that a killed build left on its base image', async () => {
    const alias = '127.0.0.1:65536/corral-base:1';
    await using fake = await FakeEngine.start({
      'GET /images/json': { json: [imageSummary('root', ['corral/root:r1', 'mine:1', alias])] },
    });

    await removeImages(fake.engine, { all: true });

    expect(fake.routes.slice(1)).toEqual([
      `DELETE /images/${alias}`,
      'DELETE /images/corral/root:r1',
    ]);
  });

  it('rejects an unknown name before removing anything', async () => {
    await using fake = await FakeEngine.start(listRoutes);

    const error = await catchClusterError(() =>
      removeImages(fake.engine, { names: ['old', 'mine'] }),
    );

    expect(error).toMatchObject({ code: 'E_IMAGE_MISSING', exitCode: 5 });
    expect(error.message).toBe('no Corral image is named mine');
    expect(error.remedies).toEqual(['corral image ls  # lists the images']);
    expect(fake.routes).toEqual(['GET /images/json']);
  });

  it('reports the message from Docker when a container uses the image', async () => {
    const message = 'conflict: image is being used by running container abc';
    await using fake = await FakeEngine.start({
      ...listRoutes,
      'DELETE /images/corral/etcd2:latest': { status: 409, json: { message } },
    });

    const error = await catchClusterError(() => removeImages(fake.engine, { names: ['etcd2'] }));

    expect(error.code).toBe('E_FAILED');
    expect(error.message).toBe(`cannot remove corral/etcd2:latest: ${message}`);
    expect(error.remedies[1]).toContain('corral down');
  });
});

describe('loading an archive', () => {
  /** The responses of a Docker daemon that loads `corral/node:latest` with the content hash `hash`. */
  const loadRoutes = (hash: string): Parameters<typeof FakeEngine.start>[0] => {
    const labels = { 'io.corral.image': 'node', 'io.corral.image.content': hash };
    return {
      'POST /images/load': { lines: [{ stream: 'Loaded image: corral/node:latest\n' }] },
      'GET /images/corral/node:latest/json': {
        json: { Id: 'i1', Size: 1, Config: { Labels: labels } },
      },
    };
  };

  it('returns the loaded references and whether each is current', async () => {
    await using fake = await FakeEngine.start({
      'POST /images/load': {
        lines: [
          { status: 'Loading layer' },
          { stream: `Loaded image: corral/node:${currentHash}\n` },
          { stream: 'Loaded image: corral/node:old\n' },
        ],
      },
    });

    const loaded = await loadImage(fake.engine, Readable.from([Buffer.from('tar')]));

    expect(loaded).toEqual([
      { reference: `corral/node:${currentHash}`, current: true },
      { reference: 'corral/node:old', current: false },
    ]);
    expect(fake.requests[0]!.body.toString()).toBe('tar');
  });

  it("recognizes the images that Podman reports on one line, with a registry's name", async () => {
    const names = `localhost/corral/node:${currentHash},docker.io/corral/node:old,localhost/app:1`;
    await using fake = await FakeEngine.start({
      'POST /images/load': { lines: [{ stream: `Loaded image: ${names}` }] },
    });

    const podman = { ...fake.engine, isPodman: true };

    const loaded = await loadImage(podman, Readable.from([Buffer.from('tar')]));

    expect(loaded).toEqual([
      { reference: `corral/node:${currentHash}`, current: true },
      { reference: 'corral/node:old', current: false },
      { reference: 'localhost/app:1', current: false },
    ]);
  });

  it("gives an image that Podman saved Corral's name on Docker", async () => {
    const name = `localhost/corral/node:${currentHash}`;
    await using fake = await FakeEngine.start({
      'POST /images/load': { lines: [{ stream: `Loaded image: ${name}` }] },
      [`POST /images/${name}/tag`]: { status: 201, json: undefined },
    });

    const loaded = await loadImage(fake.engine, Readable.from([Buffer.from('tar')]));

    expect(loaded).toEqual([{ reference: `corral/node:${currentHash}`, current: true }]);
    expect(fake.requests.at(-1)?.query).toEqual({ repo: 'corral/node', tag: currentHash });
  });

  it('restores the content hash tag of an up-to-date image that was saved as `latest`', async () => {
    await using fake = await FakeEngine.start({
      ...loadRoutes(currentHash),
      'POST /images/i1/tag': { status: 201, json: undefined },
    });

    const loaded = await loadImage(fake.engine, Readable.from([Buffer.from('tar')]));

    expect(loaded).toEqual([{ reference: 'corral/node:latest', current: true }]);
    expect(fake.requests.at(-1)).toMatchObject({
      route: 'POST /images/i1/tag',
      query: { repo: 'corral/node', tag: currentHash },
    });
  });

  it('does not retag an image from another source tree', async () => {
    await using fake = await FakeEngine.start(loadRoutes('other'));

    const loaded = await loadImage(fake.engine, Readable.from([Buffer.from('tar')]));

    expect(loaded).toEqual([{ reference: 'corral/node:latest', current: false }]);
    expect(await findNodeImage(fake.engine)).toBeUndefined();
  });

  it.each([
    ['is not an archive', [{ error: 'unexpected EOF' }], 'unexpected EOF'],
    [
      'has no tagged image',
      [{ stream: 'Loaded image ID: sha256:1\n' }],
      'contains no tagged image',
    ],
  ])('suggests `docker save` for input that %s', async (_label, lines, reason) => {
    await using fake = await FakeEngine.start({ 'POST /images/load': { lines } });

    const error = await catchClusterError(() => loadImage(fake.engine, Readable.from(['x'])));

    expect(error.code).toBe('E_FAILED');
    expect(error.message).toMatch(
      new RegExp(`^cannot load an image from the archive: .*${reason}`),
    );
    expect(error.remedies[0]).toContain('docker save');
  });
});
