import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { findInstallation } from '../../../src/model/installation/installation.js';
import type { ClusterSpec } from '../../../src/model/plan/cluster-plan.js';
import { findEtcd, requireEtcd } from '../../../src/nodes/host/real-etcd.js';
import { createTempDir } from '../../support/temp-dir.js';

const spec = { name: 'e', central: 3, workers: 2, cloudConfigs: {}, ignoreUnknown: false };
const realEtcdSpec = { ...spec, store: 'etcd', runtime: 'process' } as const;

function createEtcdDir(script: string): string {
  const dir = join(createTempDir(), 'bin');
  mkdirSync(dir);
  writeFileSync(join(dir, 'etcd'), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  return dir;
}

const createEtcdWithVersion = (version: string, goVersion = 'go1.19.8'): string =>
  createEtcdDir(
    `echo 'etcd Version: ${version}'; echo 'Git SHA: 1'; echo 'Go Version: ${goVersion}'`,
  );

it('picks the first real etcd on PATH that is recent enough', async () => {
  const [corralEtcd, oldEtcd, suitableEtcd] = [
    createEtcdWithVersion('3.6.14', 'none (Node v20)'),
    createEtcdWithVersion('3.3.25'),
    createEtcdWithVersion('3.4.23'),
  ];

  const etcd = await findEtcd(realEtcdSpec, {
    PATH: [corralEtcd, oldEtcd, suitableEtcd, createEtcdWithVersion('3.5.1')].join(':'),
  });

  expect(etcd).toEqual({ file: join(suitableEtcd, 'etcd'), version: '3.4.23' });
});

it('explains why each etcd on PATH is unsuitable and suggests remedies', async () => {
  const dirs = [
    createEtcdWithVersion('3.6.14', 'none (Node v20)'),
    createEtcdWithVersion('3.3.25'),
    createEtcdDir('echo hello'),
  ];
  const [corralEtcd = '', oldEtcd = '', notEtcd = ''] = dirs;

  await expect(findEtcd(realEtcdSpec, { PATH: dirs.join(':') })).rejects.toMatchObject({
    code: 'E_UNSUPPORTED_SYSTEM',
    message:
      '--store etcd needs a real etcd, 3.4 or later, on this machine: ' +
      `${corralEtcd}/etcd is Corral's etcd, ${oldEtcd}/etcd is 3.3.25, ${notEtcd}/etcd is not etcd`,
    remedies: [
      'sudo apt-get install etcd-server  # on Debian and Ubuntu',
      'PATH=/PATH/TO/ETCD:$PATH corral up e --store etcd --runtime process  # uses an etcd from another directory',
      "corral up e --runtime process  # uses Corral's etcd",
    ],
  });
});

it.each(['etcd2', 'etcd'])(
  "recognizes Corral's own `%s` program by its version output",
  async (name) => {
    const { etcd, programs } = findInstallation();
    const program = programs[name] ?? etcd;
    const dir = createEtcdDir(`exec '${process.execPath}' '${program}' "$@"`);

    await expect(findEtcd(realEtcdSpec, { PATH: dir })).rejects.toThrow(
      `${dir}/etcd is Corral's etcd`,
    );
  },
);

it('requires the etcd binary to exist when the cluster starts again', () => {
  const existing = { file: join(createEtcdWithVersion('3.4.23'), 'etcd'), version: '3.4.23' };
  const missing = { ...existing, file: `${existing.file}-gone` };

  expect(() => requireEtcd({ name: 'e', etcd: existing })).not.toThrow();
  expect(() => requireEtcd({ name: 'e', etcd: missing })).toThrow(
    expect.objectContaining({
      code: 'E_UNSUPPORTED_SYSTEM',
      message: `"e" runs etcd 3.4.23 (${missing.file}), but that binary is missing or not executable`,
      remedies: [`put etcd 3.4.23 or later, or a symlink to it, at ${missing.file}`],
    }),
  );
});

it('validates `--set` against the flags that the etcd binary lists', async () => {
  const versions = "echo 'etcd Version: 3.6.1'; echo 'Go Version: go1.23'";
  const help = "echo '  --max-txn-ops'; echo '  --feature-gates'";
  const PATH = createEtcdDir(`[ "$1" = --help ] && { ${help}; exit; }; ${versions}`);
  const find = (set: ClusterSpec['set']) => findEtcd({ ...realEtcdSpec, set }, { PATH });

  await expect(find({ 'feature-gates': 'a', ETCD_MAX_TXN_OPS: 5 })).resolves.toBeDefined();
  await expect(find({ 'feature-gate': 'a' })).rejects.toMatchObject({
    code: 'E_CONFIG',
    message: '--set feature-gate=a: etcd 3.6.1 has no such setting; did you mean feature-gates?',
    remedies: ['corral up e --store etcd --set feature-gates=a --runtime process'],
  });
});
