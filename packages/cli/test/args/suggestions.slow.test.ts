// Tests command lines that new users type. Each must either work or print a suggestion that can be
// pasted.
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { runInProcess, createTempHome } from '../run-cli.js';
import type { RunResult } from '../run-cli.js';

vi.setConfig({ testTimeout: 60_000, hookTimeout: 60_000 });

const home = createTempHome(afterAll);
const run = (line: string, environment = {}): Promise<RunResult> =>
  runInProcess(line.split(' '), { home, environment });

beforeAll(async () => {
  for (const clusterArgs of ['first --central 1', 'second --central 4']) {
    const { code, stderr } = await run(`up ${clusterArgs} --workers 0`);
    expect(code, stderr).toBe(0);
  }
  expect((await run('etcdctl -n first put first key')).code).toBe(0);
});

afterAll(async () => {
  await run('down --all');
});

describe('ways to name the cluster', () => {
  it.each([
    ['-n second status', /^HEALTHY/],
    ['-o json -n second status', /"name":"second"/],
    ['-n second fault ls', /^none/],
    ['-n second etcdctl ls /corral', /ready/],
    ['env second', /CORRAL_NAME=second/],
    ['wait second', /^ready\n/],
    ['wait second --for leader', /^leader\n/],
    ['logs second --grep leader', /leader/],
    ['node ls second', /^n1 /m],
    ['fault ls second', /^none/],
  ])('accepts `corral %s`', async (line, output) => {
    const { code, stdout, stderr } = await run(line);

    expect(code, stderr).toBe(0);
    expect(stdout).toMatch(output);
    expect(stderr).not.toContain('cluster "first"');
  });

  it('treats the argument of `corral logs` as a node name if such a node exists', async () => {
    const { stdout } = await run('logs n1 -n first --grep leader');

    expect(stdout).toMatch(/leader/);
  });
});

describe('command synonyms', () => {
  it.each([
    ['list', /^first .*\nsecond /m],
    ['nodes -n first', /^n1 /m],
    ['faults ls -n first', /^none/],
    ['log -n first --grep leader', /leader/],
    ['-v', /^corral \d/],
  ])('accepts `corral %s`', async (line, output) => {
    const { code, stdout, stderr } = await run(line);

    expect(code, stderr).toBe(0);
    expect(stdout).toMatch(output);
  });

  it.each([
    ['kill leader', 'Did you mean: corral fault kill leader, or: corral node kill leader'],
    ['partition n1 / n2', 'Did you mean: corral fault partition n1 / n2'],
    ['add --role worker', 'Did you mean: corral node add --role worker'],
    ['-n first heal', 'Did you mean: corral fault heal -n first'],
    ['remove n1', 'Did you mean: corral node rm n1'],
    ['build node', 'Did you mean: corral image build node'],
    ['logs -n 5', 'To show the last lines, use --tail 5'],
    ['create', 'Did you mean up?'],
    ['destroy', 'Did you mean down?'],
  ])('suggests the right command for "%s"', async (line, hint) => {
    const { code, stderr } = await run(line);

    expect(code).toBe(2);
    expect(stderr).toContain(`${hint}\n`);
  });
});

describe('an unknown cluster name', () => {
  it.each([
    ['status frist', 'corral status first'],
    ['-n secnod node ls', 'corral -n second node ls'],
    ['stop n4', 'corral node stop n4 -n second'],
    ['start n4', 'corral node start n4 -n second'],
    ['status n4', 'corral node inspect n4 -n second'],
    ['down n4', 'corral node rm n4 -n second'],
    ['fault ls n4', 'corral fault ls second'],
    ['exec n4 -n n4 -- ls', 'corral exec n4 -n second -- ls'],
    ['stop leader', 'corral node stop leader -n first'],
    ['stop n1,n2', 'corral ls'],
    ['down secnod', 'corral ls'],
  ])('makes "%s" suggest "%s" instead of `corral up`', async (line, remedy) => {
    const { code, stderr } = await run(line);

    expect(code).toBe(3);
    expect(stderr).toContain(`    fix     ${remedy}\n`);
    expect(stderr).not.toContain('corral up');
  });

  it('is not treated as a typo if it only adds a number to an existing name', async () => {
    const { stderr } = await run('status first2');

    expect(stderr).toContain('corral up first2\n');
    expect(stderr).not.toContain('corral status first\n');
  });

  it('produces one suggestion for each cluster that has a node of that name', async () => {
    const { stderr } = await run('stop n1');

    expect(stderr).toContain('. n1 is a node of first, second\n');
    expect(stderr).toMatch(/fix +corral node stop n1 -n first\n +or +.* n1 -n second\n/);
  });
});

