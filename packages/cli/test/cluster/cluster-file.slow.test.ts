// Boots clusters from a cluster file.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { createTempHome, launcher, runInProcess } from '../run-cli.js';

function createProject() {
  const [home, cwd] = [createTempHome(onTestFinished), createTempHome(onTestFinished)];
  writeFileSync(
    join(cwd, 'node.yaml'),
    '#cloud-config\nhostname: from-file\ncoreos:\n  etcd2:\n    snapshot-count: 500\n',
  );
  writeFileSync(
    join(cwd, 'corral.yaml'),
    'name: app\ncentral: 1\nworkers: 0\ncloud-config: { n1: node.yaml }\n',
  );
  const corral = (...args: string[]) =>
    runInProcess(args, { home, cwd, environment: { CORRAL_HOME: home } });
  onTestFinished(async () => {
    await corral('down', '--all', '--yes');
  });
  return corral;
}

it('a bare `corral up` boots the cluster of the file, and recognizes it later', async () => {
  const corral = createProject();

  const { stdout, stderr } = await corral('up', '--mount', `${import.meta.dirname}:/opt/app`);

  expect(stdout, stderr).toContain('at /opt/app on all nodes, read-only');
  expect((await corral('up')).stdout).toContain('Unchanged');
  expect((await corral('status', 'app', '-o', 'name')).stdout).toBe('from-file\n');
});

it('`corral run --config` boots a temporary cluster from the file', async () => {
  const corral = createProject();

  const { stdout, stderr } = await corral(
    'run',
    '--config',
    'corral.yaml',
    '--',
    launcher,
    'status',
    '-o',
    'name',
  );

  expect(stdout, stderr).toBe('from-file\n');
});
