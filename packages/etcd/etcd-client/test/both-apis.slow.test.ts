// Tests etcdctl with ETCDCTL_API unset: users, roles, `auth`, `get` and `watch`,
// against servers with both APIs and servers with only one.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer, request as forward } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import type { TestContext } from 'vitest';
import { selectApi } from '../src/etcdctl/select-api.js';
import { longTimeouts, runCorral } from './support/etcdctl.js';
import {
  areInstalled,
  corralEtcd2,
  corralEtcd3,
  realEtcd,
  startServer,
} from './support/servers.js';

type RunResult = { code: number | null; stdout: string; stderr: string };
type Variables = Readonly<Record<string, string>>;

/**
 * Runs etcdctl command lines written in shell-like syntax. A line may start with NAME=value
 * assignments, and the text after `<` becomes its standard input.
 */
class Shell {
  readonly url: string;
  /**
   * Whether to add the v2 timeout flags to v2 commands. Set it to false for a server without v2,
   * because those flags would prevent the fallback to v3.
   */
  hasV2 = true;
  /** Whether `run` calls etcdctl in this process, which is much faster than starting the executable. */
  isInProcess = false;
  readonly #context: TestContext;

  constructor(url: string, context: TestContext) {
    this.url = url;
    this.#context = context;
  }

  start(line: string): { readonly result: RunResult; readonly exited: Promise<RunResult> } {
    const { args, env, input } = this.#parse(line);
    const program = join(import.meta.dirname, '../bin/etcdctl.js');
    const child = spawn(process.execPath, [program, ...args], { env });
    this.#context.onTestFinished(() => void child.kill('SIGKILL'));
    const result: RunResult = { code: null, stdout: '', stderr: '' };
    child.stdout.on('data', (chunk) => (result.stdout += String(chunk)));
    child.stderr.on('data', (chunk) => (result.stderr += String(chunk)));
    child.stdin.on('error', () => undefined).end(input);
    const exited = once(child, 'close').then(() => Object.assign(result, { code: child.exitCode }));
    return { result, exited };
  }

  run(line: string): Promise<RunResult> {
    if (!this.isInProcess) return this.start(line).exited;
    const { args, env, input } = this.#parse(line);
    return runCorral(args, { environment: env, input });
  }

  /** Runs the lines and expects each to succeed without a warning. Resolves to the output of the last one. */
  async runOk(...lines: readonly string[]): Promise<string> {
    let output = '';
    for (const line of lines) {
      const { code, stdout, stderr } = await this.run(line);
      expect([code, stderr], line).toEqual([0, '']);
      output = stdout;
    }
    return output;
  }

  #parse(line: string): { args: readonly string[]; env: Variables; input: string } {
    const [command = '', input = ''] = line.split(' <');
    const args = command.split(' ');
    const commandIndex = args.findIndex((arg) => !/^[A-Z_]+=/.test(arg));
    const variables = args.slice(0, commandIndex).map((arg) => arg.split('='));
    const env = {
      ETCDCTL_ENDPOINTS: this.url,
      ...longTimeouts,
      ...(Object.fromEntries(variables) as Variables),
    };
    const commandArgs = args.slice(commandIndex);
    const isV2 = this.hasV2 && selectApi(commandArgs, (env as Variables)['ETCDCTL_API']) === '2';
    // On a busy machine, hashing a password can exceed the v2 default timeout of 2 s.
    const timeoutFlags = isV2 ? ['--timeout=60s', '--total-timeout=60s'] : [];
    return { args: [...timeoutFlags, ...commandArgs], env, input };
  }
}

async function startShell(
  program: string,
  context: TestContext,
  ...flags: string[]
): Promise<Shell> {
  const cheapHashFlags = program === corralEtcd2 ? [] : ['--bcrypt-cost=4'];
  const server = await startServer(program, undefined, [...cheapHashFlags, ...flags]);
  context.onTestFinished(() => server.stop());
  return new Shell(server.clientUrl, context);
}

const [v2, v3] = ['ETCDCTL_API=2', 'ETCDCTL_API=3'];
const stringMatching = (pattern: RegExp): string => expect.stringMatching(pattern) as string;
const dualApiServers = [corralEtcd2, ...(areInstalled(realEtcd) ? [realEtcd] : [])];

