// Tests `corral logs --export` on both runtimes, with a cloud-config that is full of secrets.
import { readFileSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { Cluster } from '@corral/cluster';
import { hasDocker, useNodeImage } from '@corral/cluster/testing';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { createTempHome, runAsSubprocess } from '../run-cli.js';

vi.setConfig({ testTimeout: 60_000, hookTimeout: 120_000 });

const runtimes = (await hasDocker()) ? ['process', 'docker'] : ['process'];
const publicToken = '0123456789abcdef0123456789abcdef';
const cloudConfig = `#cloud-config
write_files:
  - path: /etc/app.key
    content: hunter2-file
users:
  - name: app
    passwd: $6$hunter2$hunter2hash
coreos:
  etcd2:
    discovery: https://discovery.etcd.io/${publicToken}
    advertise-client-urls: http://$private_ipv4:2379
    initial-advertise-peer-urls: http://$private_ipv4:2380
    listen-client-urls: http://$private_ipv4:2379
    listen-peer-urls: http://$private_ipv4:2380
  locksmith:
    etcd_password: hunter2-locksmith
  units:
    - name: etcd2.service
      command: start
    - name: app.service
      command: start
      content: |
        [Service]
        Type=oneshot
        RemainAfterExit=yes
        Environment=KEY=hunter2-variable
        Restart=quoted-by-warning
        ExecStart=/bin/sh -c 'echo app has started' hunter2-argument
`;

describe.each(runtimes)('on %s nodes', (runtime) => {
  if (runtime === 'docker') useNodeImage();
  const home = createTempHome(afterAll);
  const name = `logs-${process.pid}`;
  const secrets = ['hunter2', 'PRIVATE KEY', publicToken];

  async function corral(...args: readonly string[]): Promise<void> {
    const { code, stderr } = await runAsSubprocess(args, { home });
    expect(code, stderr).toBe(0);
  }

  beforeAll(async () => {
    const file = join(home, 'central.yaml');
    writeFileSync(file, cloudConfig);
    await corral(
      'up',
      name,
      `--runtime=${runtime}`,
      '--central=1',
      '--workers=0',
      `--cloud-config=central=${file}`,
    );
    const cluster = Cluster.attach(home, name);
    if (runtime === 'process')
      expect(JSON.stringify(await cluster.status())).toContain('quoted-by-warning');
    const { plan, pageUrl = '', folder } = cluster;
    secrets.push(
      plan.token,
      basename(pageUrl),
      readFileSync(join(folder, 'secret'), 'utf8').trim(),
    );
  });

  afterAll(() => corral('down', name));

  it.each([
    ['running', 'wait', 'election'],
    ['killed', 'fault kill n1', 'fault'],
    ['stopped', 'stop', 'fault'],
  ])('exports a %s node, without secrets', async (state, command, eventKind) => {
    await corral(...command.split(' '));
    const dir = join(home, state);
    const read = (path: string): string => readFileSync(join(dir, path), 'utf8');

    await corral('logs', '--export', dir);

    expect(JSON.parse(read('status.json'))).toMatchObject({ name, nodes: [{ state }] });
    expect(read('events.jsonl').split(`"kind":"${eventKind}"`)).toHaveLength(2);
    expect(read('nodes/n1/app.service.log')).toContain('app has started');
    expect(read('nodes/n1/etcd2.service.log')).toContain('leader');
    expect(read('status.json') + read('daemon.log')).not.toContain('quoted-by-warning');
    const lines = readdirSync(dir, { recursive: true, encoding: 'utf8' })
      .filter((path) => statSync(join(dir, path)).isFile())
      .flatMap((path) => read(path).split('\n'));
    expect(lines.filter((line) => secrets.some((secret) => line.includes(secret)))).toEqual([]);
  });
});
