// Tests `corral help` for error IDs and commands, and the suggestions for mistyped topics. No
// cluster is needed.
import { exitCodes } from '@corral/cluster';
import { describe, expect, it, onTestFinished } from 'vitest';
import { explanations } from '../src/commands/help/explanations.js';
import { near } from '../src/words/near.js';
import { inProcess, newHome } from './run.js';

const run = (...words: readonly string[]): ReturnType<typeof inProcess> =>
  inProcess(words, { home: newHome(onTestFinished) });

describe('help on errors', () => {
  it.each([...Object.entries(exitCodes), ['E_BUG', 10] as const])(
    '%s: exit code, what it means, when it comes, what to do',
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

  it('E_FAILED tells what to do when corral try saw no request', async () => {
    const { stdout } = await run('help', 'E_FAILED');

    expect(stdout).toMatch(/corral try[^]+\nWhat to do\n[^]+ETCD_ENDPOINTS/);
  });

  it('E_PORT_TAKEN covers --port of up, run and try', async () => {
    const { stdout } = await run('help', 'E_PORT_TAKEN');

    expect(stdout.replace(/\s+/g, ' ')).toContain('--port to corral up, corral run or corral try');
  });

  it('takes small letters, and lists all ids', async () => {
    const small = await run('help', 'e_port_taken');
    const all = await run('help', 'errors');

    expect(small.stdout).toMatch(/^E_PORT_TAKEN/);
    expect(all.stdout).toMatch(/^ID +EXIT +DESCRIPTION\n/);
    expect(all.stdout.trimEnd().split('\n').length).toBe(Object.keys(explanations).length + 1);
  });

  it.each([
    [['help', 'E_PROT_TAKEN'], "unknown help topic 'E_PROT_TAKEN'. Did you mean E_PORT_TAKEN?"],
    [['help', 'E_PORT'], 'Did you mean E_PORT_TAKEN?'],
    [['help', 'E_ZZZZZZZZ'], 'To list all error IDs: corral help errors'],
    [['help', 'stat'], "unknown help topic 'stat'. Did you mean status?"],
    [['help', 'qqqqqq'], 'To list all commands: corral help'],
  ])('%j names what is near', async (words, message) => {
    const { code, stderr } = await run(...words);

    expect(code).toBe(2);
    expect(stderr).toContain(message);
  });

  it('help of a command is that of --help', async () => {
    expect((await run('help', 'node', 'rm')).stdout).toBe(
      (await run('node', 'rm', '--help')).stdout,
    );
    expect((await run('help')).stdout).toBe((await run('--help')).stdout);
  });

  it('help of dev names the parts that run in a component', async () => {
    const { stdout } = await run('help', 'dev');

    expect(stdout.replace(/\s+/g, ' ')).toContain(
      'component kv-raft (proxy, raft, store), flanneld',
    );
  });

  it('every error points to it, and mistakes are objects for programs, too', async () => {
    const text = await run('status');
    const json = await run('up', '--centrl', '3', '-o', 'json');
    const yaml = await run('status', '-o', 'yaml');

    expect(text.stderr).toContain('more    corral help E_UNKNOWN_CLUSTER');
    expect((await run('check', 'run', '--sed')).stderr).toContain(
      'more    corral help check run\n',
    );
    for (const words of [['chec'], ['help', 'chec']]) {
      expect((await run(...words)).stderr).toContain('more    corral help E_USAGE\n');
    }
    expect(JSON.parse(json.stdout)).toMatchObject({ id: 'E_USAGE', exitCode: 2 });
    expect(json.stderr).toBe('');
    expect(yaml.stdout).toMatch(/^id: E_UNKNOWN_CLUSTER\n/);
  });
});

it('--help names what Corral is for, and a command for each of its uses', async () => {
  const text = (await run('--help')).stdout.replace(/\s+/g, ' ');

  expect(text).toMatch(/fault injection .*etcd application or Kubernetes operator/);
  expect(text).toMatch(
    /Getting started:.* corral up .* corral dev .* -- failover .* corral try -- /,
  );
});

describe('help of the clients', () => {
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
  ])('%s needs no cluster', async (line, answer) => {
    const { code, stdout, stderr } = await run(...line.split(' '));

    expect(stderr).toBe('');
    expect(stdout).toMatch(answer);
    expect(code).toBe(0);
  });

  it('a word of a program that a client starts asks for none', async () => {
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
])('%s is near to %j: what it begins, else what few typing mistakes lead to', (word, found) => {
  expect(near(word, commands)).toEqual(found);
});

it('at most three are near, and dashes do not count', () => {
  expect(near('a', ['ab', 'ac', 'ad', 'ae'])).toEqual(['ab', 'ac', 'ad']);
  expect(near('--cnetral', ['--central', '--workers', '--help'])).toEqual(['--central']);
});
