// Tests features that need nodes with their own operating system, such as the article's
// core-01.yaml, Docker inside a node and all unit types. Also tests how Docker resources are
// isolated and cleaned up.
import { spawn } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { request } from 'node:http';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Cluster, collectGarbage, recoverClusters } from '@corral/cluster';
import { errorMessage, poll, systemClock } from '@corral/kit';
import { describe, expect, it, onTestFinished } from 'vitest';
import { docker, keeperOf, killKeeper, onEngine } from '../../support/on-engine.js';
import { articleFile } from '../../support/article.js';
import { World, runtimes } from '../../support/world.js';

const runtime = 'docker';
const corral = join(import.meta.dirname, '../../../packages/cli/bin/corral.js');

/** Sends an HTTP GET, and returns the response body or the error message. */
function ask(url: string): Promise<string> {
  return new Promise((resolve) => {
    const asked = request(url, (response) => {
      let text = '';
      response.setEncoding('utf8');
      response.on('data', (chunk: string) => (text += chunk));
      response.on('end', () => resolve(text));
    });
    asked.on('error', (error) => resolve(errorMessage(error)));
    asked.end();
  });
}

describe.runIf(runtimes.includes('docker'))('nodes on the Docker runtime', () => {
  it("boots the article's core-01.yaml with Docker running inside the node", async () => {
    const cloudConfigs = { central: articleFile('core-01.yaml') };
    await using world = await World.boot({ runtime, central: 1, workers: 0, cloudConfigs });
    const sh = (script: string) => world.run('core-01', ['sh', '-c', script]);

    const [node] = (await world.cluster.status()).nodes;
    const name = await sh('hostname');
    const file = await sh("stat -c '%a %U' /etc/conf.d/nfs; cat /etc/conf.d/nfs");
    const listens = await sh("ss -Hltn | awk '{print $4}'");
    const inner = await sh('curl -s http://127.0.0.1:2375/info');
    const journal = await sh('journalctl -o cat -u "user-cloudinit*" --no-pager');
    const access = world.cluster.access(await world.cluster.resolve('core-01'), process.env);
    const fromHere = (await access.dockerHost()).replace('tcp:', 'http:');
    const ping = await ask(`${fromHere}/_ping`);

    expect(node?.name).toBe('core-01');
    expect(node?.clientUrls).toHaveLength(2);
    expect(name.stdout).toBe('core-01\n');
    expect(file.stdout).toBe('644 root\nOPTS_RPC_MOUNTD=""\n');
    for (const port of [2375, 2379, 2380, 4001, 7001]) {
      expect(listens.stdout).toMatch(new RegExp(`:${port}$`, 'm'));
    }
    const info = JSON.parse(inner.stdout) as {
      readonly RegistryConfig: { readonly InsecureRegistryCIDRs: readonly string[] };
    };
    expect(info.RegistryConfig.InsecureRegistryCIDRs).toContain('0.0.0.0/0');
    expect(ping).toBe('OK');
    // The article's SSH key is invalid. That is logged, but does not stop the boot.
    expect(journal.stdout).toMatch(/SSH key of user core is not valid: "121313dqx1e123e12…"/);
    const units = new Map(node?.units.map((unit) => [unit.name, unit]));
    expect(units.get('etcd2.service')?.state).toBe('active');
    expect(units.get('docker-tcp.socket')?.state).toBe('active');
    expect(units.get('docker.service')?.state).toBe('active');
    expect(units.get('fleet.service')?.state).toBe('active');
  });

  it("runs a cloud-config's timer, socket and oneshot units", async () => {
    const central = {
      file: 'units.yaml',
      // This custom etcd2.service uses Type=notify, as CoreOS's did. The oneshot also checks that
      // /tmp and /run allow executables.
      text: `#cloud-config
write_files:
  - path: /tmp/once
    permissions: '0755'
    content: |
      #!/bin/sh
      [ "$0" = /run/once ] || { cp "$0" /run/once && exec /run/once; }
      etcdctl set /once "$(hostname)" >/var/lib/once
coreos:
  etcd2:
    initial-cluster: one=http://$private_ipv4:2380
    name: one
    initial-advertise-peer-urls: http://$private_ipv4:2380
    listen-peer-urls: http://$private_ipv4:2380
    listen-client-urls: http://0.0.0.0:2379
    advertise-client-urls: http://$private_ipv4:2379
  units:
    - name: etcd2.service
      command: start
      content: |
        [Service]
        User=etcd
        Type=notify
        TimeoutStartSec=20
        Environment=ETCD_DATA_DIR=/var/lib/etcd2
        ExecStart=/usr/bin/etcd2
    - name: tick.timer
      command: start
      content: |
        [Timer]
        OnActiveSec=50ms
        AccuracySec=10ms
    - name: tick.service
      content: |
        [Service]
        Type=oneshot
        ExecStart=/bin/sh -c 'echo ticked >/var/lib/ticked'
    - name: echo.socket
      command: start
      content: |
        [Socket]
        ListenStream=7777
        Accept=yes
    - name: echo@.service
      content: |
        [Service]
        ExecStart=/bin/sh -c 'printf "HTTP/1.0 200 OK\\r\\n\\r\\nheard"'
        StandardInput=socket
        StandardOutput=socket
    - name: once.service
      command: start
      content: |
        [Unit]
        Requires=etcd2.service
        After=etcd2.service

        [Service]
        Type=oneshot
        RemainAfterExit=yes
        ExecStart=/tmp/once
`,
    };
    const cloudConfigs = { central };

    await using world = await World.boot({ runtime, central: 1, workers: 0, cloudConfigs });

    const { plan } = world.cluster;
    const port = plan.nodes[0]?.published?.['7777'] ?? 0;
    expect(await ask(`http://127.0.0.1:${port}/`)).toBe('heard');
    const client = await world.client();
    const until = <T>(what: string, look: () => Promise<T | undefined>): Promise<T> =>
      poll(look, { clock: systemClock, what, timeoutMs: 20_000 });
    const once = await until('the oneshot', () =>
      client.keys.get('/once').then(
        ({ node }) => node.value,
        () => undefined,
      ),
    );
    const ticked = await until('the timer', async () => {
      const { code, stdout } = await world.run('n1', ['cat', '/var/lib/ticked']);
      return code === 0 ? stdout : undefined;
    });
    expect(once).toBe('n1');
    expect(ticked).toBe('ticked\n');
  });

  it('keeps clusters with the same name separate in two CORRAL_HOME directories', async () => {
    await using one = await World.share({ runtime, central: 1, workers: 0 });
    const home = mkdtempSync(join(tmpdir(), 'corral-e2e-'));
    onTestFinished(() => rmSync(home, { recursive: true, force: true }));
    const two = await Cluster.up({ home, spec: one.spec, environment: process.env });
    onTestFinished(() => two.down());
    const client = await one.client();
    await client.keys.set('/mine', 'alone');
    const other = await two.client();
    const seen = await other.keys.get('/mine').catch((error: unknown) => error);
    other.close();

    await two.down();

    expect(seen).toMatchObject({ errorCode: 100 });
    expect(onEngine(home)).toEqual([]);
    await one.everywhere('/mine', 'alone');
  });

  it('reports a port that was taken while the cluster was stopped, and keeps the data', async () => {
    await using world = await World.share({ runtime, central: 1, workers: 0 });
    const client = await world.client();
    await client.keys.set('/kept', 'over a taken port');
    const [node] = (await world.cluster.status()).nodes;
    const port = Number(new URL(node?.clientUrls[0] ?? '').port);
    await world.cluster.stop();
    const holder = createServer();
    await new Promise<void>((resolve) => holder.listen({ host: '127.0.0.1', port }, resolve));

    const failed = await world.cluster.start().catch((error: unknown) => error);
    await new Promise((resolve) => holder.close(resolve));
    await world.cluster.start();

    expect(failed).toMatchObject({
      code: 'E_PORT_TAKEN',
      message: expect.stringContaining(String(port)) as unknown,
    });
    await world.everywhere('/kept', 'over a taken port');
  });

  it('recovers a cluster whose state directory was deleted, and removes it completely', async () => {
    await using world = await World.share({ runtime, central: 1, workers: 0 });
    const { address } = await world.leader();
    const client = await world.client();
    await client.keys.set('/kept', 'without a folder');

    rmSync(world.cluster.folder, { recursive: true });
    const { home, spec } = world;
    const again = await Cluster.up({ home, spec, environment: process.env }).catch(
      (error: unknown) => error,
    );
    const found = await recoverClusters(home, process.env);
    const after = await world.leader();

    expect(again).toMatchObject({
      code: 'E_CLUSTER_EXISTS',
      message: `"${spec.name}" has no state directory, but still has Docker resources`,
      remedies: ['corral ls  # recovers the cluster'],
    });
    expect(found).toEqual([world.cluster.name]);
    expect(after.address).toBe(address);
    await world.everywhere('/kept', 'without a folder');
    const root = '{{.GraphDriver.Data.MergedDir}}';
    const mounted = docker('inspect', '-f', root, after.container ?? '');
    await world.cluster.down();
    expect(onEngine(world.home)).toEqual([]);
    expect(readFileSync('/proc/self/mounts', 'utf8')).not.toContain(mounted);
  });

  it('garbage-collects the resources of a corral up that was killed with its daemon', async () => {
    const home = mkdtempSync(join(tmpdir(), 'corral-e2e-'));
    onTestFinished(() => rmSync(home, { recursive: true, force: true }));
    const words = ['up', 'cut-short', '--runtime', 'docker', '--central', '1', '--workers', '0'];
    const env = { ...process.env, CORRAL_HOME: home };
    const up = spawn(process.execPath, [corral, ...words], { env, stdio: 'ignore' });
    const until = <T>(what: string, look: () => T | undefined): Promise<T> =>
      poll(() => Promise.resolve(look()), { clock: systemClock, what, timeoutMs: 30_000 });

    await until('the daemon to start', () => keeperOf(home));
    await until('a container', () => (onEngine(home).length > 1 ? true : undefined));
    up.kill('SIGKILL');
    await killKeeper(home);
    await until('corral up to exit', () => (up.signalCode === null ? undefined : true));
    const would = await collectGarbage(home, { dryRun: true, environment: process.env });
    const left = onEngine(home);
    const did = await collectGarbage(home, { dryRun: false, environment: process.env });

    expect(would.clusters).toEqual(['cut-short']);
    expect(left.length).toBeGreaterThan(0);
    expect(did.onEngine).toBeGreaterThan(0);
    expect(onEngine(home)).toEqual([]);
  });
});
