// Tests storing code built from a working tree on disk, and loading it as a module in the daemon.
import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import {
  codeBinDir,
  parseCodeHash,
  listCode,
  readCode,
  removeCode,
  addHashAndSourceMap,
  writeCode,
  loadCode,
} from '../../../src/model/installation/code-files.js';
import { createTempDir } from '../../support/temp-dir.js';

function createDevDir(): string {
  const home = createTempDir();
  return join(home, 'dev');
}

describe('code files', () => {
  it('identifies code by a hash of its content', () => {
    const dir = createDevDir();
    const stamped = addHashAndSourceMap('export const one = 1;\n');

    writeCode(dir, 'etcd2', stamped.text);

    expect(stamped.hash).toMatch(/^[0-9a-f]{12}$/);
    expect(addHashAndSourceMap('export const one = 1;\n')).toEqual(stamped);
    expect(addHashAndSourceMap('export const one = 2;\n').hash).not.toBe(stamped.hash);
    expect(parseCodeHash(stamped.text)).toBe(stamped.hash);
    expect(listCode(dir)).toEqual({ etcd2: stamped.hash });
  });

  it('writes the code as an executable file, and replaces it on the next write', () => {
    const dir = createDevDir();

    writeCode(dir, 'etcd2', addHashAndSourceMap('first').text);
    writeCode(dir, 'etcd2', addHashAndSourceMap('second').text);

    expect(statSync(join(dir, 'etcd2.mjs')).mode & 0o111).toBe(0o111);
    expect(readCode(dir, 'etcd2')).toBe(addHashAndSourceMap('second').text);
    expect(Object.keys(listCode(dir))).toEqual(['etcd2']);
  });

  it('provides an executable named after the program until its code is removed', () => {
    const dir = createDevDir();
    writeCode(dir, 'etcdctl', addHashAndSourceMap(`console.log('from the tree');\n`).text);

    const output = execFileSync(join(codeBinDir(dir), 'etcdctl'), { encoding: 'utf8' });
    removeCode(dir, 'etcdctl');

    expect(output).toBe('from the tree\n');
    expect(readdirSync(codeBinDir(dir))).toEqual([]);
  });

  it('lists code without a hash as "unknown", and ignores unrelated files', () => {
    const dir = createDevDir();
    writeCode(dir, 'etcd2', 'no stamp');
    writeFileSync(join(dir, 'notes.txt'), '');
    writeFileSync(join(dir, '.etcdctl.mjs'), '');

    expect(listCode(dir)).toEqual({ etcd2: 'unknown' });
  });

  it('removes code and tolerates missing files', () => {
    const dir = createDevDir();
    removeCode(dir, 'etcd2');
    writeCode(dir, 'etcd2', addHashAndSourceMap('x').text);

    removeCode(dir, 'etcd2');

    expect(existsSync(join(dir, 'etcd2.mjs'))).toBe(false);
    expect(readCode(dir, 'etcd2')).toBeUndefined();
    expect(listCode(dir)).toEqual({});
    expect(listCode(join(dir, 'nowhere'))).toEqual({});
  });
});

describe('loading code in the daemon', () => {
  it('loads the most recently written code, and falls back to the installed module', async () => {
    const dir = createDevDir();
    const installed = { value: 0 };
    const load = async (): Promise<number> => (await loadCode(dir, 'tool', installed)).value;
    const results = [await load()];

    for (const value of [1, 2]) {
      writeCode(dir, 'tool', addHashAndSourceMap(`export const value = ${value};\n`).text);
      results.push(await load());
    }
    removeCode(dir, 'tool');
    results.push(await load());

    expect(results).toEqual([0, 1, 2, 0]);
  });
});
