// Tests the safety checks of the cluster that `corral up` boots by default. It reports itself as
// etcd 3.6, so it must be as safe as that version. The tests share one cluster, and each leaves it
// healthy.
import { Cluster } from '@corral/cluster';
import type { ClusterStatus } from '@corral/cluster';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { runInProcess, createTempHome } from '../run-cli.js';
import type { RunResult } from '../run-cli.js';

const home = createTempHome(afterAll);
const name = `safe-${process.pid}`;
const unreachableUrl = 'http://127.0.0.1:9';
let urls: readonly string[] = [];
let workerUrl = '';

function corral(line: string, environment: Record<string, string> = {}): Promise<RunResult> {
  return runInProcess(line.split(' '), {
    home,
    environment: { CORRAL_NAME: name, ...environment },
  });
}

async function corralOk(line: string, environment?: Record<string, string>): Promise<string> {
  const { code, stdout, stderr } = await corral(line, environment);
  expect(code, `corral ${line}: ${stderr}`).toBe(0);
  return stdout;
}

const v2 = { ETCDCTL_API: '2' };
const v3 = { ETCDCTL_API: '3' };

async function status(): Promise<ClusterStatus> {
  return JSON.parse(await corralOk('status -o json')) as ClusterStatus;
}

async function findFollowersAndLeaderUrl() {
  const { leader, followers } = await Cluster.attach(home, name).waitFor.roles();
  const { nodes } = await status();
  const findNode = (nodeName: string) => nodes.find((node) => node.name === nodeName)!;
  return {
    first: findNode(followers[0]),
    second: findNode(followers[1]),
    url: findNode(leader).doorUrls![0]!,
  };
}

async function send(url: string, method: string, body?: object, user?: string): Promise<string> {
  const response = await fetch(url, {
    method,
    headers: {
      'Content-Type': 'application/json',
      ...(user === undefined ? {} : { Authorization: `Basic ${btoa(user)}` }),
    },
    ...(body === undefined ? {} : { body: JSON.stringify(body) }),
  });
  return `${response.status} ${await response.text()}`;
}

beforeAll(async () => {
  // On a busy machine, a password hash of the default cost can take longer than etcdctl's timeout.
  await corralOk(`up ${name} --set bcrypt-cost=4`);
  urls = /ETCD_ENDPOINTS=(\S+)/.exec(await corralOk('env'))![1]!.split(',');
  workerUrl = (await status()).nodes.at(-1)!.doorUrls![0]!;
});

afterAll(() => corral(`down ${name}`));

