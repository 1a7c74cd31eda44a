// Tests how a user's application meets a cluster: through a published port of a node, and from a
// container of its own.
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { get } from 'node:http';
import { createServer } from 'node:net';
import type { AddressInfo, Server } from 'node:net';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import type { Cluster } from '@corral/cluster';
import { useNodeImage } from '@corral/cluster/testing';
import { test } from 'corral/vitest';
import { describe, expect, onTestFinished } from 'vitest';
import { docker, killDaemon } from '../../support/docker.js';
import { canBoot, describeEachRuntime } from '../../support/each-runtime.js';

const corralBin = join(import.meta.dirname, '../../../packages/cli/bin/corral.js');
const pollOptions = { timeout: 60_000, interval: 50 };
/** (curl(1)) */
const curlCodes = { ok: 0, refused: 7, timeout: 28, reset: 56 };

async function corral({ folder, name }: Cluster, ...args: readonly string[]): Promise<string> {
  const env = { ...process.env, CORRAL_HOME: dirname(dirname(folder)), CORRAL_NAME: name };
  return (await promisify(execFile)(process.execPath, [corralBin, ...args], { env })).stdout;
}

/** Returns the HTTP status, or the code of the error. */
function request(port: number): Promise<number | string | undefined> {
  return new Promise((resolve) => {
    get(`http://localhost:${port}/version`, { agent: false }, (response) =>
      resolve(response.resume().statusCode),
    ).on('error', (error: NodeJS.ErrnoException) => resolve(error.code));
  });
}

async function occupyPort(port = 0): Promise<{ readonly server: Server; readonly port: number }> {
  const server = createServer();
  onTestFinished(() => void server.close());
  await once(server.listen(port, '127.0.0.1'), 'listening');
  return { server, port: (server.address() as AddressInfo).port };
}

describeEachRuntime('a published port of %s nodes', { timeout: 300_000 }, (runtime) => {
  const it = test.extend('spec', { runtime, central: 1, workers: 0, publish: ['2379'] });

  it('is open exactly while its node is up', async ({ cluster }) => {
    const port = cluster.published('n1', 2379).port;
    expect(await request(port)).toBe(200);
    expect(await corral(cluster, 'env')).toContain(`CORRAL_PUBLISHED_N1_2379=127.0.0.1:${port}`);

    await cluster.refuse('client', 'n1');
    expect(await request(port)).toBe(200);
    await cluster.refuse('client', 'n1', { published: true });
    expect(await request(port)).toBe('ECONNREFUSED');
    await cluster.heal();
    expect(await request(port)).toBe(200);

    await cluster.kill('n1');
    expect(await request(port)).toBe('ECONNREFUSED');
    await cluster.heal();
    expect(await request(port)).toBe(200);

    // The shutdown may end the command.
    await cluster.exec('n1', ['systemctl', 'poweroff']).catch(() => undefined);
    await expect.poll(() => request(port), pollOptions).toBe('ECONNREFUSED');
    await cluster.act('n1', 'reboot');
    expect(await request(port)).toBe(200);

    await killDaemon(cluster.folder);
    await cluster.start();
    expect(await request(port)).toBe(200);

    const workerPort = cluster.published(await cluster.addNode('worker'), 2379).port;
    expect(await request(workerPort)).toBe(200);
    await cluster.removeNode('w1');
    expect(await request(workerPort)).toBe('ECONNREFUSED');
    expect(() => cluster.published('w1', 2379)).toThrow('(published ports: n1:2379)');
  });

  it('can be added to a running cluster, and is reported while it is taken', async ({
    cluster,
  }) => {
    const { server, port } = await occupyPort();
    const publish = (): Promise<string> =>
      corral(cluster, 'up', cluster.name, '--publish', `n1=${port}:2380`);
    const problem = `cannot publish on localhost port ${port}: it is in use by`;

    await expect(publish()).rejects.toThrow(problem);
    server.close();
    await publish();
    await publish();
    expect(await request(port)).toBeTypeOf('number');

    await cluster.act('n1', 'stop');
    const intruder = await occupyPort(port);
    await cluster.act('n1', 'start');
    await expect
      .poll(() => corral(cluster, 'status'), pollOptions)
      .toContain(`localhost:${port} -> n1:2380  (${problem}`);
    intruder.server.close();
    await expect.poll(() => request(port), pollOptions).toBeTypeOf('number');
  });
});

describe.runIf(canBoot('docker'))("a user's container", { timeout: 300_000 }, () => {
  useNodeImage();

  const it = test.extend('spec', { runtime: 'docker' as const, central: 1, workers: 0 });

  it('joins with corral env --container, and is a client in link faults', async ({ cluster }) => {
    const envFile = join(cluster.folder, 'container.env');
    const text = await corral(cluster, 'env', '--container');
    writeFileSync(envFile, text);
    const [, network = ''] = /^CORRAL_NETWORK=(.*)/m.exec(text) ?? [];
    const { container } = await cluster.resolve('n1');
    const image = docker('inspect', '--format', '{{.Image}}', container ?? '');
    const flags = ['--network', network, '--env-file', envFile, '--entrypoint', 'sleep'];
    const id = docker('run', '--detach', '--rm', ...flags, image, '300');
    onTestFinished(() => void docker('rm', '--force', '--volumes', id));
    const curl = (path: string, seconds: number) => {
      const script = `curl -sv --noproxy '*' --max-time ${seconds} "$ETCD_ENDPOINTS${path}"`;
      const child = spawn('docker', ['exec', id, 'sh', '-c', script]);
      let log = '';
      child.stderr.on('data', (chunk) => (log += String(chunk)));
      return { getLog: () => log, code: once(child, 'exit').then(([code]) => code as number) };
    };

    const faults = {
      cut: () => cluster.partition('client', 'n1'),
      'delayed requests': () => cluster.slow('client', 'n1', { delayMs: 5_000 }),
      'delayed responses': () => cluster.slow('n1', 'client', { delayMs: 5_000 }),
      'limited requests': () => cluster.slow('client', 'n1', { bytesPerSecond: 20 }),
      'limited responses': () => cluster.slow('n1', 'client', { bytesPerSecond: 20 }),
      loss: () => cluster.drop('client', 'n1', { lossRatio: 1 }),
    };
    for (const [name, inject] of Object.entries(faults)) {
      await inject();
      expect(await curl('/version', 0.5).code, name).toBe(curlCodes.timeout);
      // Packet loss also hits the host's connections, including Corral's own.
      if (name !== 'loss') await cluster.waitFor.leader();
      await cluster.heal();
      expect(await curl('/version', 30).code, name).toBe(curlCodes.ok);
    }

    // If delayed packets stayed charged to their socket, its full buffer would block the sender.
    await cluster.slow('n1', 'client', { delayMs: 3_600_000 });
    const address = docker('exec', id, 'hostname', '-i');
    const send = `head -c 100000 /dev/zero | timeout 30 socat -u -b 1000 - UDP4-SENDTO:${address}:9,sndbuf=4096`;
    expect((await cluster.exec('n1', send)).code).toBe(0);
    await cluster.heal();

    await cluster.slow('client', 'n1', { delayMs: 10, bytesPerSecond: 10_000 });
    await cluster.slow('n1', 'client', { delayMs: 10, bytesPerSecond: 10_000 });
    const watch = curl('/v2/keys/never?wait=true', 60);
    await expect.poll(watch.getLog, pollOptions).toContain('200 OK');
    await cluster.refuse('client', 'n1');
    expect(await watch.code).toBe(curlCodes.reset);
    expect(await curl('/version', 30).code).toBe(curlCodes.refused);
  });
});
