// Checks which packages may import which. Each entry of packages/ is a layer: either one package, or a
// group whose packages may import each other. .oxlintrc.json keeps the pure packages pure.
import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { findPackages } from '@corral/kit';
import { expect, it } from 'vitest';

/** The layers directly below each layer. A layer may import these, and everything that they may. */
const lowerLayers: Readonly<Record<string, readonly string[]>> = {
  kit: [],
  etcd: ['kit'],
  proxy: ['etcd'],
  'kv-raft': ['proxy'],
  'discovery-service': ['kv-raft'],
  coreos: ['etcd'],
  cloudinit: ['coreos'],
  harness: ['cloudinit', 'discovery-service'],
  try: ['harness'],
  web: ['harness'],
  cli: ['try', 'web'],
  testing: ['harness'],
};

type Manifest = {
  readonly name: string;
  readonly nx?: { readonly name?: string };
  readonly dependencies: Readonly<Record<string, string>>;
};

const root = join(import.meta.dirname, '../..');
const packages = findPackages(root);
const read = (...path: string[]): string => readFileSync(join(root, ...path), 'utf8');
const readManifest = (dir: string): Manifest => JSON.parse(read(dir, 'package.json')) as Manifest;
const layerOf = (name: string): string | undefined => packages.get(name)?.split('/')[1];

function listAllowedLayers(layer: string): readonly string[] {
  return [layer, ...(lowerLayers[layer] ?? []).flatMap(listAllowedLayers)];
}

function listDependencies(dir: string): readonly string[] {
  const declared = Object.keys(readManifest(dir).dependencies).flatMap(
    (dependency) => /^@corral\/(.+)/.exec(dependency)?.[1] ?? [],
  );
  const imported = readdirSync(join(root, dir, 'src'), { recursive: true, encoding: 'utf8' })
    .filter((file) => /\.tsx?$/.test(file))
    .flatMap((file) => [
      ...read(dir, 'src', file).matchAll(/\b(?:from |import ?\(?)'@corral\/([\w-]+)/g),
    ])
    .map(([, dependency = '']) => dependency);
  return [...new Set([...declared, ...imported])];
}

it.each([...packages])(
  'the package `%s` imports only from its own and lower layers',
  (name, dir) => {
    const layer = layerOf(name) ?? '';
    const allowed = listAllowedLayers(layer);

    expect(Object.keys(lowerLayers)).toContain(layer);
    expect(
      listDependencies(dir).filter((other) => !allowed.includes(layerOf(other) ?? '')),
    ).toEqual([]);
  },
);

it.each([...packages])('the package `%s` is named after its directory', (name, dir) => {
  expect(readManifest(dir)).toMatchObject({ name: `@corral/${name}`, nx: { name } });
});

it('packages/README.md lists every package once', () => {
  const rows = read('packages/README.md').matchAll(/^\| \[[\w-]+\]\(([\w/-]+)\/README\.md\)/gm);

  expect([...rows].map(([, dir]) => `packages/${dir}`).sort()).toEqual(
    [...packages.values()].sort(),
  );
});
