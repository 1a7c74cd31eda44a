// Tests that the npm package contains the test runner plug-ins of `corral try`. The release archives
// and their images are built from that package.
import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';

const root = join(import.meta.dirname, '../..');
const pluginsDir = join(root, 'packages/try/fault-search/plugins');

it('bundles every test runner plug-in into the npm package', () => {
  const code = readFileSync(join(root, 'dist/programs/corral/main.cjs'), 'utf8');
  const plugins = readdirSync(pluginsDir, { recursive: true, encoding: 'utf8' }).filter(
    (path) => /\.\w+$/.test(path) && !/\.(d\.c?ts|pyc)$/.test(path),
  );

  expect(plugins).not.toEqual([]);
  // A bundled plug-in is a property whose name is its path, and whose value is its text.
  expect(plugins.filter((path) => !code.includes(`"${path}": `))).toEqual([]);
});
