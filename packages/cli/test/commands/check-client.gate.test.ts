// Tests `corral check run --client` on a small web service that forgets its data when it is killed.
import { once } from 'node:events';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { evaluateHistory } from '@corral/check/check';
import { Cluster } from '@corral/cluster';
import { runAfterIo } from '@corral/kit';
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { runInProcess, createTempHome } from '../run-cli.js';
import type { RunResult } from '../run-cli.js';

vi.setConfig({ testTimeout: 300_000 });

const home = createTempHome(afterAll);
// A missing write is called lost only after twice the recovery time.
const flags = '--clients 1 --rate 50 --recovery-time 10s'.split(' ');
const command = ['check', 'run', '--client', 'node client.mjs', ...flags];
const check = (...args: readonly string[]): Promise<RunResult> =>
  runInProcess([...command, ...args], { home });
const read = (path: string): string => readFileSync(join(home, path), 'utf8');

const server = `const ids = [];
console.log('listening with ' + process.env.DB_PASSWORD);
require('node:http').createServer(({ url }, response) => {
  if (url !== '/') ids.push(url.slice(1));
  response.end(JSON.stringify(url === '/' ? ids : null));
}).listen(8000, process.env.HOST);`;

const client = `import { createInterface } from 'node:readline';
for await (const line of createInterface(process.stdin)) {
  const { id, value = '', node, addresses } = JSON.parse(line);
  const response = await fetch('http://' + addresses[node][8000] + '/' + value)
    .then((response) => response.json())
    .then((value) => ({ type: 'ok', value, features: ['no-primary'] }), () => ({ type: 'unknown' }));
  console.log(JSON.stringify({ id, ...response }));
}`;

// The unit has no restart policy, so the check must start it.
const unit =
  '[Service]\nEnvironment=HOST=$private_ipv4 DB_PASSWORD=made-up-1\nExecStart=/usr/bin/env node /opt/app.cjs\n';
const cloudConfig = {
  write_files: [{ path: '/opt/app.cjs', content: server }],
  coreos: { units: [{ name: 'app.service', command: 'start', content: unit }] },
};
const toRound = (kind: string) => ({
  restMs: 500,
  holdMs: 100,
  faults: [{ kind, nodes: ['w1'], atMs: 0 }],
});
const rounds = ['pause', 'kill-unit'].map(toRound);

beforeAll(() => {
  const files = {
    'client.mjs': client,
    'worker.yaml': `#cloud-config\n${JSON.stringify(cloudConfig)}`,
    'corral.yaml':
      'runtime: process\ncentral: 1\nworkers: 1\ncloud-config: { worker: worker.yaml }\npublish: [w1=8000]\n',
    'faults.json': JSON.stringify({ version: 1, rounds }),
  };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(home, name), text);
});

/** Writes fixed.yaml, and starts a server that stands for the project's own stack, which holds the file's host port. */
async function holdFixedPort() {
  const holder = createServer().listen(0, '127.0.0.1');
  onTestFinished(() => void holder.close());
  await once(holder, 'listening');
  const { port } = holder.address() as AddressInfo;
  writeFileSync(join(home, 'fixed.yaml'), read('corral.yaml').replace('8000', `${port}:8000`));
  return { holder, port };
}

it("does not start the client while another program listens on the service's host port", async () => {
  const { port } = await holdFixedPort();
  const args = ['check', 'run', '--config', 'fixed.yaml', '--faults', 'none', '--time', '1s'];

  const { code, stderr } = await runInProcess([...args, '--client', 'touch started'], { home });
  const kept = await check('--config', 'fixed.yaml', '--keep-ports');
  const probed = await runInProcess(
    [...args, '--probe', 'http://me:made-up-2@w1:8000/', '-o', 'json'],
    { home },
  );

  expect(code).toBe(5);
  expect(stderr).toContain(`publishes localhost port ${port}, which is in use by`);
  expect(existsSync(join(home, 'started'))).toBe(false);
  expect(kept.stderr).toMatch(new RegExp(`E_PORT_TAKEN.*${port}`));
  expect(JSON.parse(probed.stdout)).toMatchObject({
    repeat: expect.stringContaining('--probe http://me:"${CORRAL_SECRET_1:?') as string,
  });
});

