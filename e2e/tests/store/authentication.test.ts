// Tests authentication on a cluster of `corral up`, through `corral etcdctl` and through the addresses
// that `corral up` prints. The tests share one cluster and depend on running in order.
import { selectApi } from '@corral/etcd-client/select-api';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { DefaultCluster } from '../../support/default-cluster.js';
import type { RunResult, RunOptions } from '../../support/default-cluster.js';

let cluster: DefaultCluster;
/** The client URLs of the members and of the worker's proxy. */
let urls: readonly string[];
beforeAll(async () => {
  cluster = await DefaultCluster.up('process', '--workers=1', '--set=bcrypt-cost=4');
  const workers = (await cluster.status()).nodes.filter(({ role }) => role === 'worker');
  urls = [...cluster.urls, ...workers.flatMap(({ clientUrls }) => clientUrls)];
});
afterAll(() => cluster[Symbol.asyncDispose]());

/** Uses long timeouts, because hashing a password on a busy host can exceed etcdctl's default. */
function etcdctl(commandLine: string, options?: RunOptions): Promise<RunResult> {
  const args = commandLine.split(' ');
  const isV2 = selectApi(args, options?.env?.['ETCDCTL_API']) === '2';
  const timeoutFlags = isV2 ? ['--timeout=60s', '--total-timeout=60s'] : ['--command-timeout=60s'];
  return cluster.run(['corral', 'etcdctl', ...timeoutFlags, ...args], options);
}

const v2Options = { env: { ETCDCTL_API: '2' } };
const v3Options = { env: { ETCDCTL_API: '3' } };
const successWith = (stdout: string): RunResult => ({ code: 0, stdout, stderr: '' });

async function expectRejected(commandLine: string, expectedError: string | RegExp): Promise<void> {
  const { code, stdout, stderr } = await etcdctl(commandLine);
  expect(stderr, commandLine).toMatch(expectedError);
  expect([code === 0, stdout], commandLine).toEqual([false, '']);
}

/** Sends the request to every member and worker proxy, and returns the distinct status codes. */
async function fetchAnonymousStatuses(
  path: string,
  request: RequestInit = {},
): Promise<readonly number[]> {
  const responses = await Promise.all(urls.map((url) => fetch(url + path, request)));
  return [...new Set(responses.map(({ status }) => status))];
}
const readV3Anonymously = (): Promise<readonly number[]> =>
  fetchAnonymousStatuses('/v3/kv/range', {
    method: 'POST',
    body: JSON.stringify({ key: btoa('foo') }),
  });

/** The added member is never started. Also checks that removing it requires credentials. */
async function addAndRemoveMember(credentials: string, peerUrls: string): Promise<void> {
  let addOutput = '';
  // The cluster rejects a new member until all existing members have been connected for a few seconds.
  await expect
    .poll(async () => {
      const { stdout, stderr } = await etcdctl(`${credentials} member add n4 ${peerUrls}`);
      addOutput = stdout;
      return stderr;
    })
    .toBe('');
  const id = /\b[0-9a-f]{12,16}\b/.exec(addOutput)?.[0] ?? '';
  await expectRejected(`member remove ${id}`, /Insufficient credentials|user name is empty/);
  expect(await fetchAnonymousStatuses(`/v2/members/${id}`, { method: 'DELETE' })).toEqual([401]);
  expect(await etcdctl(`${credentials} member remove ${id}`)).toMatchObject({
    code: 0,
    stderr: '',
  });
}

