// Smoke tests for the distributed forms of coreos-cloudinit and corral.
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { allInstalled, allShipped, temporaryFolder } from './support/shipped.js';

it.each(allShipped('coreos-cloudinit'))(
  '%s: coreos-cloudinit validates and applies a cloud-config',
  async (_name, shipped) => {
    await using folder = await temporaryFolder();
    const file = join(folder.path, 'cloud-config.yaml');
    const root = join(folder.path, 'root');
    await mkdir(root);
    await writeFile(file, '#cloud-config\nwrite_files: [{path: /etc/a, content: here}]\n');

    const checked = await shipped.run('coreos-cloudinit', ['--validate', '--from-file', file]);
    const applied = await shipped.run('coreos-cloudinit', ['--from-file', file, '--root', root]);

    expect([checked, applied]).toMatchObject([{ code: 0 }, { code: 0 }]);
    expect(await readFile(join(root, 'etc/a'), 'utf8')).toContain('here');
  },
);

describe.each(allInstalled())('%s', { concurrent: true }, (_name, shipped) => {
  it('corral boots a cluster, reports its status and removes it', async () => {
    await using folder = await temporaryFolder();
    const home = { CORRAL_HOME: folder.path };
    const run = (...words: string[]) => shipped.run('corral', words, home);
    const size = ['--runtime', 'process', '--central', '1', '--workers', '1'];

    const up = await run('up', 'shipped', ...size);
    const read = await run('etcdctl', '-n', 'shipped', 'ls', '/');
    const status = await run('status', 'shipped', '-o', 'json');
    const down = await run('down', 'shipped');

    expect(
      [up, read, status, down].map(({ code }) => code),
      up.stderr,
    ).toEqual([0, 0, 0, 0]);
    expect(JSON.parse(status.stdout)).toMatchObject({ state: 'healthy' });
  });
});
