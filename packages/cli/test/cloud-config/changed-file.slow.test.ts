// Tests what `corral up` reports about a cloud-config: skipped units, and changes to the file since
// the boot.
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { allowsUserNamespaces } from '@corral/kit/testing';
import { afterAll, expect, it } from 'vitest';
import { runInProcess, createTempHome } from '../run-cli.js';
import type { RunResult } from '../run-cli.js';

const home = createTempHome(afterAll);
const corral = (...args: readonly string[]): Promise<RunResult> => runInProcess(args, { home });
const file = join(home, 'a.yaml');
const text = `#cloud-config
coreos:
  etcd2:
    listen-client-urls: http://0.0.0.0:2379
  units:
    - name: docker.service
      command: start
`;

afterAll(async () => {
  await corral('down', '--all');
});

it('lists skipped units and suggests a node restart after the cloud-config changes', async () => {
  const args = ['up', 'c', '--central', '1', '--workers', '0', '--cloud-config'];
  const up = (): Promise<RunResult> => corral(...args, `central=${file}`);
  // Use a byte order mark and CRLF, as some editors do.
  writeFileSync(file, `\ufeff${text.replaceAll('\n', '\r\n')}`);
  const first = await up();
  const log = await corral('logs', 'n1', '--unit', 'docker', '-n', 'c');
  const repeated = await up();
  writeFileSync(file, `${text}write_files: [{path: /etc/added, content: now}]\n`);
  const bootId = (): Promise<RunResult> =>
    corral('exec', 'n1', '-n', 'c', '--', 'cat', '/proc/sys/kernel/random/boot_id');
  const before = await bootId();
  const rebooted = await corral('node', 'reboot', 'n1', '-n', 'c');
  const after = await bootId();
  const changed = await up();
  const withoutFlag = await corral('up', 'c');
  const restarted = await corral('node', 'restart', 'n1', '-n', 'c');
  const afterRestart = await up();
  const afterRestartWithoutFlag = await corral('up', 'c');
  rmSync(file);
  const afterDeletion = await corral('up', 'c');

  expect(first.code, first.stderr).toBe(0);
  expect(first.stderr).toContain(
    `${file}:3 neither discovery nor initial-cluster is set for etcd2`,
  );
  expect(first.stdout).toMatch(/^ {2}n1 {2}docker\.service {2}skipped: .+$/m);
  expect(log.stderr).toMatch(/no log of docker on n1 \(skipped: .+\); units with logs: /);
  expect(repeated.stdout).toMatch(/^Unchanged/);
  // A reboot uses the node's existing copy of the file.
  expect(rebooted.stdout, rebooted.stderr).toMatch(/^ reboot: n1\n/);
  if (allowsUserNamespaces('the boot ID of a process node')) {
    expect([before.stdout, after.stdout].join('')).toMatch(
      /^([0-9a-f-]{36})\n(?!\1)[0-9a-f-]{36}\n$/,
    );
  }
  expect([changed.code, changed.stderr]).toEqual([
    4,
    expect.stringContaining(`${file} has changed since n1 started`),
  ]);
  expect(changed.stderr).toMatch(/fix {5}corral node restart n1 -n c$/m);
  expect([withoutFlag.code, withoutFlag.stdout]).toEqual([0, expect.stringMatching(/^Unchanged/)]);
  expect(withoutFlag.stderr).toContain(
    `central cloud-config: ${file} has changed since n1 started: corral node restart n1 -n c\n`,
  );
  expect(restarted.code, restarted.stderr).toBe(0);
  expect(afterRestart.stdout).toMatch(/^Unchanged/);
  for (const { code, stderr } of [afterRestartWithoutFlag, afterDeletion]) {
    expect([code, stderr]).toEqual([0, expect.not.stringContaining('has changed')]);
  }
});

it('leaves the cluster unchanged if the edited cloud-config is invalid', async () => {
  writeFileSync(file, text.replace('listen-client-urls', 'listen-client-url'));
  const withFlag = await corral('up', 'c', '--cloud-config', `central=${file}`);
  const withoutFlag = await corral('up', 'c');

  expect([withFlag.code, withFlag.stderr]).toEqual([
    8,
    expect.stringContaining(`${file}:4:5  unrec`),
  ]);
  expect(withFlag.stderr).toMatch(/fix {5}correct the file$/m);
  expect(withoutFlag.stdout).toMatch(/^Unchanged/);
  expect(withoutFlag.stderr).toContain(
    `${file} has changed since n1 started: correct ${file}:4:5 first: unrecognized key "listen_client_url"`,
  );
});
