// Tests that the headline of `corral up` says how many parts of a cloud-config failed.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { runInProcess, createTempHome } from '../run-cli.js';

const config = `#cloud-config
users:
  - name: ann
    groups: [nobodies]
coreos:
  etcd2:
    discovery: https://discovery.etcd.io/<token>
    listen-client-urls: http://$private_ipv4:2379
    advertise-client-urls: http://$private_ipv4:2379
    listen-peer-urls: http://$private_ipv4:2380
    initial-advertise-peer-urls: http://$private_ipv4:2380
  units:
    - name: backup.timer
      command: start
      content: |
        [Timer]
        OnCalendar=every day
`;

it('counts failed cloud-config parts in the headline, and fails with --strict', async () => {
  const home = createTempHome(onTestFinished);
  const file = join(home, 'central.yaml');
  writeFileSync(file, config);
  const environment = { CORRAL_RUNTIME: 'process' };
  const corral = (...args: readonly string[]) => runInProcess(args, { home, environment });

  const clusterArgs = ['--central', '1', '--workers', '0', '--cloud-config', `central=${file}`];
  const up = await corral('up', 'part', ...clusterArgs);
  const strict = await corral('up', 'part', ...clusterArgs, '--strict');
  const down = await corral('down', 'part');

  expect(up.stdout).toMatch(/^Ready in .*, but 2 parts of its cloud-configs failed\.\n/);
  expect(up.stdout).toContain("group 'nobodies' does not exist");
  expect(up.stdout).toMatch(/n1 {2}backup\.timer {2}failed/);
  expect(strict.stderr).toMatch(/2 parts of the cloud-configs failed[^]*n1 +backup\.timer/);
  expect([up.code, strict.code, down.code]).toEqual([0, 8, 0]);
});
