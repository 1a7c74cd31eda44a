// The built fleetd executable, with a fake systemctl that only records its arguments.
import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { silentLogger } from '@corral/kit';
import { rawFetch } from '@corral/kit/testing';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { Registry } from '../../src/registry/registry.js';
import type { Machine } from '../../src/model/snapshot.js';
import { createTempDir } from '../support/temp-dir.js';
import { useStore } from '../support/store.js';

const client = useStore();
const program = join(import.meta.dirname, '../../bin/fleetd.js');
const waitOptions = { timeout: 20_000 };

let dir: string;
let child: ChildProcess;
let stdout = '';

beforeEach(() => {
  dir = createTempDir();
  for (const name of ['systemctl', 'sh', 'rm']) {
    const text = `#!/bin/sh\necho "${name} $*" >>${dir}/calls\n`;
    writeFileSync(join(dir, name), text, { mode: 0o755 });
  }
  writeFileSync(join(dir, 'machine-id'), 'm1\n');
  writeFileSync(join(dir, 'fleet.conf'), 'metadata=disk=ssd\npublic_ip=10.0.0.1\n');
});

afterEach(async () => {
  const exited = child.exitCode === null ? once(child, 'exit') : undefined;
  child.kill('SIGKILL');
  await exited;
});

function startFleetd(): void {
  child = spawn(process.execPath, [program, '--config', join(dir, 'fleet.conf')], {
    env: {
      PATH: dir,
      FLEET_ETCD_SERVERS: client().endpoints.join(','),
      FLEET_MACHINE_ID_FILE: join(dir, 'machine-id'),
    },
    stdio: ['ignore', 'pipe', 'ignore'],
  });
  child.stdout?.setEncoding('utf8').on('data', (text: string) => (stdout += text));
}

it('serves the API and metrics on the configured socket', async () => {
  const socket = join(dir, 'fleet.sock');
  appendFileSync(join(dir, 'fleet.conf'), `listen=unix://${socket}\n`);
  startFleetd();
  const get = async (path: string): Promise<string> =>
    (await rawFetch('http://fleetd', { socketPath: socket, path })).body;
  await vi.waitFor(async () => {
    expect(await get('/fleet/v1/machines')).toContain('"primaryIP":"10.0.0.1"');
  }, waitOptions);

  const metrics = await get('/metrics');
  const exited = once(child, 'exit');
  child.kill('SIGTERM');
  await exited;

  expect(metrics).toMatch(/^fleet_engine_leader_start_time \d/m);
  expect(metrics).toMatch(/^process_resident_memory_bytes \d/m);
  expect(existsSync(socket)).toBe(false);
});

it('handles SIGHUP, SIGUSR1 and SIGTERM by reloading, dumping state and deregistering', async () => {
  const registry = new Registry({ etcd: client(), logger: silentLogger });
  const readMachine = async (): Promise<Machine | undefined> =>
    (await registry.assignments()).machines.get('m1');
  startFleetd();
  await vi.waitFor(async () => {
    expect((await readMachine())?.metadata).toEqual(new Map([['disk', 'ssd']]));
  }, waitOptions);

  writeFileSync(join(dir, 'fleet.conf'), 'metadata=disk=hdd\npublic_ip=10.0.0.1\n');
  child.kill('SIGHUP');
  await vi.waitFor(async () => {
    expect((await readMachine())?.metadata).toEqual(new Map([['disk', 'hdd']]));
  }, waitOptions);
  child.kill('SIGUSR1');
  await vi.waitFor(() => expect(stdout).toContain('\n'), waitOptions);
  const exited = once(child, 'exit');
  child.kill('SIGTERM');

  expect(await exited).toEqual([0, null]);
  expect(JSON.parse(stdout)).toMatchObject({ Agent: { machineId: 'm1' }, UnitStateGenerator: [] });
  expect(await readMachine()).toBeUndefined();
  expect(existsSync(join(dir, 'calls')), 'a fleetd without units ran a program').toBe(false);
});
