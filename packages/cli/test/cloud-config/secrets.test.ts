// Tests that `plan` and `diff` hide the secrets of a cloud-config, and that `export` keeps them in private files.
import { readFileSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { createTempHome, runInProcess } from '../run-cli.js';
import { writeStoppedCluster } from '../stopped-cluster.js';

const toConfig = (version: number): string => `#cloud-config
coreos:
  update: { server: "https://me:made-up-0@updates/" }
  units:
    - name: app.service
      command: start
      content: |
        [Service]
        Environment=PGPASSWORD=made-up-1 SECRET_KEY=made-up-2 MYSQL_PWD=made-up-3
        ExecStart=/opt/app-${version} made-up-1
        ExecStartPre=/usr/bin/docker login -u me -p made-up-4
`;

it.each(['diff old.yaml new.yaml', 'plan new.yaml', 'plan new.yaml -o json'])(
  '%s shows secrets only with --show-content',
  async (line) => {
    const home = createTempHome(onTestFinished);
    writeFileSync(join(home, 'old.yaml'), toConfig(1));
    writeFileSync(join(home, 'new.yaml'), toConfig(2));
    const args = ['cloud-config', ...line.split(' ')];

    const { stdout, stderr } = await runInProcess(args, { home });

    expect(stdout).toContain('(not shown)');
    expect(stdout + stderr).not.toContain('made-up');
    expect((await runInProcess([...args, '--show-content'], { home })).stdout).toContain(
      'made-up-4',
    );
  },
);

it('exports a cloud-config with its secrets, for only its owner to read', async () => {
  const home = createTempHome(onTestFinished);
  const planPath = join(writeStoppedCluster(home, 'idle'), 'plan.json');
  const plan = readFileSync(planPath, 'utf8');
  const text = '# password: made-up-1\\ncoreos: {units: [{name: etcd2.service, command: start}]}';
  writeFileSync(planPath, plan.replaceAll('#cloud-config\\n', `$&${text}`));

  const { code, stderr } = await runInProcess('export cloud-config --out out'.split(' '), { home });

  expect(code, stderr).toBe(0);
  const path = join(home, 'out', readdirSync(join(home, 'out'))[0] ?? '');
  expect(readFileSync(path, 'utf8')).toContain('made-up-1');
  expect(statSync(path).mode & 0o777).toBe(0o600);
});
