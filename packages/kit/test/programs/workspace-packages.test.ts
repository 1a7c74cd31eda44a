import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import {
  findPackages,
  findPackagesWithDependencies,
  packageNames,
} from '../../src/programs/workspace-packages.js';

function createTree(files: Readonly<Record<string, object>>): string {
  const tree = mkdtempSync(join(tmpdir(), 'corral-packages-'));
  onTestFinished(() => rmSync(tree, { recursive: true }));
  for (const [file, content] of Object.entries(files)) {
    const path = join(tree, 'packages', file);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, JSON.stringify(content));
  }
  return tree;
}

it('finds packages by their manifests, and ignores what a moved package left behind', () => {
  const tree = createTree({
    'README.md': {},
    'cli/package.json': {},
    'cli/bin/package.json': {},
    'etcd/raft/package.json': {},
    'raft/dist/index.js': {},
    'images/node_modules/tar-stream/package.json': {},
  });

  expect([...findPackages(tree)]).toEqual([
    ['cli', 'packages/cli'],
    ['raft', 'packages/etcd/raft'],
  ]);
  expect(packageNames(tree)).toEqual(['cli', 'etcd/raft']);
});

it('follows dependencies across groups, and names a package that is missing', () => {
  const tree = createTree({
    'cli/package.json': { dependencies: { '@corral/grpc': '1', yaml: '1' } },
    'etcd/grpc/package.json': { dependencies: { '@corral/kit': '1' } },
    'etcd/raft/package.json': { dependencies: { '@corral/gone': '1' } },
    'kit/package.json': {},
  });

  expect(findPackagesWithDependencies(tree, ['cli'])).toEqual([
    'packages/cli',
    'packages/etcd/grpc',
    'packages/kit',
  ]);
  expect(() => findPackagesWithDependencies(tree, ['raft'])).toThrow('has no package gone');
});
