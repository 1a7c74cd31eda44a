// Tests that one etcdctl serves both APIs and selects the right one for each command line.
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { selectApi } from '../../src/etcdctl/select-api.js';
import { corralEtcd2, corralEtcd3, startServer } from '../support/servers.js';
import type { RunningServer } from '../support/servers.js';

describe('API selection', () => {
  it.each([
    ['set /a 1', '2'],
    ['mk /a 1 --ttl 5', '2'],
    ['ls', '2'],
    ['cluster-health', '2'],
    ['-o json ls /', '2'],
    ['set --prefix a 1', '2'],
    ['put a 1', '3'],
    ['help put', '3'],
    ['--endpoints=http://h:1 txn', '3'],
    ['--endpoints http://h:1 del a', '3'],
    ['-w json endpoint health', '3'],
    ['member promote a1', '3'],
    ['user grant-role u r', '3'],
    ['version', '3'],
    ['nonsense', '2'],
    ['', '2'],
  ])('selects the API for "%s" by its command alone: v%s', (line, api) => {
    const args = line.split(' ').filter((arg) => arg !== '');

    expect([undefined, '2', '3'].map((variable) => selectApi(args, variable))).toEqual([
      api,
      api,
      api,
    ]);
  });

  it.each([
    ['get a', '2'],
    ['get --quorum a', '2'],
    ['watch /a --recursive', '2'],
    ['member list', '2'],
    ['member', '2'],
    ['get --prefix a', '3'],
    ['get a --prefix', '3'],
    ['get a -w json', '3'],
    ['get a -wjson', '3'],
    ['member update a1 -wjson', '3'],
    ['get -- -a', '2'],
    ['get a b', '3'],
    ['watch a b', '3'],
    ['watch a -- echo changed', '3'],
    ['member list -w table', '3'],
    ['--write-out json get a', '3'],
    ['member add n4 --peer-urls=http://h:1', '3'],
  ])('follows ETCDCTL_API for "%s", and selects v%s if it is unset', (line, api) => {
    const args = line.split(' ');

    expect([undefined, '2', '3'].map((variable) => selectApi(args, variable))).toEqual([
      api,
      '2',
      '3',
    ]);
  });

  it.each([
    ['-u root:pw put a 1', '3'],
    ['-u root:pw get --prefix a', '3'],
    ['-u root:pw get a', '2'],
    ['--user root:pw get a', '3'],
    ['--user root:pw ls', '2'],
    ['--user root:pw user remove bob', '2'],
    ['--user root:pw role grant app --path /a --read', '2'],
    ['--user root:pw member add n4 http://h:1', '2'],
    ['--user root:pw member remove a1', '3'],
  ])('selects the API for "%s", which has a credential flag: v%s', (line, api) => {
    expect(selectApi(line.split(' '))).toBe(api);
  });
});

describe('etcdctl against a server with both APIs', () => {
  let server: RunningServer;
  beforeAll(async () => {
    server = await startServer(corralEtcd2);
  });
  afterAll(() => server.stop());

  const run = (line: string, api?: string): RunResult =>
    runWithEnv({ ETCDCTL_ENDPOINTS: server.clientUrl, ...(api && { ETCDCTL_API: api }) }, line);

  it('accepts the commands of both APIs, and finds a key in either', () => {
    expect(run('set /old 1')).toEqual([0, '1\n', '']);
    expect(run('put new 2')).toEqual([0, 'OK\n', '']);
    expect(run('get /old')).toEqual([0, '1\n', '']);
    expect(run('get new')).toEqual([0, 'new\n2\n', '']);
    expect(run('get none')).toEqual([4, '', expect.stringMatching(/^Error: {2}100: .*\n$/)]);
    expect(run('--help')[1]).toContain('ETCDCTL_API=3 etcdctl --help');
  });

  it('uses only the API that ETCDCTL_API names', () => {
    run('put only-in-3 2');

    expect(run('put a 1', '2')).toEqual([3, '', "No help topic for 'put'\n"]);
    expect(run('get only-in-3', '2')[0]).toBe(4);
    expect(run('--help', '2')[1]).not.toContain('ETCDCTL_API');
    expect(run('set a 1', '3')).toEqual([
      1,
      '',
      expect.stringMatching(/^Error: unknown command "set" for "etcdctl"/),
    ]);
  });
});

describe('etcdctl against a server without the v2 API', () => {
  let server: RunningServer;
  beforeAll(async () => {
    server = await startServer(corralEtcd3);
  });
  afterAll(() => server.stop());

  const run = (line: string): RunResult =>
    runWithEnv({ ETCDCTL_ENDPOINTS: server.clientUrl }, line);

  it('falls back to v3 for a command that both APIs have', () => {
    run('put a 1');

    expect(run('get a')).toEqual([0, 'a\n1\n', '']);
    expect(run('get none')).toEqual([0, '', '']);
    expect(run('member list')).toEqual([0, expect.stringContaining(', started, m1, '), '']);
  });

  it('reports the missing API when the command line requires v2', () => {
    const url = server.clientUrl;

    const results = [
      run('ls'),
      run('get --quorum a'),
      runWithEnv({ ETCDCTL_ENDPOINTS: url, ETCDCTL_API: '2' }, 'get a'),
      runWithEnv({ ETCDCTL_ENDPOINTS: url, ETCDCTL_PEERS: url }, 'get a'),
    ];

    for (const result of results)
      expect(result).toEqual([2, '', expect.stringContaining('does not serve the v2 API')]);
  });
});

/** The exit code, standard output and standard error. */
type RunResult = readonly [number | null, string, string];

function runWithEnv(env: Readonly<Record<string, string>>, line: string): RunResult {
  const args = [join(import.meta.dirname, '../../bin/etcdctl.js'), ...line.split(' ')];
  const { status, stdout, stderr } = spawnSync(process.execPath, args, { env, input: '' });
  return [status, stdout.toString(), stderr.toString()];
}
