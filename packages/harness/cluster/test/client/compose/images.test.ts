// Tests which images of a Compose project are built and pulled, against a fake engine and a fake Compose.
import { createHash } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Engine } from '@corral/images/engine';
import { expect, it, onTestFinished } from 'vitest';
import type { ComposeConfig, Service } from '../../../src/client/compose/config.js';
import { planImageSources } from '../../../src/client/compose/image-sources.js';
import { provideImages } from '../../../src/client/compose/images.js';
import type { ImageOptions } from '../../../src/client/compose/images.js';

const toImageId = (layers: readonly string[] = []): string =>
  `sha256:${createHash('sha256').update(layers.join()).digest('hex')}`;

/**
 * Each service's image has one layer, named "new", on top of its base in `bases`. As with Buildx Bake, one run of
 * Compose builds all images in parallel. The images in `present` have an older layer.
 */
async function provide(
  project: Omit<ComposeConfig, 'name'>,
  present: Readonly<Record<string, readonly string[]>> = {},
  bases: Readonly<Record<string, string>> = {},
  options: ImageOptions = {},
) {
  const host = new Map(Object.entries(present));
  const runs: string[] = [];
  const dial = ({ path }: { path: string }, respond: (error: unknown, info?: object) => void) => {
    const Layers = host.get(/^\/images\/(.*)\/json/.exec(path)?.[1] ?? '');
    // A label may differ between builds of the same files.
    const Config = { Labels: { run: runs.length } };
    const info = { Id: toImageId(Layers), RepoTags: [], Config, RootFS: { Layers } };
    respond(Layers ? null : { statusCode: 404 }, info);
  };
  const getImage = (id: string) => ({ tag: () => runs.push(`tag ${id}`) });
  const images = await provideImages(
    { name: 'app', ...project },
    {
      ...options,
      engine: { docker: { modem: { dial }, getImage } } as unknown as Engine,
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

const inline = (image: string, dockerfile: string, build: Service['build'] = {}): Service => ({
  image,
  build: { context: '/', dockerfile_inline: dockerfile, ...build },
});

it('builds unrelated images once, although all of them change', async () => {
  const services = Object.fromEntries(
    ['a', 'b', 'c'].map((name) => [name, inline(name, 'ARG V=1\nFROM node:$V\nRUN echo a b c')]),
  );

  const { runs } = await provide({ services }, { a: ['old'], b: ['old'], c: ['old'] });

  expect(runs).toEqual(['build a b c']);
});

it.each<[string, Service['build']]>([
  ['FROM b', {}],
  ['\ufefffrom --platform=$BUILDPLATFORM docker.io/library/b:latest as x\r\n', {}],
  ['FROM \\\n# A comment.\n  "b"', {}],
  ['# escape=`\nFROM `\n b', {}],
  ['FROM other-name:1', {}],
  ['FROM node\nCOPY --link --from=b / /', {}],
  ['FROM node\nRUN --mount=type=bind,from=b,target=/x true', {}],
  ['ARG X=1 BASE="b"\nFROM ${BASE}', {}],
  ['ARG BASE=node\nFROM $BASE', { args: { BASE: 'b' } }],
  ['ARG BASE\nFROM ${BASE:-b}', {}],
  ['ARG X=b\nARG BASE=$X:latest\nFROM $BASE', {}],
  ['FROM base', { additional_contexts: { base: 'docker-image://b' } }],
  ['FROM base', { additional_contexts: { base: 'service:b' } }],
])('builds an image once, after the one that %j uses with %j', async (dockerfile, build) => {
  const services = {
    a: inline('a', dockerfile, build),
    b: inline('b', 'FROM scratch', { tags: ['other-name:1'] }),
  };

  const { runs } = await provide({ services }, {}, { a: 'b' });

  expect(runs).toEqual(['build b', 'build a']);
});

it("reads a build's Dockerfile, and builds last if it cannot be read", async () => {
  const context = mkdtempSync(join(tmpdir(), 'corral-compose-'));
  onTestFinished(() => rmSync(context, { recursive: true }));
  writeFileSync(join(context, 'Dockerfile'), 'FROM c');
  writeFileSync(join(context, 'other'), 'FROM scratch');
  const services = {
    a: { image: 'a', build: { context: 'https://example.invalid/a.git' } },
    b: { image: 'b', build: { context } },
    c: { image: 'c', build: { context, dockerfile: 'other' } },
  };

  expect((await provide({ services })).runs).toEqual(['build c', 'build b', 'build a']);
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

it.each(['abc', 'acb', 'bac', 'bca', 'cab', 'cba'])(
  'brings the chain %s up to date after an edit of any of its images',
  async ([base = '', middle = '', top = '']) => {
    const services = { a: built('a'), b: built('b'), c: built('c') };

    for (let edits = 0; edits < 8; edits += 1) {
      const layers = [1, 2, 4].map((bit) => ((edits & bit) === 0 ? 'new' : 'old'));
      const present = { [base]: layers.slice(0, 1), [middle]: layers.slice(0, 2), [top]: layers };

      const { images } = await provide({ services }, present, { [middle]: base, [top]: middle });

      expect(images[top]?.layers, layers.join()).toEqual(['new', 'new', 'new']);
    }
  },
);

const build = { context: '/' };

it.each<[Service, Service, string, string]>([
  [{ build }, { build: { ...build, dockerfile: 'other' } }, 'build a b', 'app-a app-b'],
  [{ build }, { build, platform: 'linux/amd64' }, 'build a b', 'app-a app-b'],
  [{ build, image: 'x' }, { build, image: 'y' }, 'build a b', 'x y'],
  [
    { build, image: 'x' },
    { image: 'docker.io/library/x:latest' },
    'build a',
    'x docker.io/library/x:latest',
  ],
  [{ build, image: 'x' }, { image: 'x:1' }, 'pull b, build a', 'x x:1'],
  [{ image: 'x' }, { image: 'x' }, 'pull a', 'x x'],
  [{ image: 'x' }, { image: 'x', platform: 'linux/amd64' }, 'pull a, pull b', 'x x'],
  [{ image: 'x' }, { image: 'x', pull_policy: 'always' }, 'pull a, pull b', 'x x'],
])('provides the images of %j and %j with "%s"', (a, b, steps, names) => {
  const { pulls, builds, byService } = planImageSources({ name: 'app', services: { a, b } });

  const pullSteps = pulls.map(({ service }) => `pull ${service}`);
  const buildSteps =
    builds.length > 0 ? [`build ${builds.map(({ service }) => service).join(' ')}`] : [];
  expect([...pullSteps, ...buildSteps].join(', ')).toBe(steps);
  expect([...byService.values()].map(({ image }) => image).join(' ')).toBe(names);
});

it('gives each image that is pinned by a digest a tag of its own', async () => {
  const services = { a: { image: 'db@1' }, b: { image: 'db@2' } };

  const { runs, images } = await provide({ services }, { 'db@1': ['one'], 'db@2': ['two'] });

  expect(runs).toEqual([`tag ${toImageId(['one'])}`, `tag ${toImageId(['two'])}`]);
  expect(images['a']?.tag).not.toBe(images['b']?.tag);
});

it.each([
  ['a digest', (layer: string) => `db@${toImageId([layer])}`],
  ['an ID', (layer: string) => toImageId([layer])],
  ['a short ID', (layer: string) => toImageId([layer]).slice(7, 19)],
])('changes the tag when %s is edited, and restores it after a rollback', async (_, toName) => {
  const readTag = async (layer: string) => {
    const image = toName(layer);
    return (await provide({ services: { a: { image } } }, { [image]: [layer] })).images['a']?.tag;
  };

  const [first, edited, restored] = await Promise.all(['one', 'two', 'one'].map(readTag));

  expect(first).toMatch(/^corral-compose\/pinned:\w+$/);
  expect(edited).not.toBe(first);
  expect(restored).toBe(first);
});

it('changes nothing in a dry run, and pulls nothing if that is turned off', async () => {
  const services = { a: built('a'), b: { image: 'b' }, c: { image: 'db@1' } };
  const present = { 'db@1': ['one'] };

  const { runs, images } = await provide({ services }, present, {}, { dryRun: true });

  expect([runs, Object.values(images).flatMap(({ tag }) => tag ?? [])]).toEqual([[], []]);
  for (const dryRun of [true, false])
    await expect(provide({ services }, present, {}, { pull: false, dryRun })).rejects.toThrow(
      'cannot load b',
    );
});
