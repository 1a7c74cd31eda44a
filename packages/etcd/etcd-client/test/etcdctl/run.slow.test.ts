// Tests how the v2 etcdctl handles endpoints, members and signals, against fake members.
import { once } from 'node:events';
import { connectionRefusedUrl } from '@corral/kit/testing';
import { describe, expect, it } from 'vitest';
import { fakeMember, fakeTcp, sendJson, setResponse } from '../support/fakes.js';
import type { FakeMember } from '../support/fakes.js';
import { runCorralV2, startEtcdctl } from '../support/etcdctl.js';

type Member = {
  readonly id: string;
  readonly name?: string;
  readonly peerURLs: readonly string[];
  readonly clientURLs?: readonly string[];
};

/** Starts a fake member that serves keys, `members` at /v2/members, and `health` at /health. */
async function startFakeCluster(
  members: (selfUrl: string) => readonly Member[],
  health: unknown = { health: 'true' },
): Promise<FakeMember> {
  const member: FakeMember = await fakeMember((response, { method, path }) => {
    const list = members(member.url);
    if (path === '/v2/members/leader') sendJson(response, 200, list[0]);
    else if (path === '/v2/members' && method === 'GET') sendJson(response, 200, { members: list });
    else if (path === '/v2/members') sendJson(response, 201, list.at(-1));
    else if (path.startsWith('/v2/members/')) response.writeHead(204).end();
    else if (path === '/health') sendJson(response, 200, health);
    else sendJson(response, 200, setResponse);
  });
  return member;
}

const singleMember = (selfUrl: string): Member[] => [
  { id: 'a1', name: 'n1', peerURLs: ['http://p1'], clientURLs: [selfUrl] },
];

describe('endpoint selection', () => {
  it.each([
    [['--endpoints', 'GOOD', 'get', '/a'], { ETCDCTL_ENDPOINTS: 'BAD' }],
    [['get', '/a'], { ETCDCTL_ENDPOINTS: 'GOOD', ETCDCTL_ENDPOINT: 'BAD' }],
    [['--endpoint', 'GOOD', 'get', '/a'], { ETCDCTL_ENDPOINT: 'BAD' }],
    [['get', '/a'], { ETCDCTL_ENDPOINT: 'GOOD', ETCDCTL_PEERS: 'BAD' }],
    [['-C', 'GOOD', 'get', '/a'], { ETCDCTL_PEERS: 'BAD' }],
    [['get', '/a'], { ETCDCTL_PEERS: 'GOOD' }],
    [['--endpoints', 'BAD, GOOD,', 'get', '/a'], {}],
    [['--endpoints', 'GOOD-WITHOUT-SCHEME', 'get', '/a'], {}],
  ])("follows etcdctl's precedence for flags %j and environment %j", async (args, environment) => {
    const goodUrl = (await startFakeCluster(singleMember)).url;
    const badUrl = await connectionRefusedUrl();
    const substitute = (text: string): string =>
      text
        .replace('GOOD-WITHOUT-SCHEME', goodUrl.replace('http://', ''))
        .replace('GOOD', goodUrl)
        .replace('BAD', badUrl);
    const variables = Object.entries(environment).map(([name, value]) => [name, substitute(value)]);

    const result = await runCorralV2(args.map(substitute), {
      environment: Object.fromEntries(variables) as Record<string, string>,
    });

    expect(result).toEqual({ stdout: '1\n', stderr: '', code: 0 });
  });

  it('syncs the endpoints from the members first, unless --no-sync is set', async () => {
    const advertised = await startFakeCluster(singleMember);
    const configured = await startFakeCluster(() => singleMember(advertised.url));

    await runCorralV2(['get', '/a'], { endpoints: configured.url });
    await runCorralV2(['--no-sync', 'get', '/b'], { endpoints: configured.url });

    expect(advertised.requests.map((request) => request.path)).toEqual(['/v2/keys/a']);
    expect(configured.requests.map((request) => request.path)).toEqual([
      '/v2/members',
      '/v2/keys/b',
    ]);
  });

  it('falls back to the configured endpoints when the advertised ones are unreachable', async () => {
    const unreachableUrl = await connectionRefusedUrl();
    const configured = await startFakeCluster(() => singleMember(unreachableUrl));

    const result = await runCorralV2(['get', '/a'], { endpoints: configured.url });

    expect(result).toEqual({ stdout: '1\n', stderr: '', code: 0 });
  });

  it('connects through the address that CORRAL_DIAL selects', async () => {
    const member = await startFakeCluster(singleMember);
    const { port } = new URL(member.url);
    const environment = { CORRAL_DIAL: '0.0', ETCDCTL_ENDPOINTS: `http://127.0.0.1:${port}` };

    const direct = await runCorralV2(['get', '/a'], { endpoints: `http://127.0.0.1:${port}` });
    const relayed = await runCorralV2(['get', '/a'], {
      environment: { ...environment, CORRAL_DIAL: '0.9' },
    });

    expect(direct.code).toBe(0);
    expect([relayed.code, relayed.stderr]).toEqual([
      2,
      expect.stringContaining(`dial tcp 127.0.9.1:${port}: connect: connection refused`),
    ]);
  });

  it('fails after --total-timeout when the endpoint is frozen', async () => {
    const frozen = await fakeTcp(() => undefined);
    const run = (...args: string[]): Promise<unknown> =>
      runCorralV2(['--total-timeout', '300ms', ...args], { endpoints: frozen.url });

    const text = 'Error:  context deadline exceeded\n';
    expect(await run('get', '/a')).toEqual({ stdout: '', stderr: text, code: 2 });
    expect(await run('--no-sync', 'get', '/a')).toEqual({ stdout: '', stderr: text, code: 4 });
  });

  it('fails over a read after --timeout, but does not retry a write', async () => {
    const frozen = await fakeTcp(() => undefined);
    const member = await startFakeCluster(singleMember);
    const args = ['--no-sync', '--timeout', '200ms', '--total-timeout', '60s'];
    const endpoints = `${frozen.url},${member.url}`;

    const read = await runCorralV2([...args, 'get', '/a'], { endpoints });
    const write = await runCorralV2([...args, 'set', '/a', '1'], { endpoints });
    const timedOut = await runCorralV2([...args, 'get', '/a'], { endpoints: frozen.url });

    expect(read).toEqual({ stdout: '1\n', stderr: '', code: 0 });
    expect([write.code, write.stderr]).toEqual([4, expect.stringContaining('may or may not')]);
    expect(timedOut.stderr).toContain(
      `error #0: client: endpoint ${frozen.url} exceeded header timeout\n`,
    );
    expect(member.requests.map(({ method }) => method)).toEqual(['GET']);
  });
});

