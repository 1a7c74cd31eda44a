// Tests `exec`, `shell`, `ssh`, `cp`, `logs` and `env` of the built CLI against a container node.
import { readFileSync, statSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { hasDocker, useNodeImage } from '@corral/cluster/testing';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { runAsSubprocess, runInProcess, createTempHome } from '../run-cli.js';
import type { RunResult } from '../run-cli.js';

vi.setConfig({ testTimeout: 60_000, hookTimeout: 120_000 });

const hasContainers = await hasDocker();

const home = createTempHome(afterAll);
const corral = (...args: readonly string[]): Promise<RunResult> => runAsSubprocess(args, { home });
const name = `cli-${process.pid}`;
const config = `#cloud-config
coreos:
  etcd2:
    initial-cluster: one=http://$private_ipv4:2380
    name: one
    initial-advertise-peer-urls: http://$private_ipv4:2380
    listen-peer-urls: http://$private_ipv4:2380
    listen-client-urls: http://$private_ipv4:2379,http://127.0.0.1:2379
    advertise-client-urls: http://$private_ipv4:2379
  # Declaring the socket publishes its port. Docker does not need to run.
  units:
    - name: docker-tcp.socket
      content: |
        [Socket]
        ListenStream=2375
`;

async function freePort(): Promise<number> {
  const server = createServer();
  await new Promise<void>((resolve) => server.listen({ host: '127.0.0.1', port: 0 }, resolve));
  const { port } = server.address() as AddressInfo;
  await new Promise((resolve) => server.close(resolve));
  return port;
}

useNodeImage();

beforeAll(async () => {
  if (!hasContainers) return;
  const file = join(home, 'one.yaml');
  writeFileSync(file, config);
  const nodeArgs = ['--central', '1', '--workers', '1', '--cloud-config', `central=${file}`];
  const { code, stderr } = await corral('up', name, '--runtime', 'docker', ...nodeArgs);
  expect(code, stderr).toBe(0);
});

afterAll(async () => {
  if (hasContainers) await corral('down', name);
});

describe.runIf(hasContainers)('CLI commands on a container node', () => {
  it('runs commands with `corral exec` and passes their exit codes through', async () => {
    const health = await corral('exec', 'leader', '-n', name, '--', 'etcdctl', 'cluster-health');
    const failed = await corral('exec', 'n1', '--', 'sh', '-c', 'echo no >&2; exit 7');
    const missing = await corral('exec', 'n1', '--', 'no-such-program');

    expect(health.stdout).toMatch(/cluster is healthy\n$/);
    expect([failed.code, failed.stderr]).toEqual([7, 'no\n']);
    expect([missing.code, missing.stdout]).toEqual([127, '']);
    expect(missing.stderr).toMatch(
      /^E_PROGRAM_MISSING \(127\) {2}command no-such-program not found on n1\n/,
    );
  });

  it('runs commands piped to `corral shell` without a terminal', async () => {
    const stdin = Buffer.from('echo $CORRAL_NODE_NAME in $PWD; exit 5\n');
    const result = await runInProcess(['shell', 'n1', '-n', name], { home, stdin });

    expect([result.code, result.stdout]).toEqual([5, 'n1 in /root\n']);
  });

  it('logs in over ssh as the user `core` repeatedly, without prompting', async () => {
    const first = await corral('ssh', 'n1', '-n', name, '--', 'id', '-un;', 'exit 9');
    const second = await corral('ssh', 'leader', 'sudo -n id -un');
    const knownHosts = readFileSync(join(home, 'clusters', name, 'ssh', 'known_hosts'), 'utf8');

    expect([first.code, first.stdout], first.stderr).toEqual([9, 'core\n']);
    expect([second.code, second.stdout], second.stderr).toEqual([0, 'root\n']);
    expect(first.stderr).toBe('');
    expect(knownHosts).toMatch(new RegExp(`^${name}\\.n1\\.[0-9a-f]{12} ssh-ed25519 `));
  });

  it('passes a port forwarding option of `corral ssh` through to ssh', async () => {
    const port = await freePort();
    const forward = ['-o', 'ExitOnForwardFailure=yes', '-L', `127.0.0.1:${port}:127.0.0.1:2379`];
    let versionBody: Promise<string> | undefined;
    const args = ['ssh', ...forward, 'n1', '-T', '-n', name, 'echo there; exec sleep 60'];
    const result = await runAsSubprocess(args, {
      home,
      onOutput: (text, kill) => {
        if (!text.includes('there')) return;
        versionBody = fetch(`http://127.0.0.1:${port}/version`).then((response) => response.text());
        const stop = (): void => kill('SIGTERM');
        versionBody.then(stop, stop);
      },
    });

    expect(result.stdout, result.stderr).toBe('there\n');
    expect(await versionBody).toContain('etcdserver');
  });

  it('exits with 127 if ssh is not installed on the host', async () => {
    const environment = { PATH: '/nowhere' };
    const result = await runInProcess(['ssh', 'n1', '-n', name], { home, environment });

    expect(result.code).toBe(127);
    expect(result.stderr).toMatch(
      /E_PROGRAM_MISSING \(127\) {2}command ssh not found on this machine/,
    );
  });

  it("exports the node's Docker address as DOCKER_HOST", async () => {
    const { stdout } = await corral('env', 'n1', '-n', name);

    expect(stdout).toMatch(/^export ETCDCTL_ENDPOINTS=http:\/\/127\.\d+\.251\.\d+:2379\n/);
    expect(stdout).toMatch(
      /\nexport DOCKER_HOST=(tcp:\/\/127\.0\.0\.1:\d+)\nexport CORRAL_NODE_ENGINE=\1\nexport CORRAL_OUTER_ENGINE=.*\n$/,
    );
  });

  it('unsets DOCKER_HOST for a node without a reachable Docker daemon', async () => {
    const nodeDockerHost = 'tcp://127.0.0.1:23308';
    const environment = { DOCKER_HOST: nodeDockerHost, CORRAL_NODE_ENGINE: nodeDockerHost };
    const result = await runInProcess(['env', 'w1', '-n', name], { home, environment });

    expect(result.code, result.stderr).toBe(0);
    const [workerUrl] = /(?<=^export ETCDCTL_ENDPOINTS=)[^,]+(?=,)/.exec(result.stdout) ?? [];
    expect(result.stdout).toContain(`export CORRAL_URL=${workerUrl}\n`);
    expect(result.stdout).toMatch(/\nunset DOCKER_HOST CORRAL_NODE_ENGINE CORRAL_OUTER_ENGINE\n$/);
    // There is no warning, because the worker's cloud-config does not mention Docker.
    expect(result.stderr).toBe('');
  });

  it('copies a file to a tmpfs and back, preserving its mode', async () => {
    writeFileSync(join(home, 'tool'), '#!/bin/sh\n', { mode: 0o751 });

    const upload = await corral('cp', '-n', name, join(home, 'tool'), 'n1:/run/tool');
    const download = await corral('cp', '-n', name, 'n1:/run/tool', join(home, 'back'));

    expect([upload.code, download.code], upload.stderr + download.stderr).toEqual([0, 0]);
    expect(statSync(join(home, 'back')).mode & 0o777).toBe(0o751);
  });

  it("reads a unit's log from the journal", async () => {
    const storeLog = await corral('logs', '-n', name, '--grep', '^\\{');
    const bootLog = await corral('logs', '-n', name, 'n1', '--unit', 'corral-node');
    const missingLog = await corral('logs', '-n', name, 'n1', '--unit', 'nothing');

    expect(storeLog.stdout).toMatch(/^n1 {2}\{"time":.*"ready to serve client requests"/m);
    expect(bootLog.stdout).toMatch(/^\S+Z systemd\[1\]: Finished corral-node\.service/m);
    expect([missingLog.code, missingLog.stderr]).toEqual([
      1,
      expect.stringMatching(/no log of nothing on n1; units with logs: .*etcd2\.service/),
    ]);
  });

  it('follows the log until Ctrl-C', async () => {
    const result = await runAsSubprocess(['logs', '-f', '-n', name, 'n1'], {
      home,
      onOutput: (text, kill) => {
        if (text.includes('ready to serve')) kill('SIGINT');
      },
    });

    expect(result.code).toBe(130);
  });
});