describe.concurrent.for(dualApiServers)('etcdctl against %s with both APIs', (program) => {
  it('enables authentication in both APIs when a script uses only v2 commands', async (context) => {
    const shell = await startShell(program, context);
    await shell.runOk('user add root:pw', 'user add bob <secret\n', 'role add app');
    await shell.runOk(
      'role grant app --path /app/* --read',
      'role grant app --path /app/* --write',
    );
    await shell.runOk('user grant bob --roles app');

    expect(await shell.run('auth enable')).toEqual({
      code: 0,
      stdout: 'Authentication Enabled\n',
      stderr: stringMatching(
        /^Warning: these v2 keys remain accessible through the guest role: \/\* \(read, write\)/,
      ),
    });
    await shell.runOk('-u bob:secret put /app/a 1', '--user bob:secret set /app/b 2');
    expect(await shell.runOk('ETCDCTL_USER=bob:secret get /app/a')).toBe('/app/a\n1\n');
    expect(await shell.run('get /app/a')).toMatchObject({
      code: 4,
      stderr: stringMatching(
        /^Error: {2}v3 API: .*user name is empty\nIn the v2 API: 100: Key not found \(\/app\/a\) \[\d+\]\n$/,
      ),
    });

    await shell.runOk('--user root:pw role revoke app --path /app/* --write');
    expect((await shell.run('-u bob:secret put /app/a 2')).stderr).toContain('permission denied');
    await shell.runOk('-u root:pw user passwd bob <other\n', `${v3} --user bob:other get /app/a`);
    await shell.runOk('ETCDCTL_USERNAME=root:pw user delete bob', '-u root:pw auth disable');
    expect(await shell.runOk(`${v2} user list`)).toBe('root\n');
    expect(await shell.runOk('get /app/a')).toBe('/app/a\n1\n');
    expect(await shell.run('auth disable')).toEqual({
      code: 1,
      stdout: '',
      stderr: 'auth: already disabled\n',
    });
  });

  it('warns on auth enable if one API has no root user yet', async (context) => {
    const shell = await startShell(program, context);
    expect(await shell.run('auth enable')).toMatchObject({
      code: 1,
      stderr: stringMatching(/^auth: No root user/),
    });
    await shell.runOk(`${v3} user add root:pw`);

    expect(await shell.run('auth enable')).toEqual({
      code: 0,
      stdout: 'Authentication Enabled\n',
      stderr: stringMatching(/^Warning: all v2 keys remain unprotected: it has no user root/),
    });
    await shell.runOk(`${v2} user add root:pw`);
    expect((await shell.run('--user root:pw auth enable')).stderr).toContain('the guest role');
    expect((await shell.run(`${v2} user list`)).stderr).toBe('Insufficient credentials\n');
  });
});

