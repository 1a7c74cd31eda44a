// Tests that the `cli` image contains the files that Corral needs at run time.
import { readFileSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join, relative } from 'node:path';
import { expect, it } from 'vitest';
import { listInstallationFiles } from '../src/installation-files.js';
import { createTestInstallation } from './installation.js';

const repoRoot = join(import.meta.dirname, '../../../..');

it('includes the main file of every included library', () => {
  const { files } = listInstallationFiles(repoRoot);
  const includedPaths = new Set(files.map(({ path }) => path));
  const manifestPaths = [...includedPaths].filter((path) =>
    /node_modules\/(@[^/]+\/)?[^/]+\/package\.json$/.test(path),
  );

  const missing = manifestPaths.flatMap((path) => {
    const { main } = JSON.parse(readFileSync(join(repoRoot, path), 'utf8')) as { main?: string };
    const libraryDir = join(repoRoot, dirname(path));
    if (main === undefined || main === '') return [];
    const entry = relative(
      repoRoot,
      createRequire(`${libraryDir}/`).resolve(join(libraryDir, main)),
    );
    return includedPaths.has(entry) ? [] : [entry];
  });

  expect(manifestPaths.length).toBeGreaterThan(50);
  expect(missing).toEqual([]);
});

it('includes the test runner plug-ins of a clone', () => {
  using clone = createTestInstallation();
  const plugin = 'packages/try/fault-search/plugins/python/a.py';
  clone.writeFile(plugin, 'pass');

  expect(listInstallationFiles(clone.dir).files.map(({ path }) => path)).toContain(plugin);
});

it("replaces a release archive's bundled Node with a symlink to the image's Node", () => {
  using archive = createTestInstallation();
  rmSync(join(archive.dir, 'tools'), { recursive: true });
  archive.writeFile('dist/bin/corral', '#!/bin/sh\n');
  archive.writeFile('node/bin/node', 'binary');

  const { files, links } = listInstallationFiles(archive.dir);

  expect(links).toContainEqual({ path: 'node/bin/node', target: '/usr/bin/node' });
  expect(files.map(({ path }) => path)).not.toContain('node/bin/node');
});
