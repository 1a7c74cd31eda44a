import { readdirSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { parseUserData, planCloudConfig } from '@corral/cloudinit';
import type { Step } from '@corral/cloudinit';
import { describe, expect, it } from 'vitest';
import { dryRunRole, dryRunUnits } from '../../../src/nodes/dry-run/index.js';
import type { RoleDryRun } from '../../../src/nodes/dry-run/index.js';

const config = (body: string): { readonly file: string; readonly text: string } => ({
  file: 'mine.yaml',
  text: `#cloud-config\n${body}`,
});

function planSteps(body: string): readonly Step[] {
  const userData = parseUserData(config(body).text);
  return userData.kind === 'cloud-config' ? planCloudConfig(userData.config, {}) : [];
}

describe('dryRunUnits', () => {
  it('predicts which units start, given the files that the cloud-config writes', async () => {
    const units = await dryRunUnits(
      planSteps(`write_files: [{path: /etc/there, content: secret, permissions: "0600"}]
coreos:
  etcd2: {name: a}
  units:
    - {name: docker.service, command: start}
    - name: a.service
      command: start
      content: "[Unit]\\nConditionPathExists=/etc/there\\n[Service]\\nExecStart=/bin/true\\nCPUQuota=5%"
    - name: b.service
      command: start
      content: "[Unit]\\nConditionPathExists=/etc/not-there\\n[Service]\\nExecStart=/bin/true"
`),
    );

    expect(units.map(({ name, state }) => `${name} ${state}`).sort()).toEqual([
      'a.service starts',
      'b.service skipped',
      'docker.service skipped',
      'etcd2.service starts',
    ]);
    const [unitWithQuota] = units.filter(({ name }) => name === 'a.service');
    expect(unitWithQuota?.warnings).toEqual([
      expect.stringMatching(/^\/etc\/systemd\/system\/a\.service:5: CPUQuota= .*do not support it/),
    ]);
    expect(readdirSync(tmpdir()).filter((name) => name.startsWith('corral-forecast-'))).toEqual([]);
  });
});

describe('dryRunRole', () => {
  const dryRun = (body: string, role: 'central' | 'worker' = 'central'): RoleDryRun =>
    dryRunRole(config(body), role, 'process');
  const storeConfig = 'coreos:\n  etcd2:\n    listen-client-urls: http://0.0.0.0:2379\n';

  it('reports discovery warnings and settings for the given role only', () => {
    expect(dryRun(`${storeConfig}    discovery: https://discovery.etcd.io/<token>\n`)).toEqual({
      warnings: [
        "mine.yaml:5 <token> was never filled in: the nodes use this cluster's own discovery token instead",
      ],
      settings: expect.arrayContaining(['discovery']) as unknown,
    });
    expect(dryRun('hostname: a\n', 'worker')).toEqual({ warnings: [], settings: [] });
  });

  it('rejects the same cloud-configs as `corral up`, with the same messages', () => {
    expect(dryRun('hostname: a\n').refusal?.message).toBe(
      'mine.yaml has no settings under coreos.etcd2, but a central node must be an etcd member',
    );
    expect(dryRun(`${storeConfig}    proxy: on\n`).refusal?.message).toContain(
      'configures etcd2 as a proxy',
    );
    expect(dryRun(`${storeConfig}    prox: on\n`).refusal?.message).toContain('mine.yaml:5:5');
  });

  it('explains how to replace etcd-member.service', () => {
    const { refusal } = dryRun('coreos:\n  units: [{name: etcd-member.service, command: start}]\n');

    expect(refusal?.message).toBe(
      'mine.yaml:3 runs etcd as etcd-member.service, but a central node must run etcd2.service',
    );
  });

  it('names the format of a Butane config that was given a #cloud-config line', () => {
    expect(dryRun('variant: fcos\nversion: 1.5.0\n').refusal?.message).toContain('a Butane config');
  });

  it('accepts a cloud-config that sets `hostname`, because it assumes a single central node', () => {
    const singleNodeConfig =
      'hostname: a\ncoreos: {etcd2: {name: a, initial-cluster: "a=http://$private_ipv4:2380"}}\n';

    expect(dryRun(singleNodeConfig).refusal).toBeUndefined();
  });
});
