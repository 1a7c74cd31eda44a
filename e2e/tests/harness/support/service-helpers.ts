// The tests that service-helpers.test.ts and service-helpers.nightly.test.ts run on different runtimes.
import { execFile } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { Cluster } from '@corral/cluster';
import type { RuntimeKind } from '@corral/cluster';
import { useNodeImage } from '@corral/cluster/testing';
import { testHome } from 'corral/vitest';
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { canBoot } from '../../../support/each-runtime.js';

const modulesDir = join(import.meta.dirname, '../../../../node_modules');
const runProgram = promisify(execFile);
/** Long enough for several checks, so that a wait has had the chance to be fooled. */
const briefly = { within: '6s' } as const;

/** Port 8001 speaks first, 8002 waits for the client, and 8003 acts like a proxy without a backend. */
const workerConfig = `#cloud-config
write_files:
  - path: /opt/db.cjs
    content: |
      const listen = (port, serve) =>
        require('net').createServer((socket) => serve(socket.on('error', () => {}))).listen(port, '$private_ipv4');
      listen(8001, (socket) => socket.end('\\0'));
      listen(8002, (socket) => socket.resume());
      listen(8003, (socket) => setTimeout(() => socket.end(), 20));
      console.log('db is listening');
coreos:
  units:
    - name: db.service
      command: start
      content: |
        [Service]
        ExecStart=/usr/bin/env node /opt/db.cjs
    - name: crash.service
      content: |
        [Unit]
        StartLimitIntervalSec=0
        [Service]
        ExecStart=/bin/sh -c 'echo bad setting; sleep 0.4; exit 1'
        Restart=always
        RestartSec=100ms
`;

const failingTests = `import { sharedTest, test } from '@corral/cluster/vitest';
for (const [fault, it] of [['kill', test], ['pause', sharedTest]]) {
  it.override('spec', { config: 'corral.yaml' });
  it(fault, async ({ cluster, task }) => {
    await cluster.waitFor.port('w1', 8002);
    await cluster[fault]('w1');
    throw new Error('failed with a timeout of ' + task.timeout);
  });
}`;

let cluster: Cluster;

export function describeExec(runtime: RuntimeKind): void {
  describe.runIf(canBoot(runtime))(`exec on ${runtime} nodes`, () => {
    useNodeImage(runtime);

    useCluster(runtime);

    it('passes input and arguments, and returns the output and the exit code', async () => {
      const input = '€'.repeat(100_000);

      expect(await cluster.exec('w1', 'cat; echo no >&2; exit 3', { input })).toEqual({
        code: 3,
        stdout: input,
        stderr: 'no\n',
      });
      expect((await cluster.exec('worker', ['echo', '$HOME; x'])).stdout).toBe('$HOME; x\n');
      await expect(cluster.exec('w1', [])).rejects.toThrow('expected a shell script');
    });

    it("kills a command's children after a timeout", async () => {
      const command = cluster.exec('w1', 'echo begun; flock /run/busy sleep 600; true', {
        timeoutMs: 5_000,
      });

      await expect(command).rejects.toThrow(/did not finish within 5000 ms.*\nbegun/);
      expect((await cluster.exec('w1', 'flock -w 30 /run/busy true')).code).toBe(0);
    });

    it('runs several commands at once', async () => {
      const runs = Array.from({ length: 24 }, (_, i) => cluster.exec('w1', `touch /run/file-${i}`));

      for (const result of await Promise.all(runs)) expect(result).toMatchObject({ code: 0 });
    });

    it('limits the output', async () => {
      await expect(cluster.exec('w1', ['yes'])).rejects.toThrow('printed more than 64 MB');
    });

    it.each([
      ['pause', 'paused'],
      ['kill', 'killed'],
    ] as const)('rejects during and after a %s', async (fault, state) => {
      const outcome = cluster.exec('w1', `touch /run/${fault}; sleep 600`).catch(String);
      await expect.poll(() => cluster.exec('w1', `ls /run/${fault}`)).toMatchObject({ code: 0 });
      await cluster[fault]('w1');

      expect(await outcome).toContain(`did not finish, because the node is ${state}`);
      await expect(cluster.exec('w1', 'true')).rejects.toThrow(`w1 is ${state}`);
      await cluster.heal();
    });
  });
}