describe('the default cluster', () => {
  it('adds and removes a central node right after booting', async () => {
    await corralOk('node add --role central');
    await corralOk('node rm n4');

    expect(await status()).toMatchObject({ state: 'healthy', tolerates: 1 });
    expect(await corralOk(`up ${name}`)).toContain('Healthy');
  });

  it('reports version 3.6, serves v2 and sends no CORS headers', async () => {
    for (const url of [...urls, workerUrl]) {
      const headers = { Origin: 'http://page.example' };
      const version = await fetch(`${url}/version`, { headers });
      const responses = [
        version,
        await fetch(`${url}/v2/keys/`, { headers }),
        await fetch(`${url}/v3/kv/range`, { method: 'POST', headers, body: '{"key":"YQ=="}' }),
        await fetch(`${url}/v3/kv/put`, { method: 'OPTIONS', headers }),
      ];

      expect(await version.text()).toContain('"etcdserver":"3.6.');
      expect(responses.map((response) => response.status)).toEqual([200, 200, 200, 200]);
      const names = responses.flatMap((response) => [...response.headers.keys()]);
      expect(names.filter((header) => header.startsWith('access-control-'))).toEqual([]);
    }
  });

  it.each([v2, v3])(
    'accepts two unstarted members but rejects a third, with ETCDCTL_API=$ETCDCTL_API',
    async (api) => {
      const add = (n: number) =>
        corral(
          `etcdctl member add m${n} ${api === v2 ? '' : '--peer-urls='}${unreachableUrl}${api.ETCDCTL_API}${n}`,
          api,
        );
      // Retry, because etcd rejects the change if a member connected within the last five seconds.
      await expect.poll(async () => (await add(1)).stderr).toBe('');

      // The three started members are a quorum in a cluster of five, but not in a cluster of six.
      const [second, third] = [await add(2), await add(3)];
      const lines = (await corralOk('etcdctl member list', api)).trim().split('\n');

      expect(second.stderr).toBe('');
      expect(third.stderr).toMatch(/not enough started members|unhealthy cluster/);
      const unstarted = lines.filter((line) => line.includes('unstarted'));
      expect([lines.length, unstarted.length]).toEqual([5, 2]);
      for (const line of unstarted) {
        await corralOk(`etcdctl member remove ${/^[0-9a-f]+/.exec(line)![0]}`, api);
      }
      await expect.poll(status).not.toHaveProperty('otherMembers');
    },
  );

  it('rejects a membership change that would lose the quorum', async () => {
    const { first, second, url } = await findFollowersAndLeaderUrl();
    const id = second.memberId!;
    await corralOk(`node kill ${first.name}`);
    await corralOk('wait leader');

    const rejections = [
      await send(`${url}/v2/members/${id}`, 'DELETE'),
      await send(`${url}/v2/members`, 'POST', { peerURLs: [unreachableUrl] }),
      await send(`${workerUrl}/v2/members/${id}`, 'DELETE'),
      await send(`${url}/v3/cluster/member/remove`, 'POST', { ID: String(BigInt(`0x${id}`)) }),
      await send(`${url}/v3/cluster/member/add`, 'POST', { peerURLs: [unreachableUrl] }),
      (await corral(`etcdctl member remove ${id}`)).stderr,
      (await corral(`etcdctl member remove ${id}`, v3)).stderr,
      (await corral(`etcdctl member add more ${unreachableUrl}`, v2)).stderr,
      (await corral(`etcdctl member add more --peer-urls=${unreachableUrl}`, v3)).stderr,
    ];
    const removal = await corral(`node rm ${second.name}`);
    const addition = await corral('node add --role central');

    for (const rejection of rejections) expect(rejection).toContain('unhealthy cluster');
    expect(removal.stderr).toContain(`refused to remove ${second.name}: unhealthy cluster`);
    expect(addition.stderr).toContain('refused a new member: unhealthy cluster');
    for (const { stderr } of [removal, addition]) expect(stderr).toContain('corral fault heal');
    await corralOk('etcdctl put still writable');
    await corralOk('fault heal --all');
    await corralOk('wait ready');
  });

  it('holds client requests after a restart until the member has a quorum', async () => {
    await corralOk('etcdctl put kept yes');
    const [url = ''] = (await status()).nodes[0]!.doorUrls!;
    for (const node of ['n1', 'n2', 'n3']) await corralOk(`node kill ${node}`);
    await corralOk('node start n1');
    let responseCount = 0;
    const read = { key: btoa('kept'), serializable: true };
    const pendingResponses = [
      send(`${url}/version`, 'GET'),
      send(`${url}/livez`, 'GET'),
      send(`${url}/v2/keys/`, 'GET'),
      send(`${url}/v3/kv/range`, 'POST', read),
    ].map((response) => response.finally(() => (responseCount += 1)));

    const statusWithoutQuorum = await status();
    const text = await corralOk('status');
    const waited = await corral('wait ready --timeout 1s');

    expect(responseCount).toBe(0);
    expect(statusWithoutQuorum.state).toBe('no-quorum');
    expect(statusWithoutQuorum.nodes[0]).toMatchObject({ state: 'running', waitsForQuorum: true });
    expect(statusWithoutQuorum.nodes[0]).not.toHaveProperty('slowToAnswer');
    expect(text).toMatch(/^NO QUORUM {2}1 of 3 central nodes reachable \(n1\) · writes are imposs/);
    expect(text).toMatch(/^n1 +candidate +waiting /m);
    expect(waited.stderr).toContain('no-quorum');
    await corralOk('fault heal --all');
    for (const response of await Promise.all(pendingResponses)) expect(response).toMatch(/^200 /);
    expect(await pendingResponses[3]).toContain(btoa('yes'));
    await corralOk('wait ready');
  });

  it("does not route a worker's requests to a restarted, partitioned member", async () => {
    const write = async (): Promise<readonly string[]> => [
      await send(`${workerUrl}/v2/keys/cut?value=off`, 'PUT'),
      await send(`${workerUrl}/v3/kv/put`, 'POST', { key: btoa('cut') }),
    ];
    const { first } = await findFollowersAndLeaderUrl();
    await write();
    const otherNodes = ['n1', 'n2', 'n3'].filter((node) => node !== first.name);
    await corralOk(`fault partition ${first.name} / ${otherNodes.join()}`);
    await corralOk(`node restart ${first.name}`);
    await corralOk('wait leader');

    for (let i = 0; i < 3; i += 1) {
      for (const response of await write()) expect(response).toMatch(/^20[01] /);
    }
    await corralOk('fault heal --all');
    await corralOk('wait ready');
  });

  it('requires root for v2 membership changes while v3 authentication is enabled', async () => {
    const { first, url } = await findFollowersAndLeaderUrl();
    for (const line of [
      'user add root:pw',
      'user add ann:pw',
      'user grant-role root root',
      'auth enable',
    ]) {
      await corralOk(`etcdctl ${line}`, v3);
    }
    const member = `/v2/members/${first.memberId!}`;

    for (const user of [undefined, 'root:wrong', 'ann:pw']) {
      const rejections = [
        await send(`${url}/v2/members`, 'POST', { peerURLs: [unreachableUrl] }, user),
        await send(`${first.doorUrls![0]!}${member}`, 'PUT', { peerURLs: [unreachableUrl] }, user),
        await send(`${workerUrl}${member}`, 'DELETE', undefined, user),
        await send(`${url}/config/local/log`, 'PUT', { Level: 'DEBUG' }, user),
      ];
      for (const rejection of rejections)
        expect(rejection).toMatch(/^401 .*Insufficient credentials/);
    }
    const etcdctlResult = await corral(`etcdctl member remove ${first.memberId!}`, v2);
    const nodeAddResult = await corral('node add --role central');

    expect(etcdctlResult.stderr).toContain('Insufficient credentials');
    expect(nodeAddResult.stderr).toMatch(/Insufficient credentials[^]*--user root:PASSWORD/);
    await corralOk('node add --role central --user root:pw');
    await corralOk('node rm n4', { ETCDCTL_USER: 'root:pw' });
    const added = await corralOk(`etcdctl -u root:pw member add ghost ${unreachableUrl}6`, v2);
    await corralOk(`etcdctl -u root:pw member remove ${/ID ([0-9a-f]+)/.exec(added)![1]!}`, v2);

    // `corral status` has no credentials, but must still recognize the learner as a non-voting member.
    const addLearner = `member add learner1 --learner --peer-urls=${unreachableUrl}7`;
    await corralOk(`etcdctl --user root:pw ${addLearner}`, v3);
    await expect
      .poll(status)
      .toMatchObject({ state: 'healthy', otherMembers: [{ learner: true }] });
    const [learnerMember] = (await status()).otherMembers!;
    await corralOk(`etcdctl --user root:pw member remove ${learnerMember!.id}`, v3);

    // With both v2 and v3 authentication enabled, a request must pass both checks. The two root
    // passwords differ, so each fails one check.
    await send(`${url}/v2/auth/users/root`, 'PUT', { user: 'root', password: 'other' });
    expect(await send(`${url}/v2/auth/enable`, 'PUT')).toMatch(/^200/);
    for (const user of ['root:pw', 'root:other']) {
      expect(await send(`${url}${member}`, 'DELETE', undefined, user)).toMatch(/^401/);
    }
    await send(`${url}/v2/auth/enable`, 'DELETE', undefined, 'root:other');
    await corralOk('etcdctl --user root:pw auth disable', v3);
  });

  it('requires root credentials for `corral reset`, which then disables authentication', async () => {
    await send(`${workerUrl}/v2/auth/users/root`, 'DELETE');
    await corralOk('reset');
    for (const line of ['put left over', 'user add root:pw', 'auth enable']) {
      await corralOk(`etcdctl ${line}`);
    }

    const [noCredentials, wrongPassword] = [
      await corral('reset'),
      await corral('reset --user root:wrong'),
    ];

    expect(noCredentials.stderr).toMatch(
      /user name is empty[^]*--user root:PASSWORD[^]*ETCDCTL_USER/,
    );
    expect(wrongPassword.stderr).toMatch(/authentication failed[^]*--user root:PASSWORD/);
    await corralOk('reset', { ETCDCTL_USER: 'root:pw' });
    expect(await corralOk('etcdctl get left', v3)).toBe('');
    expect(await corralOk('etcdctl user list', v3)).toBe('');
    expect(await send(`${urls[0]!}/v2/auth/enable`, 'GET')).toContain('"enabled":false');
  });
});