describe("the steps of etcd's authentication guide", () => {
  it('enables authentication and warns that guests can still access v2 keys', async () => {
    const steps = [
      ['role add root', 'Role root created\n'],
      ['role get root', 'Role: root\nKV Read:\n\t/*\nKV Write:\n\t/*\n'],
      ['user add root', 'New password: \nUser root created\n', 'pw\n'],
      ['user grant-role root root', 'Role root is granted to user root\n'],
      ['user get root', 'User: root\nRoles:  root\n'],
      ['role add role0', 'Role role0 created\n'],
      ['role grant-permission role0 readwrite foo', 'Role role0 updated\n'],
      ['user add user0', 'New password: \nUser user0 created\n', '123\n'],
      ['user grant-role user0 role0', 'Role role0 is granted to user user0\n'],
    ];
    for (const [commandLine = '', stdout = '', input = ''] of steps) {
      expect(await etcdctl(commandLine, { input }), commandLine).toEqual(successWith(stdout));
    }

    expect(await etcdctl('auth enable')).toEqual({
      code: 0,
      stdout: 'Authentication Enabled\n',
      stderr:
        'Warning: these v2 keys remain accessible through the guest role: /* (read, write). To protect them:\n' +
        "  ETCDCTL_API=2 corral etcdctl -u root role revoke guest --path '/*' --readwrite\n",
    });
    expect(await etcdctl('--user=user0:123 put foo bar')).toEqual(successWith('OK\n'));
    expect(await etcdctl('--user=user0:123 get foo')).toEqual(successWith('foo\nbar\n'));
  });

  it('protects v3 keys on every endpoint', async () => {
    await expectRejected(
      'get foo',
      /^Error: {2}v3 API: etcdserver: user name is empty\nIn the v2 API: 100: Key not found .*\n$/,
    );
    await expectRejected('put foo other', 'user name is empty');
    await expectRejected('--user=user0:123 get foo1', 'permission denied');
    await expectRejected('--user=user0:wrong get foo', 'authentication failed');
    expect(await readV3Anonymously()).toEqual([400]);
  });

  it("protects v2 keys after the guest role's access is revoked", async () => {
    expect(await etcdctl('set foo v2-value')).toEqual(successWith('v2-value\n'));

    const result = await etcdctl('-u root role revoke guest --path /* --readwrite', {
      input: 'pw\n',
    });

    expect(result).toEqual(successWith('Password: \nRole guest updated\n'));
    await expectRejected('get foo', 'Insufficient credentials');
    expect(await etcdctl('-u user0:123 get foo')).toEqual(successWith('v2-value\n'));
    await expect.poll(() => fetchAnonymousStatuses('/v2/keys/foo')).toEqual([401]);
  });

  it('lets only root manage users', async () => {
    await expectRejected('user add eve:pw', 'Insufficient credentials');
    await expectRejected('--user user0:123 user add eve:pw', 'permission denied');
    await expectRejected('auth disable', 'Insufficient credentials');
    expect(await etcdctl('--user root:pw user list')).toEqual(successWith('root\nuser0\n'));
  });

  it('lets only root add and remove members', async () => {
    await expectRejected('member add n4 http://127.0.0.1:1', 'Insufficient credentials');
    await addAndRemoveMember('-u root:pw', 'http://127.0.0.1:1');
  });

  it('lets root save a snapshot', async () => {
    await expectRejected('snapshot save s.db', 'user name is empty');
    expect(await etcdctl('--user root:pw snapshot save s.db')).toMatchObject({ code: 0 });
  });

  it('allows anonymous requests to both APIs again after `auth disable`', async () => {
    expect(await etcdctl('--user root:pw auth disable')).toEqual(
      successWith('Authentication Disabled\n'),
    );

    await expect.poll(readV3Anonymously).toEqual([200]);
    await expect.poll(() => fetchAnonymousStatuses('/v2/keys/foo')).toEqual([200]);
  });
});

describe('authentication enabled for v3 only', () => {
  it('warns on `auth enable` that v2 keys remain unprotected', async () => {
    const { code, stdout, stderr } = await etcdctl('auth enable', v3Options);

    expect([code, stdout]).toEqual([0, 'Authentication Enabled\n']);
    expect(stderr).toMatch(/^corral: all v2 keys remain unprotected/);
    expect(await fetchAnonymousStatuses('/v2/keys/foo')).toEqual([200]);
  });

  it('rejects adding a user without credentials and changes nothing', async () => {
    await expectRejected('user add eve:pw', /user name is empty\nNothing was changed/);
    expect(await etcdctl('--user root:pw user list')).toEqual(successWith('root\nuser0\n'));
  });

  it.each(['--peer-urls=http://127.0.0.1:1', 'http://127.0.0.1:1'])(
    'lets only root add and remove a member whose peer URL is given as `%s`',
    async (peerUrls) => {
      await expectRejected(
        `member add n4 ${peerUrls}`,
        /Insufficient credentials|user name is empty/,
      );
      await addAndRemoveMember('--user root:pw', peerUrls);
    },
  );
});

describe('authentication enabled for v2 and then for v3', () => {
  it('warns about unprotected v3 keys, and lists the v2 keys that guests can access', async () => {
    await etcdctl('--user root:pw auth disable', v3Options);
    await etcdctl('role grant guest --path /pub/* --read', v2Options);

    const { code, stderr } = await etcdctl('auth enable', v2Options);

    expect(code).toBe(0);
    expect(stderr).toMatch(/all v3 keys remain unprotected.* Members can be changed through v3/);
    expect(stderr).toContain('remain accessible through the guest role: /pub/* (read).');
  });

  it('warns about the guest role even if reading the role requires a password', async () => {
    const { code, stderr } = await etcdctl('auth enable', v3Options);

    expect(code).toBe(0);
    expect(stderr).toMatch(
      /^corral: the v2 keys that the guest role can access remain unprotected/,
    );
    expect(stderr).toMatch(/ETCDCTL_API=2 corral etcdctl.* -u root role get guest\n/);
  });
});
