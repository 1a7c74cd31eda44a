// Tests storing code built from a working tree on disk, and loading it as a module in the daemon.
import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import {
  codeBins,
  hashOf,
  listCode,
  readCode,
  removeCode,
  stampCode,
  writeCode,
  loadCode,
} from '../../../src/model/programs/code-files.js';
import { temporaryFolder } from '../../support/folder.js';

function newFolder(): string {
  const home = temporaryFolder();
  return join(home, 'dev');
}

describe('code files', () => {
  it('identifies code by a hash of its content', () => {
    const folder = newFolder();
    const one = stampCode('export const one = 1;\n');

    writeCode(folder, 'etcd2', one.text);

    expect(one.hash).toMatch(/^[0-9a-f]{12}$/);
    expect(stampCode('export const one = 1;\n')).toEqual(one);
    expect(stampCode('export const one = 2;\n').hash).not.toBe(one.hash);
    expect(hashOf(one.text)).toBe(one.hash);
    expect(listCode(folder)).toEqual({ etcd2: one.hash });
  });

  it('writes an executable file and replaces it on the next write', () => {
    const folder = newFolder();

    writeCode(folder, 'etcd2', stampCode('first').text);
    writeCode(folder, 'etcd2', stampCode('second').text);

    expect(statSync(join(folder, 'etcd2.mjs')).mode & 0o111).toBe(0o111);
    expect(readCode(folder, 'etcd2')).toBe(stampCode('second').text);
    expect(Object.keys(listCode(folder))).toEqual(['etcd2']);
  });

  it('provides a command of the same name until the code is removed', () => {
    const folder = newFolder();
    writeCode(folder, 'etcdctl', stampCode(`console.log('from the tree');\n`).text);

    const said = execFileSync(join(codeBins(folder), 'etcdctl'), { encoding: 'utf8' });
    removeCode(folder, 'etcdctl');

    expect(said).toBe('from the tree\n');
    expect(readdirSync(codeBins(folder))).toEqual([]);
  });

  it('lists unstamped code as unknown and ignores other files', () => {
    const folder = newFolder();
    writeCode(folder, 'etcd2', 'no stamp');
    writeFileSync(join(folder, 'notes.txt'), '');
    writeFileSync(join(folder, '.etcdctl.mjs'), '');

    expect(listCode(folder)).toEqual({ etcd2: 'unknown' });
  });

  it('removes code and tolerates missing files', () => {
    const folder = newFolder();
    removeCode(folder, 'etcd2');
    writeCode(folder, 'etcd2', stampCode('x').text);

    removeCode(folder, 'etcd2');

    expect(existsSync(join(folder, 'etcd2.mjs'))).toBe(false);
    expect(readCode(folder, 'etcd2')).toBeUndefined();
    expect(listCode(folder)).toEqual({});
    expect(listCode(join(folder, 'nowhere'))).toEqual({});
  });
});

describe('loading code in the daemon', () => {
  it('loads the latest written code, or else the installed module', async () => {
    const folder = newFolder();
    const installed = { answer: 0 };
    const load = async (): Promise<number> => (await loadCode(folder, 'tool', installed)).answer;
    const seen = [await load()];

    for (const answer of [1, 2]) {
      writeCode(folder, 'tool', stampCode(`export const answer = ${answer};\n`).text);
      seen.push(await load());
    }
    removeCode(folder, 'tool');
    seen.push(await load());

    expect(seen).toEqual([0, 1, 2, 0]);
  });
});
