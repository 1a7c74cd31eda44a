// Tests that a directory that contains a mount point is left intact.
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { removeTree } from '../../../src/model/state/remove-tree.js';
import { createTempDir } from '../../support/temp-dir.js';

it.each(['', '/home/user'])(
  'refuses to remove a directory with a mount at the subpath "%s"',
  (mountPath) => {
    const dir = createTempDir();
    mkdirSync(join(dir, 'home', 'user'), { recursive: true });
    writeFileSync(join(dir, 'file'), '');
    const mountInfo = (path: string): string => `21 1 8:1 / ${path} rw - ext4 /dev/a rw\n`;

    expect(() => removeTree(dir, mountInfo(dir + mountPath))).toThrow(
      expect.objectContaining({
        message: `${dir} cannot be removed: ${dir}${mountPath} is mounted there`,
        remedies: ['run the command on the host, not on the node'],
      }),
    );
    expect(existsSync(join(dir, 'file'))).toBe(true);

    removeTree(dir, mountInfo(`${dir}-other`));
    expect(existsSync(dir)).toBe(false);
  },
);
