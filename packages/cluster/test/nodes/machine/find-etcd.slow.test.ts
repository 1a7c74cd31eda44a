// Tests which `etcd` on PATH is accepted as a real one, using shell scripts as fakes.
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, it } from 'vitest';
import { findInstallation } from '../../../src/model/programs/installation.js';
import type { ClusterSpec } from '../../../src/model/plan/cluster-plan.js';
import { findEtcd, requireEtcd } from '../../../src/nodes/machine/real-etcd.js';
import { temporaryFolder } from '../../support/folder.js';

const spec = { name: 'e', central: 3, workers: 2, cloudConfigs: {}, ignoreUnknown: false };
const asked = { ...spec, store: 'etcd', runtime: 'process' } as const;

/** Creates a directory for PATH whose `etcd` runs `script`. */
function folderWith(text: string): string {
  const folder = join(temporaryFolder(), 'bin');
  mkdirSync(folder);
  writeFileSync(join(folder, 'etcd'), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
  return folder;
}

const says = (version: string, by = 'go1.19.8'): string =>
  folderWith(`echo 'etcd Version: ${version}'; echo 'Git SHA: 1'; echo 'Go Version: ${by}'`);

it('picks the first real etcd on PATH that is recent enough', async () => {
  const [own, old, fit] = [says('3.6.14', 'none (Node v20)'), says('3.3.25'), says('3.4.23')];

  const found = await findEtcd(asked, { PATH: [own, old, fit, says('3.5.1')].join(':') });

  expect(found).toEqual({ file: join(fit, 'etcd'), version: '3.4.23' });
});

it('explains why each candidate is unsuitable and suggests remedies', async () => {
  const folders = [says('3.6.14', 'none (Node v20)'), says('3.3.25'), folderWith('echo hello')];
  const [own = '', old = '', other = ''] = folders;

  await expect(findEtcd(asked, { PATH: folders.join(':') })).rejects.toMatchObject({
    code: 'E_UNSUPPORTED_SYSTEM',
    message:
      '--store etcd needs a real etcd, 3.4 or later, on this machine: ' +
      `${own}/etcd is Corral's etcd, ${old}/etcd is 3.3.25, ${other}/etcd is not etcd`,
    remedies: [
      'sudo apt-get install etcd-server  # on Debian and Ubuntu',
      'PATH=/PATH/TO/ETCD:$PATH corral up e --store etcd --runtime process  # uses an etcd from another directory',
      "corral up e --runtime process  # uses Corral's etcd",
    ],
  });
});

it.each(['etcd2', 'etcd'])(
  'recognizes the Corral %s program by its version output',
  async (name) => {
    const own = findInstallation().programs['etcd2'] ?? '';
    const program = join(dirname(own), `${name}.js`);
    const folder = folderWith(`exec '${process.execPath}' '${program}' "$@"`);

    await expect(findEtcd(asked, { PATH: folder })).rejects.toThrow(
      `${folder}/etcd is Corral's etcd`,
    );
  },
);

it('requires the etcd binary to exist when the cluster starts again', () => {
  const there = { file: join(says('3.4.23'), 'etcd'), version: '3.4.23' };
  const gone = { ...there, file: `${there.file}-gone` };

  expect(() => requireEtcd({ name: 'e', etcd: there })).not.toThrow();
  expect(() => requireEtcd({ name: 'e', etcd: gone })).toThrow(
    expect.objectContaining({
      code: 'E_UNSUPPORTED_SYSTEM',
      message: `"e" runs etcd 3.4.23 (${gone.file}), but that binary is missing or not executable`,
      remedies: [`put etcd 3.4.23 or later, or a symlink to it, at ${gone.file}`],
    }),
  );
});

it('validates --set against the flags that the etcd binary lists', async () => {
  const versions = "echo 'etcd Version: 3.6.1'; echo 'Go Version: go1.23'";
  const help = "echo '  --max-txn-ops'; echo '  --feature-gates'";
  const PATH = folderWith(`[ "$1" = --help ] && { ${help}; exit; }; ${versions}`);
  const find = (set: ClusterSpec['set']) => findEtcd({ ...asked, set }, { PATH });

  await expect(find({ 'feature-gates': 'a', ETCD_MAX_TXN_OPS: 5 })).resolves.toBeDefined();
  await expect(find({ 'feature-gate': 'a' })).rejects.toMatchObject({
    code: 'E_CONFIG',
    message: '--set feature-gate=a: etcd 3.6.1 has no such setting; did you mean feature-gates?',
    remedies: ['corral up e --store etcd --set feature-gates=a --runtime process'],
  });
});