it.each([
  ['rm first', 'corral down first'],
  ['describe second', 'corral status second'],
  ['kill first', 'corral stop first'],
  ['restart first', 'corral stop first && corral start first'],
])('recognizes the cluster in "%s" and suggests "%s"', async (line, suggestion) => {
  expect((await run(line)).stderr).toContain(`Did you mean: ${suggestion}\n`);
});

it.each([
  '-n first get /corral/ready',
  '-n first put a b',
  '-n first get --prefix first',
  '-n first member list',
  'ls /corral',
  '-n first endpoint health',
  'describe n4 -n second',
  'get clusters',
  'get nodes -n first',
])('suggests a working command for "%s"', async (line) => {
  const { stderr } = await run(line);
  const match = /Did you mean(?:: corral)? (.*?)\??\n|that is: corral (.*)\n/.exec(stderr);
  const command = match?.[1] ?? match?.[2] ?? '';
  const result = await run(command, { CORRAL_NAME: 'first' });

  expect(result.code, command).toBe(0);
  // etcdctl prints endpoint health to stderr.
  expect(`${result.stdout}${result.stderr}`).not.toBe('');
});

it('accepts comma-separated node names', async () => {
  const { code, stdout } = await run('logs n1,n2 -n second --grep leader');

  expect(code).toBe(0);
  expect(stdout).toMatch(/^n1 /m);
  expect(stdout).toMatch(/^n2 /m);
});

describe('`corral down` when the cluster does not exist', () => {
  const down = (...args: readonly string[]): Promise<RunResult> =>
    runInProcess(['down', ...args], { home: createTempHome(onTestFinished) });

  it('fails without suggesting `corral up`', async () => {
    const { code, stderr } = await down();

    expect(code).toBe(3);
    expect(stderr).toContain('nothing to remove: no cluster "default"; there are no clusters');
    expect(stderr).toContain('corral down default --if-exists');
    expect(stderr).not.toContain('corral up');
  });

  it('succeeds with --if-exists', async () => {
    const [table, json] = [await down('--if-exists'), await down('x', '--if-exists', '-o', 'json')];

    expect([table.code, table.stdout]).toEqual([0, 'nothing to remove\n']);
    expect([json.code, JSON.parse(json.stdout)]).toEqual([
      0,
      { name: 'x', removed: false, nodes: 0, bytes: 0 },
    ]);
  });
});

describe('commands in hints', () => {
  const npxEnvironment = {
    npm_lifecycle_script: "'corral' status",
    npm_config_local_prefix: join(import.meta.dirname, '../../../..'),
  };

  it.each([
    ['by npx', npxEnvironment, 'npx corral ls'],
    ['by npx for another program', { npm_lifecycle_script: 'vitest run' }, 'corral ls'],
    ['directly', {}, 'corral ls'],
  ])('can be pasted if Corral was started %s', async (_label, environment, command) => {
    const { stderr } = await run('status third', environment);
    const json = await run('status third -o json', environment);

    expect(stderr).toMatch(new RegExp(`fix +${command}\n`));
    expect(JSON.parse(json.stdout)).toMatchObject({ remedies: [command, expect.anything()] });
  });

  it('get an `npx` prefix, while cluster names and paths do not', async () => {
    const { stdout } = await run('ls -o wide', npxEnvironment);

    expect(stdout).not.toContain('npx');
  });
});

it('waits for a new leader before printing the status after `corral node rm leader`', async () => {
  await run('fault pause follower -n second');

  const { code, stdout, stderr } = await run('node rm leader -n second');

  expect(code, stderr).toBe(0);
  expect(stdout).toMatch(/^ removed n\d\nDEGRADED {2}2 of 3/);
});
