// Tests what `corral up` reports for a container node whose cloud-config is only partly applied,
// and that the suggested remedy works in that state.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { hasDocker, useNodeImage } from '@corral/cluster/testing';
import { afterAll, expect, it, vi } from 'vitest';
import { runAsSubprocess, createTempHome } from '../run-cli.js';
import type { RunResult } from '../run-cli.js';

vi.setConfig({ testTimeout: 120_000, hookTimeout: 120_000 });

const hasContainers = await hasDocker();

const home = createTempHome(afterAll);
const name = `report-${process.pid}`;
const corral = (...args: readonly string[]): Promise<RunResult> => runAsSubprocess(args, { home });
const config = `#cloud-config
users:
  - name: ada
    groups: [nosuch]
coreos:
  etcd2:
    discovery: https://discovery.etcd.io/<token>
    listen-client-urls: http://$private_ipv4:2379
    advertise-client-urls: http://$private_ipv4:2379
    listen-peer-urls: http://$private_ipv4:2380
    initial-advertise-peer-urls: http://$private_ipv4:2380
  units:
    - name: before.service
      command: start
      content: |
        [Service]
        Type=oneshot
        ExecStart=/bin/true
    - name: broken.service
      command: start
      content: |
        [Service]
        Type=oneshot
        ExecStart=/bin/false
    - name: web@.service
      content: |
        [Service]
        ExecStart=/bin/sleep infinity
    - name: flaky.service
      command: start
      content: |
        [Service]
        Restart=always
        ExecStart=/bin/sh -c 'mkdir /run/1 || mkdir /run/2 || mkdir /run/3 || exec sleep infinity'
    - name: web@1.service
      command: start
`;

useNodeImage();

afterAll(async () => {
  if (hasContainers) await corral('down', name);
});

it.runIf(hasContainers)(
  'reports a partly applied cloud-config, and can then recreate the cluster with --recreate',
  async () => {
    const file = join(home, 'part.yaml');
    writeFileSync(file, config);
    const sizeArgs = ['--runtime', 'docker', '--central', '1', '--workers', '0'];

    const up = await corral('up', name, ...sizeArgs, '--cloud-config', `central=${file}`);
    const status = await corral('status', '-n', name, '-o', 'json');
    await vi.waitFor(async () => {
      const { stdout } = await corral('status', '-n', name);
      expect(stdout).toMatch(/^HEALTHY .* broken.service failed on n1/);
      expect(stdout).toMatch(/flaky.service .* 3 restarts +n1/);
    }, 30_000);
    const clearJournal = ['journalctl', '--rotate', '--vacuum-time=1us'];
    await corral('exec', 'n1', '-n', name, '--', ...clearJournal);
    // Clearing the journal simulates log rotation. Poll for the new warning, because a node's units
    // are refreshed at most once a second.
    await vi.waitFor(async () => {
      const laterStatus = await corral('status', '-n', name, '-o', 'json');
      expect((JSON.parse(laterStatus.stdout) as Status).nodes[0]?.warnings).toEqual([
        expect.stringContaining('not all of the cloud-config was applied'),
      ]);
    }, 30_000);
    const conflicting = await corral(
      'up',
      name,
      ...sizeArgs.slice(0, 2),
      '--central',
      '2',
      '--workers',
      '0',
    );
    const recreated = await corral('up', name, ...sizeArgs, '--recreate', '--yes');

    expect(up.code, up.stderr).toBe(0);
    const [node] = (JSON.parse(status.stdout) as Status).nodes;
    expect(node?.warnings).toEqual([`${file}:3 creating user 'ada' failed: ${missingGroupError}`]);
    const units = new Map(node?.units.map((unit) => [unit.name, unit.state]));
    expect(units.get('before.service')).toBe('active');
    expect(units.get('broken.service')).toBe('failed');
    expect(units.get('web@1.service')).toBe('active');
    const output = `${up.stdout}${up.stderr}`;
    expect(output).toContain(node?.warnings?.[0]);
    expect(output).toMatch(/broken\.service {2}failed/);
    expect(conflicting.stderr).toContain(`corral up ${name} --recreate`);
    expect(recreated.code, recreated.stderr).toBe(0);
  },
);

const missingGroupError = "useradd: group 'nosuch' does not exist";
type Status = {
  readonly nodes: readonly {
    readonly warnings?: readonly string[];
    readonly units: readonly { readonly name: string; readonly state: string }[];
  }[];
};
