// Tests `corral help` for error IDs and commands, and the suggestions for mistyped topics. No
// cluster is needed.
import { readFileSync } from 'node:fs';
import { exitCodes } from '@corral/cluster';
import { describe, expect, it, onTestFinished } from 'vitest';
import { explanations } from '../../src/commands/help/explanations.js';
import { findSimilar } from '../../src/args/suggestions.js';
import { runInProcess, createTempHome } from '../run-cli.js';

const run = (...args: readonly string[]): ReturnType<typeof runInProcess> =>
  runInProcess(args, { home: createTempHome(onTestFinished) });

describe('corral help', () => {
  it.each([...Object.entries(exitCodes), ['E_BUG', 10] as const])(
    'explains the exit code, meaning, causes and remedies of %s',
    async (id, exitCode) => {
      const { code, stdout, stderr } = await run('help', id);

      expect(code).toBe(0);
      expect(stderr).toBe('');
      expect(stdout).toMatch(
        new RegExp(
          `^${id} {2}\\(exit code ${exitCode}\\)\\n\\n\\S[^]+\\nWhen it occurs\\n {2}- \\S`,
        ),
      );
      expect(stdout).toMatch(/\nWhat to do\n {2}- \S/);
      expect(Math.max(...stdout.split('\n').map((line) => line.length))).toBeLessThanOrEqual(80);
    },
  );

  it('explains under E_FAILED what to do if no request reaches the cluster during `corral try`', async () => {
    const { stdout } = await run('help', 'E_FAILED');

    expect(stdout).toMatch(/corral try[^]+\nWhat to do\n[^]+ETCD_ENDPOINTS/);
  });

  it('mentions the --port option of `corral up`, `corral run` and `corral try` under E_PORT_TAKEN', async () => {
    const { stdout } = await run('help', 'E_PORT_TAKEN');

    expect(stdout.replace(/\s+/g, ' ')).toContain('--port to corral up, corral run or corral try');
  });

  it('accepts a lowercase error ID, and lists all IDs under the topic `errors`', async () => {
    const lowercase = await run('help', 'e_port_taken');
    const all = await run('help', 'errors');

    expect(lowercase.stdout).toMatch(/^E_PORT_TAKEN/);
    expect(all.stdout).toMatch(/^ID +EXIT +DESCRIPTION\n/);
    expect(all.stdout.trimEnd().split('\n').length).toBe(Object.keys(explanations).length + 1);
  });

  it.each([
    [['help', 'E_PROT_TAKEN'], "unknown help topic 'E_PROT_TAKEN'. Did you mean E_PORT_TAKEN?"],
    [['help', 'E_PORT'], 'Did you mean E_PORT_TAKEN?'],
    [['help', 'E_ZZZZZZZZ'], 'To list all error IDs: corral help errors'],
    [['help', 'stat'], "unknown help topic 'stat'. Did you mean status?"],
    [['help', 'qqqqqq'], 'To list all commands: corral help'],
  ])('prints a hint for the unknown topic in %j', async (args, message) => {
    const { code, stderr } = await run(...args);

    expect(code).toBe(2);
    expect(stderr).toContain(message);
  });

  it("prints the same text as the command's own --help option", async () => {
    expect((await run('help', 'node', 'rm')).stdout).toBe(
      (await run('node', 'rm', '--help')).stdout,
    );
    expect((await run('help')).stdout).toBe((await run('--help')).stdout);
  });

  it('lists the parts of each component in the help for `corral dev`', async () => {
    const { stdout } = await run('help', 'dev');

    expect(stdout.replace(/\s+/g, ' ')).toContain(
      'component kv-raft (proxy, raft, store), flanneld',
    );
  });

  it('is suggested after errors in text output, but not in JSON or YAML', async () => {
    const text = await run('status');
    const json = await run('up', '--centrl', '3', '-o', 'json');
    const yaml = await run('status', '-o', 'yaml');

    expect(text.stderr).toContain('more    corral help E_UNKNOWN_CLUSTER');
    expect((await run('check', 'run', '--sed')).stderr).toContain(
      'more    corral help check run\n',
    );
    for (const args of [['chec'], ['help', 'chec']]) {
      expect((await run(...args)).stderr).toContain('more    corral help E_USAGE\n');
    }
    expect(JSON.parse(json.stdout)).toMatchObject({ id: 'E_USAGE', exitCode: 2 });
    expect(json.stderr).toBe('');
    expect(yaml.stdout).toMatch(/^id: E_UNKNOWN_CLUSTER\n/);
  });
});