it('reduces a loss to one fault, keeps the evidence, and removes its cluster', async () => {
  const { holder } = await holdFixedPort();
  await once(holder.close(), 'close');

  // Each rerun boots a cluster, so press Ctrl-C once the first has been counted. check-reduction tests a whole
  // search without clusters.
  const interruption = new AbortController();
  const onStderr = (text: string): void => {
    if (text.includes('reproduced')) runAfterIo(() => interruption.abort());
  };
  const args = '--config fixed.yaml --schedule faults.json --shrink-time 1h --out lost'.split(' ');

  const { code, stdout, stderr } = await runInProcess([...command, ...args], {
    home,
    onStderr,
    signal: interruption.signal,
  });

  expect(code, stdout + stderr).toBe(9);
  expect(stdout).toMatch(/^FAIL {2}\d+ of \d+ acknowledged writes were lost/);
  expect(stdout).toMatch(/\n smallest schedule +kill-unit w1, which failed in 1 of 1 rerun;/);
  expect(stdout).toMatch(/\n faults +pause 1, kill-unit 1, .*\n not covered /);
  expect(JSON.parse(read('lost/schedule.json'))).toEqual({ version: 1, rounds });
  expect(JSON.parse(read('lost/smallest/schedule.json'))).toEqual({
    version: 1,
    rounds: rounds.slice(1),
  });
  expect(read('lost/repro.sh')).toMatch(/\nexec "\$corral" check run --client 'node client.mjs' /);
  expect(read('lost/logs/w1.log')).toContain('listening with (not shown)');
  expect(await runInProcess(['check', 'report', 'lost'], { home })).toMatchObject({ code, stdout });
  expect(Cluster.list(home)).toEqual([]);
});

it('never resets a named cluster, on which the library can replay the schedule', async () => {
  const spec = { name: 'mine', config: join(home, 'corral.yaml') };
  await using cluster = await Cluster.up({ home, spec, environment: process.env });
  const url = `http://${cluster.published('w1', 8_000).address}/`;
  const load = cluster.workload({
    add: (id) => fetch(`${url}${id}`),
    read: async () => (await fetch(url)).json() as Promise<string[]>,
    isReadRepeatable: true,
    rate: 50,
  });

  const failed = await check(
    'mine',
    '--schedule',
    'faults.json',
    '--shrink-time',
    '4m',
    '--out',
    'named',
  );
  const passed = await check('mine', '--faults', 'pause', '--time', '5s', '-o', 'json');
  await expect(cluster.runFaults()).rejects.toThrow('start one first');
  await expect(cluster.runFaults({ seed: 0.5 })).rejects.toThrow('a whole number');
  await load.start();
  await expect(cluster.runFaults({ unit: 'db' })).rejects.toThrow('your units: app.service');
  await expect(cluster.runFaults()).rejects.toThrow('no node of app.service has a disk');
  const report = await cluster.runFaults({
    schedule: join(home, 'named/schedule.json'),
    recoveryMs: 10_000,
  });

  expect(failed.stdout, failed.stderr).toMatch(/^FAIL [^]*\n smallest schedule +not searched/);
  expect(existsSync(join(home, 'named/smallest'))).toBe(false);
  expect(JSON.parse(passed.stdout)).toMatchObject({
    verdict: 'pass',
    tested: 'app.service',
    faults: 'pause 1',
    copies: 'w1 matches',
  });
  expect(report.failedRound).toBe('round 2: kill-unit w1');
  expect(evaluateHistory(await load.stop()).lost).not.toEqual([]);
});

it.for([
  [['--api', 'v3'], '--api applies only to a check of etcd'],
  [['--workload', 'queue'], 'set'],
  [['--schedule', 'faults.json', '--faults', 'kill'], '--faults cannot be used with --schedule'],
  [['mine', '--config', 'corral.yaml'], '--config applies only to a cluster that the check boots'],
] as const)('rejects %j before it boots anything', async ([args, message]) => {
  const { code, stderr } = await check(...args);

  expect(stderr).toContain(message);
  expect(code).toBe(2);
});
