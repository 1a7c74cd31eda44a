// Tests how clients are identified by their process, and how the process that sends a write is killed.
import { execFile, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { systemClock } from '@corral/kit';
import { reportNotTested } from '@corral/kit/testing';
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';
import { FaultProxy } from '../../src/index.js';
import { GrpcClient } from '../support/grpc-client.js';
import { startCorralStore } from '../support/store.js';
import type { TestStore } from '../support/store.js';

const dir = mkdtempSync(join(tmpdir(), 'corral-witness-'));
const keys = { a: 'YQ==', b: 'Yg==' };
let store: TestStore;
let proxy: FaultProxy;
let directClient: GrpcClient;

beforeAll(async () => {
  store = await startCorralStore();
  proxy = await FaultProxy.open({ members: [store.url], clock: systemClock });
  directClient = new GrpcClient(store.url);
  const puts = Object.values(keys).map((key) => `curl -sf "$URL/v3/kv/put" -d '{"key":"${key}"}'`);
  writeFileSync(join(dir, 'program.sh'), puts.join('\n'));
  writeFileSync(join(dir, 'check-worker.sh'), 'python3 test_program.py; true');
  writeFileSync(join(dir, 'test_program.py'), `import os\nos.system('sh program.sh')\n`);
});
beforeEach(() => directClient.call('deleteRange', { key: '\0', rangeEnd: '\0' }));
afterAll(async () => {
  directClient.close();
  await proxy.close();
  await store.stop();
  rmSync(dir, { recursive: true });
});

/** Runs a command the way a search runs the test command, and returns its output. */
async function runCommand(file: string, ...args: readonly string[]): Promise<string> {
  const env = { PATH: process.env['PATH'], URL: proxy.urls[0] };
  return (await promisify(execFile)(file, args, { cwd: dir, env })).stdout;
}

async function listKeys(): Promise<readonly string[]> {
  const { kvs } = await directClient.call('range', { key: '\0', rangeEnd: '\0' });
  return kvs.map(({ key }) => key);
}

it.each([
  ['killed-before', 'Put a', []],
  ['killed-after', 'Put a', ['a']],
  ['killed-before', 'Put b', ['a']],
] as const)(
  'kills the shell script that sent the request on a `%s` fault at `%s`',
  async (kind, name, expectedKeys) => {
    proxy.begin({ failure: { name, count: 1, kind }, clients: { kill: 'program.sh' } });

    const output = await runCommand('sh', '-c', 'sh program.sh; echo "ended with $?"');

    expect(output).toContain('ended with 137\n');
    expect(await listKeys()).toEqual(expectedKeys);
    expect(proxy.seen.at(-1)).toMatchObject({ name, failure: kind, isKillable: true });
  },
);

it.each([
  ['the test command', ['sh', 'program.sh'], 'program.sh'],
  ['a test runner', ['sh', '-c', 'python3 test_program.py; true'], 'test_program'],
  [
    'a test runner that the application started',
    ['sh', '-c', 'sh check-worker.sh; true'],
    'worker',
  ],
  [
    'a process that does not match the `kill` option',
    ['sh', '-c', 'sh program.sh; true'],
    'worker',
  ],
] as const)('never kills %s', async (_, [file, ...args], kill) => {
  proxy.begin({ failure: { name: 'Put a', count: 1, kind: 'killed-before' }, clients: { kill } });

  await runCommand(file, ...args);

  expect(await listKeys()).toEqual(['a', 'b']);
  expect(proxy.seen[0]).toMatchObject({
    problem: 'the request did not come from a process that may be killed',
  });
  expect(proxy.seen[0]).not.toHaveProperty('failure');
});

it("kills an application whose arguments contain a test runner's directory", async () => {
  const fault = { name: 'Put a', count: 1, kind: 'killed-before' } as const;
  proxy.begin({ failure: fault, clients: { kill: 'program.sh' } });

  const output = await runCommand(
    'sh',
    '-c',
    'sh program.sh /tmp/pytest-of-ann/junit; echo "ended with $?"',
  );

  expect(output).toContain('ended with 137\n');
});

it.each([
  ['kills an application that the test command started in the background', 'sh', 'killed-before'],
  ['never kills a process in another session', 'setsid sh', undefined],
])('%s', async (_, shell, expectedFault) => {
  const fault = { name: 'Put a', count: 1, kind: 'killed-before' } as const;
  proxy.begin({ failure: fault, clients: { kill: 'program.sh' } });
  const env = { PATH: process.env['PATH'], URL: proxy.urls[0] };
  // The application starts only after its parent has exited. `cat` exits when the application does.
  const orphan = `${shell} -c 'read go <&3; exec sh program.sh' &`;
  const script = `{ (${orphan}); echo started >&2; } | cat`;
  const stdio = ['ignore', 'ignore', 'pipe', 'pipe'] as const;
  const command = spawn('sh', ['-c', script], {
    cwd: dir,
    env,
    detached: true,
    stdio: [...stdio],
  });

  await once(command.stderr!, 'data');
  (command.stdio[3] as NodeJS.WritableStream).end('go\n');
  await once(command, 'exit');

  expect(proxy.seen[0]?.failure).toBe(expectedFault);
});

it.for([
  ['never kills the test command', ['sh', 'program.sh'], null],
  [
    'kills a process that the test command started',
    ['sh', '-c', 'sh program.sh; true'],
    'killed-before',
  ],
  [
    'kills an application that the test command started in the background',
    ['sh', '-c', `mkfifo go; { (sh -c 'read go <go; exec sh program.sh' &); echo >go; } | cat`],
    'killed-before',
  ],
] as const)(
  '%s when the proxy runs as PID 1 in a container',
  async ([, command, fault], { skip }) => {
    const unshareFlags = ['--map-root-user', '--pid', '--fork', '--mount-proc'];
    if (spawnSync('unshare', [...unshareFlags, 'true']).status !== 0) {
      reportNotTested(
        'not tested: --kill as PID 1, because unshare cannot create a PID namespace here',
      );
      skip();
    }
    const runSources = join(import.meta.dirname, '../../../../../tools/build/run-sources.js');
    const main = join(import.meta.dirname, '../support/pid1-runner.ts');

    const output = await runCommand(
      'unshare',
      ...unshareFlags,
      process.execPath,
      runSources,
      main,
      store.url,
      ...command,
    );

    expect(JSON.parse(output)).toEqual({ pid: 1, code: 0, failure: fault });
  },
);

it('skips the slow process lookup if the `kill` option is not set', async () => {
  proxy.begin({ clients: {} });

  await runCommand('sh', 'program.sh');

  expect(proxy.seen.map(({ process }) => process)).toEqual([undefined, undefined]);
});

it('assigns a different client ID to each process and each concurrent connection', async () => {
  proxy.begin({ clients: { kill: 'worker' } });
  using first = new GrpcClient(proxy.urls[0]!);
  using second = new GrpcClient(proxy.urls[0]!);

  await first.call('put', { key: 'a' });
  await second.call('put', { key: 'a' });
  await first.call('put', { key: 'b' });
  await runCommand('sh', '-c', `curl -sf "$URL/v3/kv/put" -d '{"key":"${keys.b}"}'; true`);

  expect(proxy.seen.map(({ client, text }) => `${client} ${text}`)).toEqual([
    'A Put a',
    'B Put a',
    'A Put b',
    'C Put b',
  ]);
  expect(proxy.seen.at(-1)?.process).toMatch(/^curl -sf http/);
});
