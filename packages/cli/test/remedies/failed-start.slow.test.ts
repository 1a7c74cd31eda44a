// Tests the remedies for a stopped cluster that cannot simply be started.
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { hasDocker, useNodeImage } from '@corral/cluster/testing';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { createTempHome } from '../run-cli.js';
import { runCommandLine } from './run-remedy.js';

vi.setConfig({ testTimeout: 180_000, hookTimeout: 120_000 });

const up = 'corral up a --central 1 --workers 0';
const ownResources = '--filter label=io.corral.home=$CORRAL_HOME';
const pruneNetwork = `docker network rm $(docker network ls -q ${ownResources})`;

/** `run` checks the exit code of a command line, and returns its output. */
function createHome() {
  const home = createTempHome(onTestFinished);
  const run = async (line: string, expectedCode = 0): Promise<string> => {
    const { code, stdout, stderr } = await runCommandLine(line, { home });
    expect(code, `${line}: ${stderr}`).toBe(expectedCode);
    return `${stdout}${stderr}`;
  };
  onTestFinished(async () => {
    await run('corral down --all');
  });
  return { home, run };
}

function findRemedy(output: string): string {
  return /^(?: +fix|next:) +(.*)/m.exec(output)?.[1] ?? 'false';
}

it('suggests the logs after a failed first boot, until the cluster has booted', async () => {
  const { home, run } = createHome();
  const writeConfig = (program: string): void => {
    const dropIn = { name: '50-prepare.conf', content: `[Service]\nExecStartPre=${program}\n` };
    const units = [{ name: 'etcd2.service', command: 'start', 'drop-ins': [dropIn] }];
    writeFileSync(
      join(home, 'node.yaml'),
      `#cloud-config\ncoreos:\n  units: ${JSON.stringify(units)}\n`,
    );
  };
  writeConfig('/bin/false');
  await run(`${up} --cloud-config central=${home}/node.yaml --keep-on-failure`, 1);
  const readNextStep = async (): Promise<string> =>
    findRemedy(await run('corral status a || true'));

  expect(await run(await readNextStep())).toContain('etcd2.service');
  writeConfig('/bin/true');
  await run('corral start a && corral stop a');
  expect(await readNextStep()).toBe('corral start a');
});

it('names the cluster in another home that has the same addresses', async () => {
  const [first, second] = [createHome(), createHome()];
  await first.run(`${up} && corral stop a`);
  cpSync(join(first.home, 'clusters/a/plan.json'), join(second.home, 'clusters/a/plan.json'));
  await second.run('corral start a');

  const output = await first.run('corral start a', 5);

  expect(output).toContain(`is in use by the cluster "a" in ${second.home}`);
  await first.run(findRemedy(output));
  await first.run('corral start a');
});

describe.runIf(await hasDocker())('a stopped container cluster', () => {
  useNodeImage();

  it('can be recreated after its containers and volumes were pruned', async () => {
    const { run } = createHome();
    await run(`${up} --runtime docker && corral stop a`);
    await run(`docker rm $(docker ps -aq ${ownResources}) && ${pruneNetwork}`);
    await run(`docker volume rm $(docker volume ls -q ${ownResources})`);

    const remedy = findRemedy(await run('corral start a', 1));

    expect(remedy).toContain('--recreate');
    await run(remedy);
  });

  it('keeps its data and addresses after its network was pruned and its subnet was taken', async () => {
    const [first, second] = [createHome(), createHome()];
    const inspect = `corral exec n1 -- sh -c 'cat /sys/class/net/eth0/address /kept; hostname -I'`;
    await first.run(`${up} --runtime docker && corral exec n1 -- sh -c 'echo data >/kept'`);
    const before = await first.run(inspect);
    await first.run(`corral stop a && ${pruneNetwork}`);
    const plan = readFileSync(join(first.home, 'clusters/a/plan.json'), 'utf8');
    await second.run(
      `${up} --runtime docker --subnet ${(JSON.parse(plan) as { subnet: string }).subnet}`,
    );
    await second.run('corral stop a');

    const output = await first.run('corral start a', 1);

    expect(output).toContain(`is in use by the cluster "a" in ${second.home}`);
    await first.run(findRemedy(output));
    await first.run('corral start a');
    expect(await first.run(inspect)).toBe(before);
  });
});
