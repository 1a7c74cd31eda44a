import { mkdirSync, realpathSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { healthyMachineRule } from '../../../src/model/runtime/machine-faults.js';
import { NodeDisk } from '../../../src/nodes/machine/preload/node-disk.js';
import { createTempDir } from '../../support/temp-dir.js';

it('records no change in a mount for a power loss to undo', () => {
  const root = realpathSync(createTempDir());
  const [undoDir, mountPath] = [join(root, 'undo'), join(root, 'mounted')];
  for (const dir of [undoDir, mountPath]) mkdirSync(dir);
  const disk = new NodeDisk(
    { root, undoDir, mountPaths: [mountPath] },
    () => healthyMachineRule,
    () => 0,
  );

  expect(disk.create('mkdir', join(mountPath, 'new'))).toBeUndefined();
  expect(disk.create('mkdir', join(root, 'new'))).toBeDefined();
});
