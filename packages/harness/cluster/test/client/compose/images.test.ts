// Tests which images of a Compose project are built and pulled, against a fake engine and a fake Compose.
import type { Engine } from '@corral/images/engine';
import { expect, it } from 'vitest';
import type { ComposeConfig } from '../../../src/client/compose/config.js';
import { provideImages } from '../../../src/client/compose/images.js';

/**
 * Each service's image has one layer, named "new", on top of its base in `bases`. As with Buildx Bake, one run of
 * Compose builds all images in parallel. The images in `present` have an older layer.
 */
async function provide(
  project: Omit<ComposeConfig, 'name'>,
  present: Readonly<Record<string, readonly string[]>> = {},
  bases: Readonly<Record<string, string>> = {},
) {
  const host = new Map(Object.entries(present));
  const runs: string[] = [];
  const dial = ({ path }: { path: string }, respond: (error: unknown, info?: object) => void) => {
    const Layers = host.get(/^\/images\/(.*)\/json/.exec(path)?.[1] ?? '');
    respond(Layers ? null : { statusCode: 404 }, { Config: {}, RootFS: { Layers } });
  };
  const images = await provideImages(
    { name: 'app', ...project },
    {
      engine: { docker: { modem: { dial } } } as unknown as Engine,
      cli: {
        provideImages(action, sources) {
          runs.push([action, ...sources.map(({ service }) => service)].join(' '));
          const before = new Map(host);
          if (sources.some(({ image }) => image in bases && !host.has(bases[image] ?? '')))
            return Promise.reject(new Error('no such base image'));
          for (const { image } of sources)
            host.set(image, [...(before.get(bases[image] ?? '') ?? []), 'new']);
          return Promise.resolve();
        },
      },
    },
  );
  return { runs, images: Object.fromEntries(images) };
}

const built = (image: string) => ({ image, build: { context: `/${image}` } });

it('builds an image from the current base images, even if those have no replicas', async () => {
  const services = {
    a: built('a'),
    b: { ...built('b'), scale: 0 },
    c: { ...built('c'), scale: 0 },
  };
  const present = { a: ['old', 'old', 'old'], b: ['old', 'old'], c: ['old'] };

  const { images } = await provide({ services }, present, { a: 'b', b: 'c' });

  expect(images).toEqual({
    a: expect.objectContaining({ layers: ['new', 'new', 'new'] }) as object,
  });
});

it('builds a chain of images on a host that has none of them, even without a cache', async () => {
  const uncached = (image: string) => ({ image, build: { context: `/${image}`, no_cache: true } });
  const services = { a: uncached('a'), b: uncached('b'), c: built('c') };

  const { images } = await provide({ services }, {}, { a: 'b', b: 'c' });

  expect(images['a']?.layers).toEqual(['new', 'new', 'new']);
});

it('reports a build that fails even when the others have succeeded', async () => {
  const services = { a: built('a'), b: built('b'), c: built('c') };

  await expect(provide({ services }, {}, { a: 'nowhere' })).rejects.toThrow('no such base image');
});

it('runs Compose once if no image changes', async () => {
  const { runs } = await provide(
    { services: { a: built('a'), b: built('b') } },
    { a: ['new'], b: ['new'] },
  );

  expect(runs).toEqual(['build a b']);
});

it('builds a shared image through the service that gives Compose the order', async () => {
  const services = {
    a1: built('a'),
    a2: { ...built('a'), depends_on: { b: { condition: 'service_started' } } },
    b: built('b'),
  };

  expect((await provide({ services })).runs[0]).toBe('build a2 b');
});

it("gives equal builds one image, with Compose's name for it", async () => {
  const service = { build: { context: '/' } };

  const { runs, images } = await provide({ separator: '_', services: { a: service, b: service } });

  expect(runs).toEqual(['build a']);
  expect(images).toMatchObject({ a: { tag: 'app_a' }, b: { tag: 'app_a' } });
});

it('pulls before it builds, and never pulls an image that it builds', async () => {
  const services = {
    a: { build: { context: '/' } },
    b: { image: 'app-a' },
    c: { image: 'c', pull_policy: 'always' },
    d: { image: 'd' },
  };

  expect((await provide({ services }, { c: [], d: [] })).runs).toEqual(['pull c', 'build a']);
});
