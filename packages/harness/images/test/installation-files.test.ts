// Tests that the `cli` image contains the files that Corral needs at run time.
import { expect, it } from 'vitest';
import { listInstallationFiles } from '../src/installation-files.js';
import { createTestInstallation } from './installation.js';

it("replaces a release archive's bundled Node with a symlink to the image's Node", () => {
  using archive = createTestInstallation();
  archive.writeFile('node/bin/node', 'binary');

  const { files, links } = listInstallationFiles(archive.dir);

  expect(links).toContainEqual({ path: 'node/bin/node', target: '/usr/bin/node' });
  expect(files.map(({ path }) => path)).not.toContain('node/bin/node');
});