it('describes Corral in --help as package.json and the README do, with a command for each use', async () => {
  const read = (name: string) =>
    readFileSync(new URL(`../../../../${name}`, import.meta.url), 'utf8');
  const { description } = JSON.parse(read('package.json')) as { readonly description: string };
  const text = (await run('--help')).stdout.replace(/\s+/g, ' ');
  const readme = read('README.md').replace(/\s+/g, ' ');

  expect(text).toContain(description);
  expect(readme.toLowerCase()).toContain(description.toLowerCase());
  const firstSteps = new RegExp(
    [
      'corral up',
      'etcdctl put hello world',
      'fault kill leader',
      'etcdctl get hello',
      'dev kv-raft',
      'nx e2e -- failover',
      'corral check run --compose compose.yaml --probe http://web:8080/orders',
      'corral try -- ',
    ]
      .map((step) => RegExp.escape(step))
      .join('.*?'),
  );
  expect(text).toMatch(firstSteps);
  expect(readme).toMatch(firstSteps);
});

it('starts --help with "Getting started", and lists every command under a use', async () => {
  const { stdout } = await run('--help');

  expect(stdout.match(/^\S.*:$/gm)).toEqual([
    'Getting started:',
    'Options:',
    'Commands to boot a cluster:',
    'Commands to use a cluster:',
    'Commands to change a component:',
    'Commands to test failover:',
    'Commands to test your application:',
    'Commands for other uses:',
    'Exit codes:',
  ]);
  expect(stdout).toMatch(/^Commands to change a component:\n {2}dev /m);
});

it('groups the options of `corral check run` by target', async () => {
  const { stdout } = await run('check', 'run', '--help');

  expect(stdout.split('\n\n').filter((section) => section.startsWith('Options'))).toEqual([
    expect.stringMatching(/^Options for every check:[^]*\n {2}--repeat [^]*--help/),
    expect.stringMatching(/^.* on a Corral cluster:[^]*\n {2}--faults [^]*\n {2}--runtime /),
    expect.stringMatching(/^Options for etcd:\n {2}--api /),
    expect.stringMatching(/^Options for your own service.*\n {2}--client [^]*\n {2}--unit /),
    expect.stringMatching(/^Options for an external etcd.*\n {2}--endpoints [^]*\n {2}--nemesis /),
  ]);
});

describe('help and version output of etcdctl and fleetctl', () => {
  it.each([
    ['etcdctl --help', /^NAME:\n\s+etcdctl/],
    ['etcdctl --version', /^etcdctl version 2/],
    ['etcdctl', /^NAME:\n\s+etcdctl/],
    ['etcdctl set --help', /^NAME:\n\s+etcdctl set/],
    ['etcdctl put --help', /^NAME:\n\s+put/],
    ['etcdctl help put', /^NAME:\n\s+put/],
    ['etcdctl version', /^etcdctl version: 3/],
    ['fleetctl --help', /^NAME:\n\s+fleetctl/],
    ['fleetctl --version', /^fleetctl version/],
  ])('runs `corral %s` without a cluster', async (line, pattern) => {
    const { code, stdout, stderr } = await run(...line.split(' '));

    expect(stderr).toBe('');
    expect(stdout).toMatch(pattern);
    expect(code).toBe(0);
  });

  it('does not treat `--help` after `--` as a request for help', async () => {
    const { stderr } = await run('etcdctl', 'exec-watch', '/a', '--', 'echo', '--help');

    expect(stderr).toContain('E_UNKNOWN_CLUSTER');
  });
});

const commands = ['up', 'down', 'start', 'stop', 'status', 'ls', 'gc', 'cp', 'logs', 'exec', 'env'];

it.each([
  ['stat', ['status']],
  ['st', ['stop', 'start', 'status']],
  ['stauts', ['status', 'start']],
  ['sl', ['ls']],
  ['log', ['logs']],
  ['top', []],
  ['port', []],
  ['xy', []],
  ['wholly-other', []],
])('findSimilar maps "%s" to %j', (input, expected) => {
  expect(findSimilar(input, commands)).toEqual(expected);
});

it('findSimilar returns at most three suggestions and ignores leading dashes', () => {
  expect(findSimilar('a', ['ab', 'ac', 'ad', 'ae'])).toEqual(['ab', 'ac', 'ad']);
  expect(findSimilar('--cnetral', ['--central', '--workers', '--help'])).toEqual(['--central']);
});
