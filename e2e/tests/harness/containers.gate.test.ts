// Tests features that need nodes with their own operating system: the article's core-01.yaml,
// Docker inside a node, and all systemd unit types. Also tests the isolation and cleanup of Docker
// resources.
import { spawn } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { request } from 'node:http';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Cluster, collectGarbage, recoverClusters } from '@corral/cluster';
import type { ClusterSpec } from '@corral/cluster';
import { useNodeImage } from '@corral/cluster/testing';
import { errorMessage, poll, systemClock } from '@corral/kit';
import { reportNotTested } from '@corral/kit/testing';
import { sharedTest, test } from 'corral/vitest';
import { describe, expect, onTestFinished } from 'vitest';
import {
  docker,
  findDaemonPid,
  killDaemon,
  listDockerResources,
  parseUpperDir,
} from '../../support/docker.js';
import { readArticleConfig } from '../../support/article.js';
import { canBoot } from '../../support/each-runtime.js';
import { createClient, expectReplicated, pollNodes } from '../../support/helpers.js';

const singleNodeSpec = { runtime: 'docker', central: 1, workers: 0, failover: 'quick' } as const;
const it = sharedTest.extend('spec', { scope: 'file' }, singleNodeSpec);
const corralBin = join(import.meta.dirname, '../../../packages/cli/bin/corral.js');

/** Returns the response body, or the error message if the request fails. */
function httpGet(url: string): Promise<string> {
  return new Promise((resolve) => {
    const httpRequest = request(url, (response) => {
      let text = '';
      response.setEncoding('utf8');
      response.on('data', (chunk: string) => (text += chunk));
      response.on('end', () => resolve(text));
    });
    httpRequest.on('error', (error) => resolve(errorMessage(error)));
    httpRequest.end();
  });
}

/** For a cluster that must not be in the CORRAL_HOME that all other tests share. */
function createHome(): string {
  const home = mkdtempSync(join(tmpdir(), 'corral-e2e-'));
  onTestFinished(() => rmSync(home, { recursive: true, force: true }));
  return home;
}

function toClusterSpec(name: string): ClusterSpec {
  return { ...singleNodeSpec, name, cloudConfigs: {}, ignoreUnknown: false };
}