it('prints every request as an equivalent curl command with --debug', async () => {
  const member = await startFakeCluster(singleMember);
  const deadUrl = await connectionRefusedUrl();
  const run = async (...args: string[]): Promise<string[]> => {
    const { stderr } = await runCorralV2(['--debug', ...args], { endpoints: member.url });
    return stderr.replaceAll(member.url, 'URL').replaceAll(deadUrl, 'GONE').trim().split('\n');
  };
  const syncLines = [
    'start to sync cluster using endpoints(URL)',
    'cURL Command: curl -X GET URL/v2/members',
    'got endpoints(URL) after sync',
    'Cluster-Endpoints: URL',
  ];

  expect(await run('mkdir', '/d')).toEqual([
    ...syncLines,
    'cURL Command: curl -X PUT URL/v2/keys/d?dir=true&prevExist=false -d ""',
  ]);
  expect(await run('member', 'add', 'n', 'http://p')).toEqual([
    ...syncLines,
    String.raw`cURL Command: curl -X POST URL/v2/members -d "{\"peerURLs\":[\"http://p\"]}"`,
    'cURL Command: curl -X GET URL/v2/members',
  ]);
  expect(await run('cluster-health')).toEqual(syncLines.slice(1).toSpliced(1, 1).reverse());
  expect(await run('--no-sync', '--endpoints', `${deadUrl},${member.url}`, 'rm', '/a')).toEqual([
    'Cluster-Endpoints: GONE, URL',
    'cURL Command: curl -X DELETE GONE/v2/keys/a',
    'cURL Command: curl -X DELETE URL/v2/keys/a',
  ]);
});

describe('writes', () => {
  it('are not retried after a lost response, and exit with 4', async () => {
    const member = await fakeMember((response, { method }) => {
      if (method === 'GET')
        sendJson(response, 200, { members: singleMember('http://127.0.0.1:1') });
      else response.socket?.destroy();
    });

    const result = await runCorralV2(['set', '/a', '1'], { endpoints: member.url });

    expect([result.code, result.stdout]).toEqual([4, '']);
    expect(result.stderr).toContain('It may or may not have been applied');
    expect(member.requests.filter((request) => request.method === 'PUT')).toHaveLength(1);
  });
});

