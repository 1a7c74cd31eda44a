// Tests what `start`, `up` and `down` do with containers that were removed, paused or stopped behind Corral's back.
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { hasDocker, useNodeImage } from '@corral/cluster/testing';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { runCommandLine } from '../remedies/run-remedy.js';
import { createTempHome } from '../run-cli.js';

vi.setConfig({ testTimeout: 240_000, hookTimeout: 120_000 });

const ownResources = '--filter label=io.corral.home=$CORRAL_HOME';
const nodeFilter = (node: string): string =>
  `${ownResources} --filter label=io.corral.node=${node}`;
/** Does to one cluster what `docker system prune` does. */
const prune = `corral stop && docker rm $(docker ps -aq ${ownResources}) && docker network rm $(docker network ls -q ${ownResources})`;

/** `run` checks the exit code of a command line, and returns its output. */
function createHome() {
  const home = createTempHome(onTestFinished);
  const run = async (line: string, expectedCode = 0): Promise<string> => {
    const { code, stdout, stderr } = await runCommandLine(`cd ${home} && ${line}`, { home });
    expect(code, `${line}: ${stderr}`).toBe(expectedCode);
    return `${stdout}${stderr}`;
  };
  onTestFinished(async () => {
    await run('corral down --all');
  });
  return { home, run };
}

describe.runIf(await hasDocker())('a container cluster', () => {
  useNodeImage();

  it("keeps etcd's data if its containers are removed, but not if its volumes are", async () => {
    const { run } = createHome();
    await run('corral up --runtime docker --central 1 --workers 1 && corral etcdctl put key kept');

    await run(`${prune} && corral start`);
    expect(await run('corral etcdctl get key')).toContain('kept');
    await run('corral node add');

    await run(`docker rm -f $(docker ps -q ${nodeFilter('n1')})`);
    await run(`docker pause $(docker ps -q ${nodeFilter('w1')}) && corral up --runtime docker`);
    expect(await run('corral exec w1 -- etcdctl get key')).toContain('kept');

    await run(`docker rm -f $(docker ps -q ${nodeFilter('w1')})`);
    await run(`docker volume rm $(docker volume ls -q ${nodeFilter('w1')})`);
    expect(await run('corral start', 1)).toContain('w1 is damaged');
  });

  it('measures, keeps and resumes the volumes and services of a Compose project', async ({
    skip,
  }) => {
    skip(!existsSync('/bin/busybox'), 'this test builds its image from busybox-static');
    const { home, run } = createHome();
    const image = `corral-test/removed-containers:${process.pid}`;
    await run(`tar -c -C /bin busybox | docker import - ${image}`);
    onTestFinished(() => void execFileSync('docker', ['rmi', image]));
    const service = { image, command: ['/busybox', 'sleep', '999'], init: true };
    const services = {
      db: { ...service, volumes: ['own:/own', 'shared:/shared'] },
      web: { ...service, volumes: ['shared:/shared'] },
    };
    const project = { name: 'app', services, volumes: { own: {}, shared: {} } };
    writeFileSync(join(home, 'compose.yaml'), JSON.stringify(project));
    const inDb = 'corral exec db -- docker exec db /busybox';
    const measure = async (command: string): Promise<number> =>
      Number(/"bytes": *(\d+)/.exec(await run(`corral ${command} --dry-run -o json`))?.[1]) /
      2 ** 20;
    await run('corral up --compose compose.yaml');
    const emptyMiB = await measure('down');
    for (const dir of ['/own', '/shared', ''])
      await run(`${inDb} dd if=/dev/urandom of=${dir}/data bs=1M count=20`);

    expect(emptyMiB).toBeLessThan(500);
    // Until the data is synced, the figure lacks the metadata of the disks. Without one of the files, it would grow by 40.
    expect((await measure('down')) - emptyMiB).toBeGreaterThan(45);
    expect(await measure('node rm db')).toBeGreaterThan(40);
    await run(prune);
    expect((await measure('down')) - emptyMiB).toBeGreaterThan(45);

    await run('corral up --compose compose.yaml');
    await run(`${inDb} ls /own/data /shared/data /data`);

    await run('corral exec db -- docker kill db && corral start');
    await run(`${inDb} ls /own/data`);

    // A cluster of an earlier release has no state volumes.
    const planFile = join(home, 'clusters/default/plan.json');
    await run(
      `${prune} && docker volume rm $(docker volume ls -q ${ownResources} | grep -E 'state$|tokens$')`,
    );
    const plan = JSON.parse(readFileSync(planFile, 'utf8')) as object;
    writeFileSync(planFile, JSON.stringify({ ...plan, hasStateVolumes: undefined }));
    await run(`corral start && ${inDb} ls /own/data /shared/data`);
  });
});

it('does not start a cluster whose reset was interrupted, until it is reset again', async () => {
  const { home, run } = createHome();
  await run('corral up --runtime process --central 1 --workers 0');
  writeFileSync(join(home, 'clusters/default/resetting'), '');

  expect(await run('corral start', 1)).toMatch(/fix +corral reset -n default/);
  await run('corral stop && corral up', 1);
  await run('corral reset && corral start');
});