describe.concurrent('etcdctl against a server with both APIs', () => {
  async function startInProcessShell(context: TestContext): Promise<Shell> {
    const shell = await startShell(corralEtcd2, context, '--bcrypt-cost=4');
    shell.isInProcess = true;
    return shell;
  }

  it('copies v3 permissions to v2, and warns about ranges that v2 cannot express', async (context) => {
    const shell = await startInProcessShell(context);
    await shell.runOk('role add app', 'role grant-permission app readwrite app/ --prefix');
    await shell.runOk('role grant-permission app read app/ --prefix');

    expect(await shell.run('role grant-permission app write a c')).toEqual({
      code: 0,
      stdout: 'Role app updated\n',
      stderr: 'Warning: not applied to the v2 API: its permissions cover one key or one prefix\n',
    });
    expect(await shell.runOk('role get app')).toBe(
      'Role: app\nKV Read:\n\t/app/*\nKV Write:\n\t[a, c) (v3 only)\n',
    );
    await shell.runOk('role revoke app --path /app/* --read', 'role revoke-permission app a c');
    expect(await shell.runOk(`${v3} role get app`)).toBe('Role app\nKV Read:\nKV Write:\n');
    expect((await shell.run('role revoke-permission app a')).stderr).toContain('is not granted');
  });

  it('maps a v2 grant to one v3 range, but a v2 revoke to all matching ranges', async (context) => {
    const shell = await startInProcessShell(context);
    await shell.runOk('role add r', 'role grant-permission r read  --prefix');
    await shell.runOk('role grant-permission r read app/ --prefix');
    await shell.runOk('role grant r --path /* --write', 'role grant r --path /app/* --write');

    const writes = 'KV Write:\n\t[/, 0) (prefix /)\n\t[/app/, /app0) (prefix /app/)\n';
    expect(await shell.runOk(`${v3} role get r`)).toContain(writes);
    await shell.runOk(
      'role revoke r --path /* --readwrite',
      'role revoke r --path /app/* --readwrite',
    );
    expect(await shell.runOk(`${v3} role get r`)).toBe('Role r\nKV Read:\nKV Write:\n');
  });

  it('keeps a v2 permission while any v3 range with the same pattern grants it', async (context) => {
    const shell = await startInProcessShell(context);
    const v2RoleAfter = (line: string): Promise<string> => shell.runOk(line, `${v2} role get r`);
    const readWrite = 'Role: r\nKV Read:\n\t/x/*\nKV Write:\n\t/x/*\n';
    const readOnly = 'Role: r\nKV Read:\n\t/x/*\nKV Write:\n';
    await shell.runOk('role add r', 'role grant-permission r readwrite /x/ --prefix');

    expect(await v2RoleAfter('role grant-permission r read x/ --prefix')).toBe(readWrite);
    expect(await v2RoleAfter('role revoke-permission r /x/ --prefix')).toBe(readOnly);
    expect((await shell.run('role revoke-permission r /x/ --prefix')).code).toBe(1);
    expect(await v2RoleAfter('role revoke-permission r x/ --prefix')).not.toContain('/x/*');
  });

  it('does not let user add overwrite a password in the other API', async (context) => {
    const shell = await startInProcessShell(context);
    await shell.runOk(`${v3} user add carol:orig`, `${v3} user add svc --no-password`);
    await shell.runOk(`${v2} user add root:orig`);

    for (const [user, rest, api] of [
      ['carol', ':other', 'v3'],
      ['svc', ':other', 'v3'],
      ['root', ' --new-user-password other', 'v2'],
    ] as const) {
      expect(await shell.run(`user add ${user}${rest}`)).toEqual({
        code: 0,
        stdout: `User ${user} created\n`,
        stderr: `Warning: not applied to the ${api} API: it already has a user ${user}, whose password was not changed\n`,
      });
    }
    await shell.run('auth enable');
    await shell.runOk(`${v3} --user carol:orig user get carol`, `${v2} -u root:orig user list`);
  });

  it('warns that v3 member changes need no password if only v2 has auth', async (context) => {
    const shell = await startInProcessShell(context);
    await shell.runOk(`${v2} user add root:pw`);

    expect((await shell.run('auth enable')).stderr).toMatch(
      /v3 keys remain unprotected: it has no user root\. Members can be changed through v3 without a password/,
    );
    const [id = '', , , peerUrl = ''] = (await shell.runOk(`${v3} member list`)).split(', ');
    await shell.runOk(`${v3} member update ${id} --peer-urls=${peerUrl}`);
  });

  it('revokes a deleted role from its users, and never extends the v2 guest role', async (context) => {
    const shell = await startInProcessShell(context);
    await shell.runOk('user add bob:pw', 'role add guest', 'user grant-role bob guest');

    expect((await shell.run('role grant-permission guest read a')).stderr).toContain('not applied');
    expect(await shell.runOk(`${v2} role get guest`)).toBe('Role: guest\nKV Read:\nKV Write:\n');
    await shell.runOk('role delete guest', 'role add guest');
    expect(await shell.runOk('user get bob')).toBe('User: bob\nRoles: \n');
    expect(await shell.run('role add guest')).toEqual({
      code: 1,
      stdout: '',
      stderr: 'Role guest already exists\n',
    });
  });

  it('manages accounts that exist in only one of the APIs', async (context) => {
    const shell = await startInProcessShell(context);
    await shell.runOk(`${v2} user add old:pw`, `${v3} user add new:pw`, 'role add app');

    expect(await shell.runOk('user list')).toBe('new\nold\n');
    expect(await shell.run('user grant-role old app')).toEqual({
      code: 0,
      stdout: 'Role app is granted to user old\n',
      stderr: 'Warning: not applied to the v3 API: it has no user old\n',
    });
    expect(await shell.runOk('--user x:y user get old')).toBe('User: old\nRoles: app\n');
    expect((await shell.run('user add cert --no-password')).stderr).toContain('need a password');
    expect(await shell.run('user passwd none --interactive=false <pw\n')).toMatchObject({
      code: 1,
    });
    expect(await shell.runOk('user remove new', 'user list')).toBe('cert\nold\n');
  });

  it('changes nothing when one API rejects the user', async (context) => {
    const shell = await startInProcessShell(context);
    await shell.runOk(`${v2} user add root:two`, `${v2} auth enable`);

    expect(await shell.run('user add bob --new-user-password pw')).toEqual({
      code: 1,
      stdout: '',
      stderr:
        'Error: v2 API: Insufficient credentials\n' +
        'Nothing was changed. To change only the v3 API, set ETCDCTL_API=3.\n',
    });
    expect(await shell.runOk(`${v3} user list`)).toBe('');
    expect((await shell.run('auth status')).stderr).toContain('enabled in the v2 API');
  });

  it('reports a change that fails halfway, and completes it on a retry', async (context) => {
    const shell = await startInProcessShell(context);
    const faultyProxy = createServer((request, response) => {
      const { url: path = '', method, headers } = request;
      if (['/v3/auth/role/add', '/v2/auth/roles/first'].includes(path) && method !== 'GET')
        request.socket.destroy();
      else {
        const upstreamRequest = forward(
          shell.url + path,
          { method, headers },
          (upstreamResponse) => {
            upstreamResponse.pipe(
              response.writeHead(upstreamResponse.statusCode ?? 500, upstreamResponse.headers),
            );
          },
        );
        request.pipe(upstreamRequest);
      }
    }).listen(0, '127.0.0.1');
    context.onTestFinished(() => void faultyProxy.close());
    await once(faultyProxy, 'listening');
    const { port } = faultyProxy.address() as AddressInfo;

    expect(await shell.run(`--no-sync --endpoints 127.0.0.1:${port} role add app`)).toEqual({
      code: 1,
      stdout: '',
      stderr: stringMatching(
        /^v3 API: .*\nThe v2 API has the change\. Fix the cause and retry.*\n$/,
      ),
    });
    expect(await shell.runOk('role add app')).toBe('Role app created\n');
    expect(await shell.runOk(`${v3} role list`)).toBe('app\n');
    expect(await shell.run(`--no-sync --endpoints 127.0.0.1:${port} role add first`)).toEqual({
      code: 1,
      stdout: '',
      stderr: stringMatching(
        /may or may not have been applied.*\nThe v3 API was not changed\. Fix the cause/,
      ),
    });
  });

  it('keeps watching one API when the other denies access', async (context) => {
    const shell = await startInProcessShell(context);
    await shell.runOk(
      'user add root:pw',
      'user add bob:pw',
      'role add app',
      'user grant-role bob app',
    );
    await shell.runOk(`${v3} role grant-permission app read k`);
    await shell.run('auth enable');
    const [guest, bob] = [shell.start('watch k').result, shell.start('-u bob:pw watch k').result];

    await context.expect
      .poll(() => guest.stderr)
      .toMatch(/^Warning: not watching the v3 API: .*user name is empty\n$/);
    await context.expect.poll(async () => (await shell.runOk('set k 2'), guest.code)).toBe(0);
    await context.expect.poll(() => bob.stderr).toMatch(/^Warning: not watching the v2 API: 110/);
    await shell.runOk('-u root:pw put k 3');
    await context.expect.poll(() => bob.stdout).toBe('PUT\nk\n3\n');
    expect(guest.stdout).toBe('2\n');
    expect(await shell.runOk('-u bob:pw get k')).toBe('k\n3\n');
    expect((await shell.run('-u bob:wrong watch k')).code).toBe(4);
  });
});

