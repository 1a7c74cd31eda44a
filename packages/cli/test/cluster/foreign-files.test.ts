// Tests that `gc`, `down` and `up` leave alone what Corral did not create.
import { spawnSync } from 'node:child_process';
import { chmodSync, existsSync, mkdirSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { createTempHome, runInProcess } from '../run-cli.js';

const deadPid = spawnSync('true').pid;

const userFiles = {
  'home/clusters/README.md': 'x',
  'home/clusters/.git/HEAD': 'x',
  'home/clusters/production/apps.yaml': 'x',
  'home/clusters/terraform/plan.json': '{"format_version":"1.2"}',
  'home/clusters/staging/nodes/web/root/etc/hostname': 'web',
  'home/clusters/vault/secret': 'x',
  'home/clusters/tools/maker': '#!/bin/sh\n',
  [`home/clusters/.old.${deadPid}.backup/plan.json`]: '{}',
  [`home/tmp/corral-work.${deadPid}.backup/notes`]: 'x',
  [`tmp/corral-work.${deadPid}.backup/notes`]: 'x',
  [`tmp/corral-work.${deadPid}.notes/root/a`]: 'x',
  [`tmp/corral-${deadPid}-x/a`]: 'x',
  'tmp/corral-notes/a': 'x',
  'project/main.ts': 'x',
};

function createFixture(files: Readonly<Record<string, string>>) {
  const dir = createTempHome(onTestFinished);
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(dir, path)), { recursive: true, mode: 0o700 });
    writeFileSync(join(dir, path), text);
  }
  const environment = {
    TMPDIR: join(dir, 'tmp'),
    DOCKER_HOST: `unix://${join(dir, 'none.sock')}`,
    CORRAL_RUNTIME: 'process',
  };
  return {
    dir,
    corral: (...args: string[]) => runInProcess(args, { home: join(dir, 'home'), environment }),
    listFiles: () => readdirSync(dir, { recursive: true }).sort(),
  };
}

describe("the user's files", () => {
  it.each([
    ['gc', 'killed 0 processes; no partly created clusters\n'],
    ['down --all', 'no clusters\n'],
    ['ls -o name', ''],
  ])('are neither removed nor mentioned by `corral %s`', async (line, stdout) => {
    const { dir, corral, listFiles } = createFixture(userFiles);
    mkdirSync(join(dir, 'home/clusters/empty'));
    symlinkSync('../../project', join(dir, 'home/clusters/link'));
    symlinkSync('../project', join(dir, `tmp/corral-work.${deadPid}.abc123`));
    const before = listFiles();

    const result = await corral(...line.split(' '));

    expect(listFiles()).toEqual(before);
    expect(result).toMatchObject({ code: 0, stdout, stderr: '' });
  });

  it.each([
    ['down production', 3],
    ['down production --if-exists', 0],
    ['reset -n production', 3],
    ['node rm n1 -n production', 3],
    ['up production', 5],
    ['up production --recreate', 5],
    ['up production --dry-run', 5],
  ])('are kept by `corral %s`, which says why', async (line, code) => {
    const { dir, corral, listFiles } = createFixture(userFiles);
    const before = listFiles();

    const result = await corral(...line.split(' '));

    expect(listFiles()).toEqual(before);
    expect(result.code).toBe(code);
    expect(result.stderr).toContain(`Corral did not create ${dir}/home/clusters/production`);
    expect(result.stderr).not.toMatch(/^ *corral (up|down) production$|removes the cluster/m);
  });

  it.each(['.', '..', '../../project', '../../other/clusters/a', 'production/apps.yaml'])(
    'are out of reach for `corral down %s`',
    async (name) => {
      const { corral, listFiles } = createFixture({
        ...userFiles,
        'other/clusters/a/maker': '1\n',
      });
      const before = listFiles();

      const { code } = await corral('down', name);

      expect(listFiles()).toEqual(before);
      expect(code).toBe(3);
    },
  );
});

describe('`corral gc`', () => {
  it('does not remove the clusters that an abandoned temporary directory links to', async () => {
    const tempDir = `tmp/corral-work.${deadPid}.abc123`;
    const { dir, corral } = createFixture({
      'real/clusters/a/maker': '1\n',
      [`${tempDir}/b/x`]: '',
    });
    chmodSync(join(dir, tempDir), 0o1777);
    symlinkSync(join(dir, 'real'), join(dir, tempDir, 'a'));
    symlinkSync(join(dir, 'real/clusters'), join(dir, tempDir, 'b/clusters'));

    await corral('gc');

    expect(readdirSync(join(dir, 'tmp'))).toEqual([]);
    expect(existsSync(join(dir, 'real/clusters/a/maker'))).toBe(true);
  });

  it('reports a cluster that it cannot read, and removes the other garbage', async () => {
    const maker = `${deadPid}\n`;
    const { dir, corral } = createFixture({
      'home/clusters/a/maker': maker,
      'home/clusters/b/maker': maker,
    });
    // A loop fails for root too, unlike a missing permission.
    symlinkSync('plan.json', join(dir, 'home/clusters/a/plan.json'));

    const { code, stdout } = await corral('gc');

    expect(readdirSync(join(dir, 'home/clusters'))).toEqual(['a']);
    expect(code).toBe(0);
    expect(stdout).toContain(`clusters: b\nkept ${dir}/home/clusters/a: ELOOP`);
  });
});