export function describeWaits(runtime: RuntimeKind): void {
  describe.runIf(canBoot(runtime))(`a wait on ${runtime} nodes`, () => {
    useNodeImage(runtime);

    useCluster(runtime);

    it('finds a unit that only some nodes have, without fleet', async () => {
      await cluster.waitFor.unit('db');
      await cluster.waitFor.unit('crash.service', { state: 'inactive' });
      expect(await corralWait('unit/db=running')).toMatchObject({ stdout: 'unit/db=running\n' });
    });

    it('rejects an unknown unit, state or node', async () => {
      await expect(cluster.waitFor.unit('bd', { ...briefly, state: 'inactive' })).rejects.toThrow(
        'no running node has bd.service',
      );
      await expect(cluster.waitFor.unit('db', { state: 'up' })).rejects.toThrow('must be one of');
      await expect(cluster.waitFor.unit('db', { nodes: ['w9'] })).rejects.toThrow('No node "w9"');
    });

    it('is not satisfied by a crash loop, and shows its state and log', async () => {
      await cluster.exec('w1', 'systemctl start crash');
      const report = /crash.service on w1: activ[^]*bad setting/;

      await Promise.all([
        expect(cluster.waitFor.unit('crash', briefly)).rejects.toThrow(report),
        expect(corralWait('unit/crash=running', '--timeout', briefly.within)).rejects.toThrow(
          report,
        ),
      ]);
      await cluster.exec('w1', 'systemctl stop crash');
    });

    it('accepts a service whichever side speaks first, but no forwarder without one', async () => {
      await cluster.waitFor.port('w1', 8001);
      await cluster.waitFor.port('w1', 8002);

      await Promise.all([
        expect(cluster.waitFor.port('w1', 8003, briefly)).rejects.toThrow('closes connections'),
        expect(cluster.waitFor.port('w1', 8004, briefly)).rejects.toThrow(
          /accepts no connection[^]*db.service on w1: active \(running\)[^]*db is listening/,
        ),
      ]);
    });

    it('skips a paused node, unless it is named', async () => {
      await cluster.pause('w1');

      await Promise.all([
        cluster.waitFor.unit('etcd2'),
        expect(cluster.waitFor.unit('db', { ...briefly, nodes: 'w1' })).rejects.toThrow(
          'db.service on w1: the node is paused',
        ),
        expect(cluster.waitFor.port('w1', 8002, briefly)).rejects.toThrow('w1 is paused'),
      ]);
    });
  });
}

export function describeFailedTest(runtime: RuntimeKind): void {
  describe.runIf(canBoot(runtime))(
    `a failed test on ${runtime} nodes`,
    { timeout: 400_000 },
    () => {
      useNodeImage(runtime);

      it('needs no vitest configuration, and saves the logs of killed and paused nodes', async () => {
        const cwd = mkdtempSync(join(tmpdir(), 'corral-failed-test-'));
        onTestFinished(() => rmSync(cwd, { recursive: true }));
        symlinkSync(modulesDir, join(cwd, 'node_modules'));
        mkdirSync(join(cwd, 'db'));
        writeFileSync(join(cwd, 'db/worker.yaml'), workerConfig);
        writeFileSync(
          join(cwd, 'db/corral.yaml'),
          `runtime: ${runtime}\ncentral: 1\nworkers: 1\ncloud-config:\n  worker: worker.yaml\n`,
        );
        writeFileSync(join(cwd, 'db/db.test.js'), failingTests);

        const output = await runProgram(join(modulesDir, '.bin/vitest'), ['run'], { cwd }).then(
          ({ stdout }) => stdout,
          String,
        );

        for (const fault of ['kill', 'pause']) {
          const [dir = ''] =
            new RegExp(`test-results/db-db.test.js/${fault}/logs-\\w+`).exec(output) ?? [];
          expect(output).toContain(`failed with a timeout of 600000\n  unit logs  ${dir}`);
          expect(readFileSync(join(cwd, dir, 'nodes/w1/db.service.log'), 'utf8')).toContain(
            'db is listening',
          );
        }
      });
    },
  );
}

function useCluster(runtime: RuntimeKind): void {
  beforeAll(async () => {
    const cloudConfigs = { worker: { file: 'worker.yaml', text: workerConfig } };
    const publish = ['w1=8001', 'w1=8002', 'w1=8004'];
    const name = `units-${runtime}-${process.pid}`;
    const spec = { name, runtime, central: 1, workers: 1, cloudConfigs, publish };
    await Cluster.up({
      home: testHome,
      environment: process.env,
      isTemporary: true,
      spec,
    });
    // Unlike the fixtures, an attached cluster lacks the caller's environment.
    cluster = Cluster.attach(testHome, name);
    return () => cluster.down();
  });
}

function corralWait(...args: readonly string[]): Promise<unknown> {
  const env = { ...process.env, CORRAL_HOME: testHome, CORRAL_NAME: cluster.name };
  return runProgram(join(modulesDir, '.bin/corral'), ['wait', ...args], { env });
}