describe.concurrent('etcdctl against a server with one API', () => {
  it('prints the usual output for a v2 script when v3 is disabled', async (context) => {
    const shell = await startShell(corralEtcd2, context, '--enable-v3=false');
    await shell.runOk('user add root:pw', 'role add app', 'role grant app --path /a --read');
    const watch = shell.start('watch /a').result;

    await context.expect.poll(async () => (await shell.runOk('set /a 1'), watch.code)).toBe(0);
    expect(watch).toEqual({ code: 0, stdout: '1\n', stderr: '' });
    expect((await shell.run('get /none')).stderr).toContain('Key not found');
    expect((await shell.run('auth enable')).stderr).toMatch(
      /^Warning: these v2 keys[^\n]*\n {2}etcdctl .*\n$/,
    );
    expect(await shell.runOk('-u root:pw role list')).toBe('app\nguest\nroot\n');
  });

  const v3OnlyServers = dualApiServers.map((server) =>
    server === corralEtcd2 ? corralEtcd3 : server,
  );
  it.for(v3OnlyServers)(
    'falls back to v3 without extra prompts or warnings when %s has no v2 API',
    async (program, context) => {
      const shell = await startShell(
        program,
        context,
        ...(program === realEtcd ? ['--enable-v2=false'] : []),
      );
      shell.hasV2 = false;
      await shell.runOk(
        'user add root:pw',
        'role add app',
        'role grant-permission app read a c',
        'auth enable',
      );

      expect(await shell.runOk('-u root user list <pw\n')).toBe('Password: \nroot\n');
      expect((await shell.run('get a')).stderr).toContain('user name is empty');
    },
  );

  it.runIf(dualApiServers.includes(realEtcd))(
    'warns on auth enable when it cannot reach the v3 API',
    async (context) => {
      const shell = await startShell(realEtcd, context, '--enable-grpc-gateway=false');
      await shell.runOk('user add root:pw');

      expect((await shell.run('get /none')).stderr).toContain('Key not found');
      expect((await shell.run('auth enable')).stderr).toContain('v3 keys may remain unprotected');
    },
  );
});
