// Checks which layers may import which. A package declares its layer with an nx tag in its
// package.json.
import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { packageNames } from '@corral/kit';
import { expect, it } from 'vitest';

/**
 * The other layers that each layer may import. `rules` must stay pure, so it may not import `base`,
 * which provides the clock and sockets.
 */
const allowedImports: Readonly<Record<string, readonly string[]>> = {
  base: [],
  rules: [],
  store: ['base', 'rules'],
  coreos: ['base', 'rules', 'store'],
  harness: ['base', 'rules', 'store', 'coreos'],
  faces: ['base', 'rules', 'store', 'coreos', 'harness'],
  testing: ['base', 'rules', 'store', 'coreos', 'harness'],
};

type Manifest = {
  readonly nx?: { readonly name?: string; readonly tags?: readonly string[] };
  readonly dependencies: Readonly<Record<string, string>>;
};

const root = join(import.meta.dirname, '../..');
const names = packageNames(root);
const read = (...path: string[]): string => readFileSync(join(root, 'packages', ...path), 'utf8');
const readManifest = (name: string): Manifest => JSON.parse(read(name, 'package.json')) as Manifest;
const layerOf = (name: string): string =>
  readManifest(name)
    .nx?.tags?.find((tag) => tag.startsWith('layer:'))
    ?.slice('layer:'.length) ?? '';

function listDependencies(name: string): readonly string[] {
  const declared = Object.keys(readManifest(name).dependencies).flatMap(
    (dependency) => /^@corral\/(.+)/.exec(dependency)?.[1] ?? [],
  );
  const imported = readdirSync(join(root, 'packages', name, 'src'), {
    recursive: true,
    encoding: 'utf8',
  })
    .filter((file) => /\.tsx?$/.test(file))
    .flatMap((file) => [
      ...read(name, 'src', file).matchAll(/\b(?:from |import ?\(?)'@corral\/([\w-]+)/g),
    ])
    .map(([, dependency = '']) => dependency);
  return [...new Set([...declared, ...imported])];
}

it.each(names)('the package `%s` declares a layer and imports only from allowed layers', (name) => {
  const layer = layerOf(name);
  const allowed = [layer, ...(allowedImports[layer] ?? [])];

  expect(readManifest(name).nx?.name).toBe(name);
  expect(Object.keys(allowedImports)).toContain(layer);
  expect(listDependencies(name).filter((other) => !allowed.includes(layerOf(other)))).toEqual([]);
});

it('packages/README.md lists every package once, with its layer', () => {
  const rows = [...read('README.md').matchAll(/^\| \[([\w-]+)\]\(\1\/README\.md\) +\| (\w+) /gm)];
  const listedLayers = rows.map(([, name = '', layer = '']) => `${name}: ${layer}`);

  expect(listedLayers.sort()).toEqual(names.map((name) => `${name}: ${layerOf(name)}`).sort());
});
