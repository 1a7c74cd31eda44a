// Tests which mounts of a Compose project see the same files.
import { mkdirSync, realpathSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import type { ComposeConfig, Service, Volume } from '../../../src/client/compose/config.js';
import { listFindings } from '../../../src/client/compose/findings.js';
import { planStorage } from '../../../src/client/compose/storage.js';
import { translateProject } from '../../../src/client/compose/translate.js';
import type { ComposePlan } from '../../../src/model/plan/compose-plan.js';
import { createTempDir } from '../../support/temp-dir.js';

/** Parses Compose's short syntax. With `dir`, the sources are paths in that directory. */
function mount(texts: readonly string[], dir?: string): Service {
  const volumes = texts.map((text): Volume => {
    const [source = '', target = '', mode] = text.split(':');
    return {
      target,
      read_only: mode === 'ro',
      ...(dir === undefined
        ? { type: 'volume', source }
        : { type: 'bind', source: join(dir, source), bind: {} }),
    };
  });
  return { volumes };
}

function translate(services: Required<ComposeConfig>['services'], stored?: ComposePlan) {
  const volumes = { one: { name: 'same' }, two: { name: 'same' } };
  const { workers, ...rest } = translateProject(
    { name: 'app', services, volumes },
    new Map(),
    stored,
  );
  return { ...rest, containers: workers.map(({ container }) => container) };
}

function createSite(): string {
  const dir = realpathSync(createTempDir());
  mkdirSync(join(dir, 'site/public'), { recursive: true });
  writeFileSync(join(dir, 'site/conf'), '');
  symlinkSync('site/public', join(dir, 'link'));
  return dir;
}

describe('a named volume', () => {
  it.each([
    ['two services', { a: mount(['one:/x']), b: mount(['one:/x']) }],
    ['two replicas', { a: { ...mount(['one:/x']), scale: 2 } }],
    ['two keys with the same name', { a: mount(['two:/x']), b: mount(['one:/x']) }],
  ])('is shared by %s, and is not on their own disks', (_, services) => {
    const { containers } = translate(services);

    const expected = [{ '/x': 'one' }, ['/x'], {}];
    expect(
      containers.map(({ sharedVolumes, sharedPaths, diskPaths }) => [
        sharedVolumes,
        sharedPaths,
        diskPaths,
      ]),
    ).toEqual([expected, expected]);
  });

  it('is no shared path of a container that only reads it', () => {
    const [reader] = translate({ a: mount(['one:/x:ro']), b: mount(['one:/y:ro']) }).containers;

    expect(reader?.sharedVolumes).toEqual({ '/x': 'one' });
    expect(reader).not.toHaveProperty('sharedPaths');
  });

  it('stays on the disk of its only container', () => {
    const off = { ...mount(['one:/x']), scale: 0 };

    const [only] = translate({ a: mount(['one:/x', 'two:/y']), off }).containers;

    expect(only?.diskPaths).toEqual({ '/x': '/volumes/one', '/y': '/volumes/one' });
  });
});

describe('bind mounts with overlapping sources', () => {
  const plan = (texts: readonly string[]) =>
    planStorage(
      { name: 'app' },
      mount(texts, createSite()),
      { name: '', config: {}, layers: [] },
      3,
    );

  it.each([
    [['site:/a', 'site/public:/b:ro'], { '/a': '/volumes/_a', '/b': '/volumes/_a/public' }],
    [['link:/b', 'site:/a'], { '/a': '/volumes/_a', '/b': '/volumes/_a/public' }],
    [['site:/a', 'site/new:/b'], { '/a': '/volumes/_a', '/b': '/volumes/_a/new' }],
    [
      ['site:/a:ro', 'site/public:/b'],
      { '/a': '/mnt/compose/_a', '/a/public': '/volumes/_b', '/b': '/volumes/_b' },
    ],
    [['site:/a:ro', 'site/new:/b'], { '/a': '/volumes/_a', '/b': '/volumes/_a/new' }],
    [
      ['site:/a', 'site/public:/a/public:ro'],
      { '/a': '/volumes/_a', '/a/public': '/mnt/compose/_a_public' },
    ],
    [
      ['site:/a:ro', 'site/public:/a/public'],
      { '/a': '/mnt/compose/_a', '/a/public': '/volumes/_a_public' },
    ],
  ])('%j show one version of each file', (texts, expected) => {
    const mounts = plan(texts).mounts as { Target: string; Source: string }[];

    expect(mounts.map(({ Target, Source }) => [Target, Source]).sort()).toEqual(
      Object.entries(expected),
    );
  });

  it('get their files even if the outer copy is older than they are', () => {
    const { entries } = plan(['site:/a', 'site/conf:/b:ro', 'site/new:/c']);

    expect(entries.map(({ source }) => source)).toEqual([
      '/mnt/compose/_a',
      '/mnt/compose/_a/conf',
      '',
    ]);
  });

  it.each([
    [['site:/a', 'site:/b'], ['/mnt/compose/_a']],
    [['site:/a:ro', 'site:/b:ro'], ['/mnt/compose/_a']],
    [['site:/b:ro', 'site:/a'], ['/mnt/compose/_b']],
    [['link:/a', 'site/public:/b'], ['/mnt/compose/_a']],
    [['site:/a', 'site/public:/b', 'site/public:/c'], ['/mnt/compose/_a']],
    [
      ['site/conf:/a:ro', 'link:/b', 'site/conf:/c:ro'],
      ['/mnt/compose/_a', '/mnt/compose/_b'],
    ],
  ])('%j mount each source on the node only once', (texts, nodePaths) => {
    expect(plan(texts).hostMounts.map((rule) => rule.split(':').at(-1))).toEqual(nodePaths);
  });

  it('are copied from the outside in', () => {
    const { entries } = plan(['site/public:/b', 'site:/a']);

    expect(entries.map(({ target }) => target)).toEqual(['/a', '/b']);
  });
});

describe('the bind mounts of several containers', () => {
  /** Returns what each container has at its shared paths, relative to the one shared copy. */
  function listShared(...mounts: readonly (readonly string[])[]) {
    const dir = createSite();
    const { containers, mount: rules } = translate(
      Object.fromEntries(mounts.map((texts, i) => [`s${i}`, mount(texts, dir)])),
    );
    const volumes = containers.flatMap(({ sharedVolumes = {} }) => Object.values(sharedVolumes));
    expect(new Set(volumes).size).toBeLessThan(2);
    // Whichever node is created first makes the copy.
    for (const [i, { copies = [] }] of containers.entries())
      for (const { source } of copies)
        expect(
          rules.filter((rule) => rule.startsWith(`w${i + 1}=`) && rule.endsWith(source)),
        ).toHaveLength(1);
    return containers.map(({ sharedDiskPaths = {} }) =>
      Object.entries(sharedDiskPaths).map(
        ([target, path]) => `${target}=${path.split('/data')[1]}`,
      ),
    );
  }

  it.each([
    ['the same directory', ['site:/a'], ['site:/b:ro'], [['/a='], ['/b=']]],
    ['a missing directory', ['new:/a'], ['new:/b:ro'], [['/a='], ['/b=']]],
    ['an inner directory', ['site:/a'], ['link:/b:ro'], [['/a='], ['/b=/public']]],
    ['an outer directory', ['site/public:/a'], ['site:/b:ro'], [['/a='], ['/b/public=']]],
    [
      'an outer directory of a missing one',
      ['site/new:/a'],
      ['site:/b:ro'],
      [['/a=/new'], ['/b=']],
    ],
    ['nothing that is only read', ['site:/a:ro'], ['site:/b:ro'], [[], []]],
    ['nothing of separate directories', ['site/public:/a'], ['site/conf:/b'], [[], []]],
    ['no hidden directory', ['site:/a', 'link:/a/public:ro'], ['link:/b:ro'], [[], []]],
  ])('share %s', (_, first, second, expected) => {
    expect(listShared(first, second)).toEqual(expected);
  });

  it('are shared by replicas, but not with a service that has none', () => {
    const a = mount(['site:/a'], createSite());

    expect(translate({ a: { ...a, scale: 2 } }).containers[0]?.sharedPaths).toEqual(['/a']);
    expect(translate({ a, off: { ...a, scale: 0 } }).containers[0]?.sharedPaths).toBeUndefined();
  });
});

describe('a cluster of an older release', () => {
  const stored = { files: [], layout: 1, warnings: [] } as const;

  it('keeps its separate copies, with a warning', () => {
    const a = mount(['one:/x', 'nowhere:/y:ro']);
    const b = mount(['two:/x', 'nowhere:/y:ro']);
    const c = mount(['site:/a', 'site/public:/b'], '/nowhere');

    const { containers, warnings, layout } = translate({ a, b, c }, stored);

    expect(containers.map(({ diskPaths }) => Object.values(diskPaths))).toEqual([
      ['/volumes/one', '/volumes/nowhere'],
      ['/volumes/two', '/volumes/nowhere'],
      ['/volumes/_a', '/volumes/_b'],
    ]);
    expect(warnings).toEqual([expect.stringMatching(/^a, b, c: .*--recreate/)]);
    expect(layout).toBe(1);
  });

  it('gets the second layout if that moves no data', () => {
    expect(translate({ a: mount(['one:/x']) }, stored)).toMatchObject({
      layout: 2,
      warnings: [],
    });
  });

  it('keeps a copy of a bind mount for each container, with a warning', () => {
    const a = { ...mount(['site:/a'], createSite()), scale: 2 };
    const second = { ...stored, layout: 2 } as const;

    const { containers } = translate({ a }, second);

    expect(containers.map(({ diskPaths, copies }) => [diskPaths['/a'], copies])).toEqual([
      ['/volumes/_a', undefined],
      ['/volumes/_a', undefined],
    ]);
    expect(listFindings({ name: 'app', services: { a } }, second).warnings.join()).toContain(
      '--recreate',
    );
  });
});
