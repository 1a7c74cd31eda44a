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

describe('a named volume', () => {
  it.each([
    ['two services', { a: mount(['one:/x']), b: mount(['one:/x']) }],
    ['two replicas', { a: { ...mount(['one:/x']), scale: 2 } }],
    ['two keys with the same name', { a: mount(['two:/x']), b: mount(['one:/x']) }],
  ])('is shared by %s, and is on no disk', (_, services) => {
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
  function createSite(): string {
    const dir = realpathSync(createTempDir());
    mkdirSync(join(dir, 'site/public'), { recursive: true });
    writeFileSync(join(dir, 'site/conf'), '');
    symlinkSync('site/public', join(dir, 'link'));
    return dir;
  }
  const plan = (texts: readonly string[]) =>
    planStorage({ name: 'app' }, mount(texts, createSite()), { name: '', config: {}, layers: [] });

  it.each([
    [['site:/a', 'site/public:/b:ro'], { '/a': '/volumes/_a', '/b': '/volumes/_a/public' }],
    [['link:/b', 'site:/a'], { '/a': '/volumes/_a', '/b': '/volumes/_a/public' }],
    [['site:/a', 'site/new:/b'], { '/a': '/volumes/_a', '/b': '/volumes/_a/new' }],
    [
      ['site:/a:ro', 'site/public:/b'],
      { '/a': '/mnt/compose/_a', '/a/public': '/volumes/_b', '/b': '/volumes/_b' },
    ],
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

  it.each([
    [['site:/a:ro', 'site/new:/b'], 'bind /b: its files do not appear at /a/new'],
    [['site:/a', 'site/conf:/b:ro'], 'site/conf needs "corral reset"'],
    [['site:/a', 'site/public:/b:ro'], 'site/public needs "corral reset"'],
  ])('%j cause a warning', (texts, text) => {
    const { warnings } = listFindings({ name: 'app', services: { a: mount(texts, createSite()) } });

    expect(warnings.join()).toContain(text);
  });

  it('cause no warning about a joined copy in a cluster of an older release', () => {
    const services = { a: mount(['site:/a', 'site/public:/b'], createSite()) };
    const stored = { files: [], sharesMounts: false, warnings: [] };

    expect(listFindings({ name: 'app', services }).warnings.join()).toContain("in the node's copy");
    expect(listFindings({ name: 'app', services }, stored).warnings.join()).not.toContain(
      "in the node's copy",
    );
  });
});

describe('a cluster of an older release', () => {
  const stored = { files: [], sharesMounts: false, warnings: [] };

  it('keeps its separate copies, with a warning', () => {
    const a = mount(['one:/x', 'nowhere:/y:ro']);
    const b = mount(['two:/x', 'nowhere:/y:ro']);
    const c = mount(['site:/a', 'site/public:/b'], '/nowhere');

    const { containers, warnings, sharesMounts } = translate({ a, b, c }, stored);

    expect(containers.map(({ diskPaths }) => Object.values(diskPaths))).toEqual([
      ['/volumes/one', '/volumes/nowhere'],
      ['/volumes/two', '/volumes/nowhere'],
      ['/volumes/_a', '/volumes/_b'],
    ]);
    expect(warnings).toEqual([expect.stringMatching(/^a, b, c: .*--recreate/)]);
    expect(sharesMounts).toBe(false);
  });

  it('becomes a current one if that moves no data', () => {
    expect(translate({ a: mount(['one:/x']) }, stored)).toMatchObject({
      sharesMounts: true,
      warnings: [],
    });
  });
});
