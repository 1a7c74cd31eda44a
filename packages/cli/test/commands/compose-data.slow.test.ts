// Tests on real nodes what happens to the files of a Compose project in power losses and edits. The tests run in order.
import { execFileSync, spawnSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Cluster } from '@corral/cluster';
import { hasDocker, useNodeImage } from '@corral/cluster/testing';
import { nodeImageReference } from '@corral/images';
import { reportNotTested } from '@corral/kit/testing';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createTempHome, runInProcess } from '../run-cli.js';

const [home, dir] = [createTempHome(afterAll), createTempHome(afterAll)];
const image = `corral-test/compose-data:${randomUUID().slice(0, 8)}`;
const hasCompose = spawnSync('docker', ['compose', 'version']).status === 0;
if (!hasCompose)
  reportNotTested('The data of Compose projects is not tested: "docker compose" is not installed');

const idle = { image, init: true, command: 'sleep infinity', restart: 'always' };
const services = {
  job: {
    image,
    command: ['sh', '-c', 'cat /src/version >/out/built'],
    volumes: ['./src:/src', './out:/out'],
  },
  db: {
    ...idle,
    depends_on: { job: { condition: 'service_completed_successfully' } },
    volumes: ['./out:/data', './server.conf:/server.conf'],
    configs: ['inline'],
  },
  peer: { ...idle, volumes: ['./server.conf:/server.conf', './site:/site'] },
};

async function corral(...args: string[]): Promise<string> {
  const environment = { PATH: process.env['PATH'] ?? '', HOME: process.env['HOME'] ?? '' };
  const { code, stdout, stderr } = await runInProcess(args, { home, cwd: dir, environment });
  if (code !== 0) throw new Error(`${stderr}${stdout}`);
  return args[0] === 'exec' ? stdout : `${stderr}${stdout}`;
}

const shell = (node: string, script: string): Promise<string> =>
  corral('exec', node, '--', 'docker', 'exec', node, 'sh', '-c', script);
const write = (file: string, text: string): void => writeFileSync(join(dir, file), `${text}\n`);

/** Builds an image from the node image's programs, so that its architecture and libraries fit. */
function buildImage(): void {
  const script = `programs=$(which sh cat sleep sync dd)
    tar -ch $(ldd $programs | grep -o '/[^ :]*' | sort -u) 2>/dev/null`;
  const args = ['run', '--rm', '--network=none', '--entrypoint=sh', nodeImageReference()];
  const input = execFileSync('docker', [...args, '-c', script], { maxBuffer: Infinity });
  execFileSync('docker', ['import', '-', image], { input });
}

describe.runIf(hasCompose && (await hasDocker()))('Compose data', { timeout: 180_000 }, () => {
  useNodeImage();

  beforeAll(async () => {
    for (const name of ['src', 'site']) mkdirSync(join(dir, name));
    write('src/version', 'v1');
    write('site/page', 'old');
    write('server.conf', 'level 1');
    write(
      'compose.yaml',
      JSON.stringify({ services, configs: { inline: { content: 'inline\n' } } }),
    );
    buildImage();
    await corral('up', `--compose=${dir}/compose.yaml`);
  }, 180_000);

  afterAll(async () => {
    for (const name of Cluster.list(home)) await Cluster.attach(home, name).down();
    execFileSync('docker', ['rmi', '--force', image]);
  }, 120_000);

  it('loses exactly the unsynced writes, together with the containers that share them', async () => {
    await shell(
      'db',
      'for dir in / /data; do echo synced >$dir/a; sync $dir/a; echo unsynced >$dir/b; done',
    );

    const fault = await corral('fault', 'power-loss', 'db');
    await corral('fault', 'heal', '--all');

    expect(fault).toMatch(/db \(worker\), job \(shares files\) lost power.*compose-shared\/out/);
    expect(fault).not.toContain('warning');
    const script = 'cat /inline /server.conf /data/built /a /b /data/a /data/b; true';
    await expect
      .poll(() => shell('db', script), { timeout: 60_000 })
      .toBe('inline\nlevel 1\nv1\nsynced\nsynced\n');
  });

  it('runs the edits on the host, also in a job', async () => {
    await shell('peer', 'echo uploaded >/site/upload');
    write('src/version', 'v2');
    write('server.conf', 'level 2');

    await corral('up');

    expect(await shell('db', 'cat /data/built /server.conf /a')).toBe('v2\nlevel 2\nsynced\n');
    expect(await shell('peer', 'cat /server.conf /site/upload')).toBe('level 2\nuploaded\n');
  });

  it('fails alone while nobody has written to the shared file', async () => {
    const cluster = Cluster.attach(home, 'default');

    const record = await cluster.powerLoss('peer');

    expect(record?.spec).toMatchObject({ node: 'peer' });
    expect(await shell('db', 'echo level 3 >/server.conf; cat /server.conf')).toBe('level 3\n');
    await corral('fault', 'heal', '--all');
    await expect
      .poll(() => shell('peer', 'cat /server.conf'), { timeout: 60_000 })
      .toBe('level 3\n');
  });

  it('refuses an edit of a file that a container has changed, before it starts a stopped cluster', async () => {
    await corral('stop');
    write('site/page', 'new');
    write('server.conf', 'level 4');

    await expect(corral('up')).rejects.toThrow(/changed both on the host and .*server\.conf/);
    expect(await corral('list')).toContain('stopped');

    write('server.conf', 'level 2');
    await corral('up');
    expect(await shell('peer', 'cat /site/page /server.conf')).toBe('new\nlevel 3\n');
  });

  it("starts over after a reset, and has never written to the host's directories", async () => {
    await corral('reset', '--yes');

    expect(await shell('db', 'cat /a /data/* /server.conf; true')).toBe('v2\nlevel 2\n');
    expect(readdirSync(join(dir, 'site'))).toEqual(['page']);
    expect(readdirSync(dir)).not.toContain('out');
  });

  it('blames its own disk if a container has filled it', async () => {
    const command = 'dd if=/dev/zero of=/large bs=1M count=64';
    write('full.yaml', JSON.stringify({ services: { big: { image, command } } }));

    await expect(
      corral('up', 'full', `--compose=${dir}/full.yaml`, '--disk=worker=/volumes:32M'),
    ).rejects.toThrow(/the disk that Corral gives big is full[^]*--disk worker=/);
  });
});
