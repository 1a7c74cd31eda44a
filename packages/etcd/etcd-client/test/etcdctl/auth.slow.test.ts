// Tests password prompts, and the places where Corral's auth, user and role commands deliberately
// improve on the original etcdctl. The behavior that both share is recorded in golden/auth.txt.
import { once } from 'node:events';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { runCorralV2, startEtcdctl } from '../support/etcdctl.js';
import type { RunResult } from '../support/etcdctl.js';
import { fakeMember, sendJson } from '../support/fakes.js';
import { corralEtcd2, startServer } from '../support/servers.js';
import type { RunningServer } from '../support/servers.js';

describe('the password prompt', () => {
  it.each([
    ['the first of two lines', 'pw\nmore\n', 'pw'],
    ['a line without a newline', 'p w', 'p w'],
    ['empty input', '', ''],
  ])('reads the password from %s', async (_label, input, password) => {
    const member = await fakeMember((response) => sendJson(response, 200, { members: [] }));
    const args = ['--no-sync', 'user', 'add', 'bob'];
    const child = startEtcdctl(args, { ETCDCTL_ENDPOINTS: member.url, ETCDCTL_API: '2' });
    let stdout = '';
    child.stdout.on('data', (chunk: Buffer) => (stdout += chunk.toString('utf8')));

    child.stdin.end(input);
    const [code] = (await once(child, 'close')) as [number];

    expect([stdout, code]).toEqual(['New password: \nUser bob created\n', 0]);
    expect(JSON.parse(member.requests[0]?.body ?? '')).toMatchObject({ user: 'bob', password });
  });
});

describe('improvements over the original etcdctl', () => {
  let server: RunningServer;
  // On a busy machine, hashing a password exceeds etcdctl's default timeout of two seconds.
  const timeoutFlags = ['--timeout', '60s', '--total-timeout', '60s'];
  const run = (line: string, environment = {}): Promise<RunResult> =>
    runCorralV2([...timeoutFlags, ...line.split(' ')], {
      endpoints: server.clientUrl,
      input: '',
      environment,
    });

  beforeAll(async () => {
    server = await startServer(corralEtcd2);
    for (const line of ['user add root:r', 'user add bob:pw', 'auth enable']) {
      const { code } = await run(line);
      if (code !== 0) throw new Error(`${line} failed`);
    }
  });
  afterAll(() => server.stop());

  it('accepts a comma-separated list of roles, as the etcd 2.3 guide shows', async () => {
    const granted = await run('-u root:r user grant bob --roles a,b,');
    const revoked = await run('-u root:r user revoke bob --roles a,b');
    const withoutRoles = await run('-u root:r user grant bob --roles ,');

    expect([granted.stdout, revoked.stdout]).toEqual(['User bob updated\n', 'User bob updated\n']);
    expect(withoutRoles).toEqual({
      stdout: '',
      stderr: 'No roles specified; please use `--roles`\n',
      code: 1,
    });
  });

  it.each([
    '-u root:no role list',
    'member add x http://127.0.0.1:1',
    '-u bob:pw member update 1 http://127.0.0.1:1',
  ])('prints the server\'s reason instead of "unexpected status code 401": %s', async (line) => {
    const result = await run(line);

    expect(result).toEqual({ stdout: '', stderr: 'Insufficient credentials\n', code: 1 });
  });

  it('redacts passwords in --debug output', async () => {
    const line = '--debug -u root:secret1 user add x:secret2';

    const result = await run(line);

    expect(result.stderr).toContain('-d "{\\"user\\":\\"x\\",\\"password\\":\\"...\\",');
    expect(result.stderr).not.toContain('secret');
  });

  it('reads the user and password from ETCDCTL_USERNAME, as etcdctl 3.4 does', async () => {
    const environment = { ETCDCTL_USERNAME: 'root:r' };

    const result = await run('user list', environment);
    const withFlag = await run('-u bob:pw user list', environment);

    expect(result).toEqual({ stdout: 'bob\nroot\n', stderr: '', code: 0 });
    expect(withFlag.code).toBe(1);
  });
});
