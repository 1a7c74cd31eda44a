// Tests fleet as a user would: starts units from local files, and checks where they run.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { runInProcess, createTempHome } from '../run-cli.js';
import type { RunResult } from '../run-cli.js';

vi.setConfig({ testTimeout: 60_000, hookTimeout: 120_000 });

const home = createTempHome(afterAll);
/** Corral must ignore the fleetctl settings in the user's environment. */
const environment = {
  FLEETCTL_ENDPOINT: `unix://${home}/none.sock`,
  FLEETCTL_TUNNEL: '127.0.0.1',
  FLEETCTL_DRIVER: 'API',
};
const corral = (...args: readonly string[]): Promise<RunResult> =>
  runInProcess(args, { home, environment, stdin: Buffer.alloc(0) });
const fleetctl = (line: string): Promise<RunResult> =>
  corral('fleetctl', ...line.split(' ').map((arg) => arg.replace(/^\.\//, `${home}/`)));

const config = `#cloud-config
coreos:
  etcd2:
    listen-client-urls: http://0.0.0.0:2379
    advertise-client-urls: http://$private_ipv4:2379
  fleet:
    agent_ttl: 5s
    etcd_key_prefix: /other/fleet/
  units:
    - name: etcd2.service
      command: start
    - name: fleet.service
      command: start
`;
const unit = `[Service]
ExecStart=/bin/sh -c 'echo this is %i; exec sleep 1000'

[X-Fleet]
Conflicts=web@*.service
`;

beforeAll(async () => {
  const file = join(home, 'fleet.yaml');
  writeFileSync(file, config);
  writeFileSync(join(home, 'web@.service'), unit);
  const nodeArgs = ['--central', '1', '--workers', '0', '--cloud-config', `central=${file}`];
  const { code, stderr } = await corral('up', ...nodeArgs);
  expect(code, stderr).toBe(0);
});

afterAll(async () => {
  await corral('down', '--all');
});

describe('corral fleetctl', () => {
  it('starts a unit from a local file, and shows its status and journal', async () => {
    const started = await fleetctl('start ./web@1');
    const status = await fleetctl('status web@1');
    const journal = await fleetctl('journal web@1');

    expect(started).toMatchObject({ code: 0, stderr: '' });
    expect(started.stdout).toMatch(/^Unit web@1.service launched on /m);
    expect(status.stdout).toContain('Active: active (running)');
    expect(journal.stdout).toContain('this is 1');
  });

  it("passes fleetctl's exit code through and rejects --endpoint", async () => {
    expect(await fleetctl('cat none')).toMatchObject({
      code: 1,
      stderr: 'Unit none.service not found\n',
    });
    expect((await fleetctl('--endpoint=http://127.0.0.1:1 list-units')).stderr).toMatch(
      /^E_USAGE \(2\) {2}--endpoint is not allowed: corral fleetctl always connects/,
    );
  });

  it('passes the arguments of `fleetctl ssh` to the remote program, even --endpoint', async () => {
    expect(await fleetctl('ssh web@1 echo --endpoint there')).toMatchObject({
      code: 0,
      stdout: '--endpoint there\n',
    });
  });
});

describe('fleet units', () => {
  it('appear in `corral status`, as text and as JSON', async () => {
    const status = JSON.parse((await corral('status', '-o', 'json')).stdout) as { fleet: unknown };

    expect((await corral('status')).stdout).toContain('fleet\n  web@1.service  running on n1\n');
    expect(status.fleet).toEqual({
      nodes: ['n1'],
      units: [
        {
          name: 'web@1.service',
          wanted: 'launched',
          places: [{ node: 'n1', active: 'active', sub: 'running' }],
        },
      ],
    });
  });

  it('can be awaited with `corral wait`, whose timeout error explains why a unit is unscheduled', async () => {
    await fleetctl('start --no-block ./web@2');

    const running = await corral('wait', '--for', 'unit/web@1=running');
    const unscheduled = await corral('wait', '--for', 'unit/web@2=running', '--timeout', '1s');
    const typo = await corral('wait', '--for', 'unit/web@2=up');

    expect(running).toMatchObject({ code: 0, stdout: 'unit/web@1=running\n' });
    expect(unscheduled.code).toBe(6);
    expect(unscheduled.stderr).toContain(
      'web@2.service is not on any node: no machine can run it. n1: it conflicts with web@1.service',
    );
    expect(typo.code).toBe(2);
  });

  it('keep running while fleetd is redeployed and reset', async () => {
    const countStarts = async (): Promise<number> => {
      const waited = await corral('wait', '--for', 'unit/web@1=running');
      expect(waited.code, waited.stderr).toBe(0);
      const { stdout } = await corral('logs', 'n1', '--unit', 'web@1');
      return stdout.match(/this is 1/g)?.length ?? 0;
    };

    const deployed = await corral('dev', 'fleetd');
    const during = [await countStarts(), (await corral('status', '-o', 'wide')).stdout];
    const reset = await corral('dev', '--reset', 'fleetd');

    expect(deployed.stdout, deployed.stderr).toMatch(/^fleetd [0-9a-f]{12} is live on n1 · /);
    expect(deployed.stderr).not.toContain('writes block');
    expect(during).toEqual([1, expect.stringMatching(/ fleetd [0-9a-f]{12} /)]);
    expect(reset.stdout).toMatch(/^restored the installed fleetd on n1 · /);
    expect(await countStarts()).toBe(1);
  });

  it('have logs that can be read without naming a node', async () => {
    expect((await corral('logs', '--unit', 'web@1')).stdout).toContain('this is 1');
  });
});
