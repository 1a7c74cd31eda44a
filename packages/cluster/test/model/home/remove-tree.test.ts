// Tests that a directory that contains a mount point is left intact.
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { removeTree } from '../../../src/model/home/remove-tree.js';
import { temporaryFolder } from '../../support/folder.js';

it.each(['', '/home/user'])('refuses to remove a directory with a mount at "%s"', (place) => {
  const folder = temporaryFolder();
  mkdirSync(join(folder, 'home', 'user'), { recursive: true });
  writeFileSync(join(folder, 'file'), '');
  const table = (path: string): string => `21 1 8:1 / ${path} rw - ext4 /dev/a rw\n`;

  expect(() => removeTree(folder, table(folder + place))).toThrow(
    expect.objectContaining({
      message: `${folder} cannot be removed: ${folder}${place} is mounted there`,
      remedies: ['run the command on the host, not on the node'],
    }),
  );
  expect(existsSync(join(folder, 'file'))).toBe(true);

  removeTree(folder, table(`${folder}-other`));
  expect(existsSync(folder)).toBe(false);
});