describe('Raft errors', () => {
  it.each([
    [
      'etcdserver: no leader',
      'get',
      'Error:  300: Raft Internal Error (etcdserver: no leader) [7]\n',
    ],
    [
      'etcdserver: request timed out',
      'get',
      'Error:  300: Raft Internal Error (etcdserver: request timed out) [7]\n',
    ],
    // For a write, "no leader" means that it was not accepted. After a timeout, it may have been
    // applied.
    ['etcdserver: no leader', 'set', 'Error:  client: etcd cluster is unavailable'],
    ['etcdserver: request timed out', 'set', 'The write may still be applied\n'],
  ])('prints a specific message for the error "%s" during %s', async (cause, command, text) => {
    const member = await fakeMember((response, { path }) => {
      if (path === '/v2/members') sendJson(response, 200, { members: [] });
      else
        sendJson(response, 500, {
          errorCode: 300,
          message: 'Raft Internal Error',
          cause,
          index: 7,
        });
    });

    const result = await runCorralV2([command, '/a', '1'], { endpoints: member.url });

    expect([result.code, result.stdout]).toEqual([4, '']);
    expect(result.stderr).toContain(text);
  });
});

describe('cluster-health', () => {
  const threeMembers =
    (secondUrl: string, thirdUrls: readonly string[]) =>
    (selfUrl: string): Member[] => [
      { id: 'a1', name: 'n1', peerURLs: [], clientURLs: [selfUrl] },
      { id: 'b2', name: 'n2', peerURLs: [], clientURLs: [secondUrl] },
      { id: 'c3', peerURLs: [], clientURLs: thirdUrls },
    ];

  it('reports a degraded cluster and exits with 5 if some members are unreachable', async () => {
    const deadUrl = await connectionRefusedUrl();
    const member = await startFakeCluster(threeMembers(deadUrl, []), { health: true });

    const result = await runCorralV2(['cluster-health'], { endpoints: member.url });

    const { host } = new URL(deadUrl);
    expect(result).toEqual({
      code: 5,
      stderr: '',
      stdout:
        `member a1 is healthy: got healthy result from ${member.url}\n` +
        `failed to check the health of member b2 on ${deadUrl}: connect ECONNREFUSED ${host}\n` +
        `member b2 is unreachable: [${deadUrl}] are all unreachable\n` +
        'member c3 is unreachable: no available published client urls\n' +
        'cluster is degraded\n',
    });
  });

  it('reports the cluster as unavailable when no member is healthy', async () => {
    const member = await startFakeCluster(singleMember, { health: 'false' });

    const result = await runCorralV2(['cluster-health'], { endpoints: member.url });

    expect(result).toEqual({
      code: 5,
      stderr: '',
      stdout: `member a1 is unhealthy: got unhealthy result from ${member.url}\ncluster is unavailable\n`,
    });
  });

  it('stops on abort with --forever', async () => {
    const member = await startFakeCluster(singleMember);
    const controller = new AbortController();
    const running = runCorralV2(['cluster-health', '--forever'], {
      endpoints: member.url,
      signal: controller.signal,
    });
    while (member.requests.length < 2) await new Promise((resolve) => setImmediate(resolve));

    controller.abort();

    expect(await running).toMatchObject({ code: 0 });
  });
});

