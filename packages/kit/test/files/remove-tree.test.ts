// Tests that a directory that contains a mount point is left intact.
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { removeTree } from '../../src/files/remove-tree.js';

function createTempDir(): string {
  const dir = mkdtempSync(join(tmpdir(), 'corral-tree-'));
  onTestFinished(() => rmSync(dir, { recursive: true, force: true }));
  return dir;
}

const mountInfo = (path: string): string => `21 1 8:1 / ${path} rw - ext4 /dev/a rw\n`;

it.each(['', '/home/user'])(
  'refuses to remove a directory with a mount at the subpath "%s"',
  (mountPath) => {
    const dir = createTempDir();
    mkdirSync(join(dir, 'home', 'user'), { recursive: true });
    writeFileSync(join(dir, 'file'), '');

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

it('finds a mount if the path leads through a symlink', () => {
  const dir = createTempDir();
  mkdirSync(join(dir, 'real/a b/dev'), { recursive: true });
  symlinkSync('real', join(dir, 'link'));

  expect(() => removeTree(join(dir, 'link/a b'), mountInfo(`${dir}/real/a\\040b/dev`))).toThrow(
    `${dir}/real/a b/dev is mounted there`,
  );
});

it('removes only the link if the path is a symlink', () => {
  const dir = createTempDir();
  mkdirSync(join(dir, 'real/dev'), { recursive: true });
  symlinkSync('real', join(dir, 'link'));

  removeTree(join(dir, 'link'), mountInfo(`${dir}/real/dev`));

  expect(readdirSync(dir, { recursive: true })).toEqual(['real', 'real/dev']);
});