describe.runIf(canBoot('docker'))('nodes on the Docker runtime', () => {
  useNodeImage();

  const articleTest = test.extend('spec', {
    ...singleNodeSpec,
    cloudConfigs: { central: readArticleConfig('core-01.yaml') },
  });

  articleTest(
    "boots the article's core-01.yaml with Docker running inside the node",
    async ({ cluster }) => {
      const sh = (script: string) => cluster.exec('core-01', script);

      const [node] = (await cluster.status()).nodes;
      const hostname = await sh('hostname');
      const file = await sh("stat -c '%a %U' /etc/conf.d/nfs; cat /etc/conf.d/nfs");
      const listeners = await sh("ss -Hltn | awk '{print $4}'");
      const dockerInfo = await sh('curl -s http://127.0.0.1:2375/info');
      const journal = await sh('journalctl -o cat -u "user-cloudinit*" --no-pager');
      const access = cluster.access(await cluster.resolve('core-01'), process.env);
      const dockerUrl = (await access.dockerHost()).replace('tcp:', 'http:');
      const ping = await httpGet(`${dockerUrl}/_ping`);

      expect(node?.name).toBe('core-01');
      expect(node?.clientUrls).toHaveLength(2);
      expect(hostname.stdout).toBe('core-01\n');
      expect(file.stdout).toBe('644 root\nOPTS_RPC_MOUNTD=""\n');
      for (const port of [2375, 2379, 2380, 4001, 7001]) {
        expect(listeners.stdout).toMatch(new RegExp(`:${port}$`, 'm'));
      }
      const info = JSON.parse(dockerInfo.stdout) as {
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
    },
  );

  const unitsConfig = {
    file: 'units.yaml',
    // The custom etcd2.service uses Type=notify, as on CoreOS. The oneshot script runs from /tmp
    // and then from /run, to check that both allow executables.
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
  const unitsTest = test.extend('spec', {
    ...singleNodeSpec,
    cloudConfigs: { central: unitsConfig },
  });

  unitsTest("runs a cloud-config's timer, socket and oneshot units", async ({ cluster }) => {
    const { plan } = cluster;
    const port = plan.nodes[0]?.published?.['7777'] ?? 0;
    expect(await httpGet(`http://127.0.0.1:${port}/`)).toBe('heard');
    await using client = await createClient(cluster);
    const waitFor = <T>(description: string, check: () => Promise<T | undefined>): Promise<T> =>
      pollNodes(description, check, 20_000);
    const oneshotValue = await waitFor('the oneshot', () =>
      client.keys.get('/once').then(
        ({ node }) => node.value,
        () => undefined,
      ),
    );
    const timerOutput = await waitFor('the timer', async () => {
      const { code, stdout } = await cluster.exec('n1', ['cat', '/var/lib/ticked']);
      return code === 0 ? stdout : undefined;
    });
    expect(oneshotValue).toBe('n1');
    expect(timerOutput).toBe('ticked\n');
  });

  it("redirects a unit's etcdctl from an outside etcd, even under sudo", async ({ cluster }) => {
    // The node takes the outside address itself, so that no packet leaves it if the redirection fails.
    const script = `ip address add 192.0.2.10/32 dev lo && systemd-run --quiet --pipe --uid core \
      sudo etcdctl --endpoints http://192.0.2.10:9 set /unit redirected`;

    const { code, stderr } = await cluster.exec('n1', script);

    expect(code, stderr).toBe(0);
    expect(stderr).toContain('the etcd at 192.0.2.10:9 is outside this cluster');
    await expectReplicated(cluster, '/unit', 'redirected');
  });

  it('isolates two clusters with the same name in different CORRAL_HOME directories', async ({
    cluster,
  }) => {
    const home = createHome();
    const secondCluster = await Cluster.up({
      home,
      spec: toClusterSpec(cluster.name),
      environment: process.env,
    });
    onTestFinished(() => secondCluster.down());
    await using client = await createClient(cluster);
    await client.keys.set('/mine', 'alone');
    const secondClient = await secondCluster.client();
    const readError = await secondClient.keys.get('/mine').catch((error: unknown) => error);
    secondClient.close();

    await secondCluster.down();

    expect(readError).toMatchObject({ errorCode: 100 });
    expect(listDockerResources(home)).toEqual([]);
    await expectReplicated(cluster, '/mine', 'alone');
  });

  it("fails to start, but keeps the data, while another process uses a node's port", async ({
    cluster,
  }) => {
    await using client = await createClient(cluster);
    await client.keys.set('/kept', 'over a taken port');
    const [node] = (await cluster.status()).nodes;
    const port = Number(new URL(node?.clientUrls[0] ?? '').port);
    await cluster.stop();
    const portBlocker = createServer();
    await new Promise<void>((resolve) => portBlocker.listen({ host: '127.0.0.1', port }, resolve));

    const startError = await cluster.start().catch((error: unknown) => error);
    await new Promise((resolve) => portBlocker.close(resolve));
    await cluster.start();

    expect(startError).toMatchObject({
      code: 'E_PORT_TAKEN',
      message: expect.stringContaining(String(port)) as unknown,
    });
    await expectReplicated(cluster, '/kept', 'over a taken port');
  });

  it('recovers a cluster whose state directory was deleted', async () => {
    const home = createHome();
    const spec = toClusterSpec(`lost-${process.pid}`);
    await using cluster = await Cluster.up({ home, spec, environment: process.env });
    const { address } = await cluster.waitFor.leader();
    await using client = await createClient(cluster);
    await client.keys.set('/kept', 'without a state directory');

    rmSync(cluster.folder, { recursive: true });
    const upError = await Cluster.up({ home, spec, environment: process.env }).catch(
      (error: unknown) => error,
    );
    const recovered = await recoverClusters(home, process.env);
    const leaderAfter = await cluster.waitFor.leader();

    expect(upError).toMatchObject({
      code: 'E_CLUSTER_EXISTS',
      message: `"${spec.name}" has no state directory, but still has Docker resources`,
      remedies: ['corral ls  # recovers the cluster'],
    });
    expect(recovered).toEqual([cluster.name]);
    expect(leaderAfter.address).toBe(address);
    await expectReplicated(cluster, '/kept', 'without a state directory');
    const layer = parseUpperDir(
      docker('exec', leaderAfter.container ?? '', 'findmnt', '-no', 'OPTIONS', '/'),
    );
    const isLayerMounted = (): boolean =>
      process.platform === 'linux' &&
      readFileSync('/proc/self/mounts', 'utf8').includes(`upperdir=${layer},`);
    const wasLayerMounted = isLayerMounted();
    await cluster.down();
    expect(listDockerResources(home)).toEqual([]);
    if (wasLayerMounted) expect(isLayerMounted(), `${layer} is still mounted`).toBe(false);
    else
      reportNotTested(
        "leaked mounts are not checked here: the host cannot see a node's overlay mount",
      );
  });

  it('garbage-collects Docker resources after `corral up` and its daemon are killed', async () => {
    const home = createHome();
    const args = ['up', 'cut-short', '--runtime', 'docker', '--central', '1', '--workers', '0'];
    const env = { ...process.env, CORRAL_HOME: home };
    const up = spawn(process.execPath, [corralBin, ...args], { env, stdio: 'ignore' });
    const waitFor = <T>(description: string, check: () => T | undefined): Promise<T> =>
      poll(() => Promise.resolve(check()), {
        clock: systemClock,
        what: description,
        timeoutMs: 30_000,
      });

    await waitFor('the daemon to start', () => findDaemonPid(home));
    await waitFor('a container', () => (listDockerResources(home).length > 1 ? true : undefined));
    up.kill('SIGKILL');
    await killDaemon(home);
    await waitFor('corral up to exit', () => (up.signalCode === null ? undefined : true));
    const dryRunReport = await collectGarbage(home, { dryRun: true, environment: process.env });
    const remainingResources = listDockerResources(home);
    const report = await collectGarbage(home, { dryRun: false, environment: process.env });

    expect(dryRunReport.clusters).toEqual(['cut-short']);
    expect(remainingResources.length).toBeGreaterThan(0);
    expect(report.onEngine).toBeGreaterThan(0);
    expect(listDockerResources(home)).toEqual([]);
  });
});
