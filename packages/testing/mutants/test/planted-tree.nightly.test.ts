// A program that cannot start in the copy would fail its tests, and every bug would count as caught.
import { realpathSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { makeTempDir, removeTempDir } from '@corral/kit/temporary';
import { expect, it, onTestFinished } from 'vitest';
import { copyWorkingTree } from '../src/live/planted-tree.js';

it("copies the packages that a node's programs load, because a node sees only the copy", () => {
  const tree = realpathSync(makeTempDir());
  onTestFinished(() => removeTempDir(tree));

  copyWorkingTree(tree);

  const fastify = createRequire(join(tree, 'packages/coreos/fleet/bin/fleetd.js')).resolve(
    'fastify',
  );
  expect(fastify).toContain(tree);
  expect(createRequire(fastify).resolve('@fastify/error')).toContain(tree);
});
