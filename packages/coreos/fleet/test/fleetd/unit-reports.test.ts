// Two daemons, with a fake systemctl and journalctl that echo their arguments.
import { readFileSync, writeFileSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { silentLogger, systemClock } from '@corral/kit';
import { freePort } from '@corral/kit/testing';
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { createReportsApi } from '../../src/api/server.js';
import { MachineReports } from '../../src/fleetd/unit-reports.js';
import { TestCluster } from '../support/cluster.js';
import { createTempDir } from '../support/temp-dir.js';
import { useStore } from '../support/store.js';

const client = useStore();
const { signal } = new AbortController();
const location = { unit: 'a.service', machineId: 'm1' };
let dir: string;
let cluster: TestCluster;

const createReports = (machineId: string, port = 0): MachineReports =>
  new MachineReports({
    machineId,
    port,
    dialMap: String,
    clock: systemClock,
    addressOf: () => '127.0.0.1',
  });

beforeEach(async () => {
  dir = createTempDir();
  const scripts = {
    systemctl: 'echo "systemctl $*"; exit 3',
    // With --follow, the fake runs until it is killed. It writes its PID to a file before printing
    // anything.
    journalctl: `case $* in *--follow) echo $$ >${dir}/pid;; esac
      echo "journalctl $*"; case $* in *--follow) exec sleep 60;; esac`,
  };
  for (const [name, script] of Object.entries(scripts)) {
    writeFileSync(join(dir, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  }
  vi.stubEnv('PATH', `${dir}:${process.env['PATH'] ?? ''}`);
  cluster = new TestCluster(client());
  await cluster.run('a.service', 'm1');
});
afterEach(() => void vi.unstubAllEnvs());

/** Serves m1's reports over HTTP, and returns the `MachineReports` of another machine that fetches them. */
async function connectRemotely(): Promise<MachineReports> {
  const { registry } = cluster;
  const apiOptions = { registry, clock: systemClock, logger: silentLogger, version: '1.0.0' };
  const app = createReportsApi({ ...apiOptions, reports: createReports('m1') });
  await app.listen({ host: '127.0.0.1', port: 0 });
  onTestFinished(() => app.close());
  return createReports('m2', (app.server.address() as AddressInfo).port);
}

it.each([
  ['on the same machine', () => createReports('m1')],
  ['from another machine', connectRemotely],
])("returns a unit's status and log %s", async (_, connect) => {
  const reports = await connect();

  expect(await reports.status(location, signal)).toBe(
    'systemctl status --full --no-pager -- a.service\n',
  );
  const log = await reports.log(location, { lines: 3, follow: false, signal });
  expect(await text(log!)).toBe(
    'journalctl --unit a.service --no-pager --lines 3 --output short\n',
  );
});

it('kills the remote journalctl when the reader of a followed log aborts', async () => {
  const reports = await connectRemotely();
  const controller = new AbortController();
  const log = await reports.log(location, { lines: 1, follow: true, signal: controller.signal });
  const first = await log?.[Symbol.asyncIterator]().next();
  expect(first?.value).toContain('--follow');
  const pid = Number(readFileSync(join(dir, 'pid'), 'utf8'));

  controller.abort();

  await vi.waitFor(() => expect(() => process.kill(pid, 0)).toThrow('ESRCH'), { timeout: 10_000 });
});

it('returns undefined for a machine that serves no reports', async () => {
  const reports = createReports('m2', await freePort());

  expect(await reports.status(location, signal)).toBeUndefined();
  expect(
    await createReports('m2').log(location, { lines: 1, follow: false, signal }),
  ).toBeUndefined();
});
