// Smoke tests for `coreos-cloudinit` and `corral` as they are distributed to users.
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import {
  installedDistributions,
  useDistributions,
  createTempDir,
} from './support/distributions.js';

it.each(useDistributions('coreos-cloudinit'))(
  '%s: coreos-cloudinit validates and applies a cloud-config',
  async (_name, distribution) => {
    await using tempDir = await createTempDir();
    const file = join(tempDir.path, 'cloud-config.yaml');
    const root = join(tempDir.path, 'root');
    await mkdir(root);
    await writeFile(file, '#cloud-config\nwrite_files: [{path: /etc/a, content: here}]\n');

    const validated = await distribution.run('coreos-cloudinit', [
      '--validate',
      '--from-file',
      file,
    ]);
    const applied = await distribution.run('coreos-cloudinit', [
      '--from-file',
      file,
      '--root',
      root,
    ]);

    expect([validated, applied]).toMatchObject([{ code: 0 }, { code: 0 }]);
    expect(await readFile(join(root, 'etc/a'), 'utf8')).toContain('here');
  },
);

describe.each(installedDistributions())('%s', { concurrent: true }, (_name, distribution) => {
  it('`corral` boots a cluster, reports its status and removes it', async () => {
    await using tempDir = await createTempDir();
    const env = { CORRAL_HOME: tempDir.path };
    const run = (...args: string[]) => distribution.run('corral', args, env);
    const clusterFlags = ['--runtime', 'process', '--central', '1', '--workers', '1'];

    const up = await run('up', 'shipped', ...clusterFlags);
    const list = await run('etcdctl', '-n', 'shipped', 'ls', '/');
    const status = await run('status', 'shipped', '-o', 'json');
    const down = await run('down', 'shipped');

    expect(
      [up, list, status, down].map(({ code }) => code),
      up.stderr,
    ).toEqual([0, 0, 0, 0]);
    expect(JSON.parse(status.stdout)).toMatchObject({ state: 'healthy' });
  });
});