describe('member commands', () => {
  const twoMembers = (selfUrl: string): Member[] => [
    ...singleMember(selfUrl),
    { id: 'b2', name: '', peerURLs: ['http://p2', 'http://p3'] },
  ];

  it('marks the leader and unstarted members in the list', async () => {
    const member = await startFakeCluster(twoMembers);

    const result = await runCorralV2(['member', 'list'], { endpoints: member.url });

    expect(result.stdout).toBe(
      `a1: name=n1 peerURLs=http://p1 clientURLs=${member.url} isLeader=true\n` +
        'b2[unstarted]: peerURLs=http://p2,http://p3\n',
    );
  });

  it('fails to list members while there is no leader', async () => {
    const member = await fakeMember((response, { path }) => {
      if (path.endsWith('leader')) sendJson(response, 503, { message: 'During election' });
      else sendJson(response, 200, { members: [] });
    });

    const result = await runCorralV2(['member', 'list'], { endpoints: member.url });

    expect(result).toEqual({
      stdout: '',
      stderr: 'Failed to get leader:  During election\n',
      code: 1,
    });
  });

  it('prints the environment variables for starting an added member', async () => {
    const member = await startFakeCluster(twoMembers);

    const result = await runCorralV2(['member', 'add', 'n2', 'http://p2'], {
      endpoints: member.url,
    });

    expect(result.stdout).toBe(
      'Added member named n2 with ID b2 to cluster\n\nETCD_NAME="n2"\n' +
        'ETCD_INITIAL_CLUSTER="n1=http://p1,n2=http://p2,n2=http://p3"\n' +
        'ETCD_INITIAL_CLUSTER_STATE="existing"\n',
    );
  });

  it('removes and updates a member by ID, and suggests the ID when given a name', async () => {
    const member = await startFakeCluster(singleMember);
    const run = (...args: string[]): Promise<unknown> =>
      runCorralV2(['member', ...args], { endpoints: member.url });

    expect(await run('remove', 'a1')).toMatchObject({ stdout: 'Removed member a1 from cluster\n' });
    expect(await run('update', 'a1', 'http://x,http://y')).toMatchObject({
      stdout: 'Updated member with ID a1 in cluster\n',
    });
    expect(await run('remove', 'n1')).toMatchObject({
      stderr:
        'Found a member named n1; if this is correct, please use its ID, eg:\n' +
        '\tetcdctl member remove a1\nFor more details, read the documentation at ' +
        'https://github.com/etcd-io/etcd/blob/master/Documentation/runtime-configuration.md' +
        "#remove-a-member\n\nCouldn't find a member in the cluster with an ID of n1.\n",
      code: 1,
    });
    expect(member.requests.filter((request) => request.method !== 'GET')).toEqual([
      { method: 'DELETE', path: '/v2/members/a1', body: '' },
      { method: 'PUT', path: '/v2/members/a1', body: '{"peerURLs":["http://x","http://y"]}' },
    ]);
  });

  it("prints the server's reason for a rejected change", async () => {
    const member = await fakeMember((response, { method }) => {
      if (method === 'GET') sendJson(response, 200, { members: [] });
      else sendJson(response, 409, { message: 'peerURL exists' });
    });

    const result = await runCorralV2(['member', 'add', 'n', 'http://p'], { endpoints: member.url });

    expect(result).toEqual({ stdout: '', stderr: 'peerURL exists\n', code: 1 });
  });
});

describe('the etcdctl process', () => {
  it('reads a value from standard input unchanged', async () => {
    const member = await startFakeCluster(singleMember);
    const child = startEtcdctl(['set', '/a'], { ETCDCTL_ENDPOINTS: member.url });

    child.stdin.end('two\nlines\n');
    const [code] = (await once(child, 'exit')) as [number];

    expect(code).toBe(0);
    expect(member.requests.at(-1)?.body).toBe('value=two%0Alines%0A');
  });

  it('closes the long poll of a watch and exits with 0 on SIGINT', async () => {
    let onPollClosed = (): void => undefined;
    const pollEnded = new Promise<void>((resolve) => (onPollClosed = resolve));
    const member = await fakeMember((response, { path }) => {
      if (path.startsWith('/v2/members')) sendJson(response, 200, { members: [] });
      else if (path.includes('waitIndex=9')) sendJson(response, 200, setResponse, 8);
      else if (path.includes('wait=true')) {
        response.flushHeaders();
        response.on('close', () => onPollClosed());
      } else sendJson(response, 200, setResponse, 8);
    });
    const child = startEtcdctl(['watch', '--forever', '/a'], { ETCDCTL_ENDPOINTS: member.url });
    const [firstOutput] = (await once(child.stdout, 'data')) as [Buffer];

    child.kill('SIGINT');
    const [code, signal] = (await once(child, 'exit')) as [number, string | null];
    await pollEnded;

    expect([firstOutput.toString('utf8'), code, signal]).toEqual(['1\n', 0, null]);
  });
});

it('prints version 2.3.8, and prints help when no command is given', async () => {
  expect((await runCorralV2(['--version'])).stdout).toBe('etcdctl version 2.3.8\n');
  expect((await runCorralV2([])).stdout).toContain('cluster-health');
  expect(await runCorralV2(['help'])).toEqual(await runCorralV2(['-h']));
});

it('exits with 3 on an unknown command, without printing the code E_ETCDCTL_EXIT', async () => {
  const result = await runCorralV2(['exec'], { endpoints: 'http://127.0.0.1:1' });

  expect(result).toEqual({ stdout: '', stderr: "No help topic for 'exec'\n", code: 3 });
});
