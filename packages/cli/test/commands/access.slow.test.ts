// Tests `exec`, `shell`, `ssh`, `cp`, `env` and `etcdctl` on a small cluster of process nodes.
// `NodeAccess` itself is tested in @corral/cluster.
import { spawnSync } from 'node:child_process';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { urlsForClients } from '@corral/cluster';
import type { ClusterStatus } from '@corral/cluster';
import { allowsUserNamespaces } from '@corral/kit/testing';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { parseCopyOperand } from '../../src/commands/copy.js';
import { namespaceDenials } from '../namespace-denials.js';
import { runAsSubprocess, runInProcess, launcher, createTempHome } from '../run-cli.js';
import type { RunResult } from '../run-cli.js';

vi.setConfig({ testTimeout: 60_000, hookTimeout: 60_000 });

const home = createTempHome(afterAll);
const environment = { HOME: home };
const corral = (...args: readonly string[]): Promise<RunResult> =>
  runInProcess(args, { home, environment });
const root = join(home, 'clusters', 'acc', 'nodes', 'n1', 'root');

const hasSandbox = allowsUserNamespaces('the files that commands see on a process node');

let upOutput = '';
beforeAll(async () => {
  const { code, stderr, stdout } = await corral(
    'up',
    'acc',
    '--central',
    '1',
    '--workers',
    '1',
    '--enable-v3',
  );
  expect(code, stderr).toBe(0);
  upOutput = stdout;
});

afterAll(async () => {
  await corral('down', '--all');
});

/** Uses /tmp instead of TMPDIR, which may be a directory that nodes do not replace. */
function createHostFile(): string {
  const dir = mkdtempSync('/tmp/corral-host-');
  onTestFinished(() => rmSync(dir, { recursive: true }));
  writeFileSync(join(dir, 'file'), 'mine\n');
  return join(dir, 'file');
}

describe.each(namespaceDenials())('on a host where $cause', ({ wrapper }) => {
  const denied = (...args: readonly string[]): Promise<RunResult> =>
    runAsSubprocess(args, { home, command: [...wrapper, launcher] });
  const pipeTo = (input: string, ...args: readonly string[]): Promise<RunResult> =>
    runAsSubprocess(args, {
      home,
      environment: { SHELL: '/bin/bash' },
      command: [...wrapper, 'sh', '-c', 'echo "$0" | "$@"', input, launcher],
    });

  it("`corral exec` deletes the host's file only with --host", async () => {
    const file = createHostFile();

    const rejected = await denied('exec', 'n1', '--', 'rm', file);
    const isKept = existsSync(file);
    const forced = await denied('exec', 'n1', '--host', '--', 'rm', file);

    expect([rejected.code, isKept]).toEqual([5, true]);
    expect(rejected.stderr).toMatch(/^E_HOST_FILES .* does not allow namespaces/);
    expect(rejected.stderr).toContain(`use ${file.slice(1)} for n1's`);
    expect([forced.code, forced.stderr, existsSync(file)]).toEqual([0, '', false]);
  });

  it('`corral exec` runs other commands with a warning', async () => {
    const result = await denied('exec', 'n1', '--', 'etcdctl', 'set', '/tmp/key', 'value');

    expect([result.code, result.stdout]).toEqual([0, 'value\n']);
    expect(result.stderr).toMatch(/^you see the host's files, not those of n1: .+\n$/);
  });

  it("`corral shell` deletes the host's file only with --host", async () => {
    const file = createHostFile();

    const rejected = await pipeTo(`rm ${file}`, 'shell', 'n1');
    const isKept = existsSync(file);
    const forced = await pipeTo(`rm ${file}`, 'shell', 'n1', '--host');

    expect([rejected.code, isKept], rejected.stderr).toEqual([5, true]);
    expect([forced.code, existsSync(file)]).toEqual([0, false]);
  });

  it('`corral up` reports the limits once, and `fleetctl` why fleet cannot run', async () => {
    const otherHome = createTempHome(onTestFinished);
    const run = (...args: readonly string[]): Promise<RunResult> =>
      runAsSubprocess(args, { home: otherHome, command: [...wrapper, launcher] });
    onTestFinished(async () => {
      await run('down', '--all');
    });
    const upArgs = ['up', '--central', '1', '--workers', '1'];

    const booted = await run(...upArgs, '-o', 'json');
    const unchanged = await run(...upArgs);

    expect(JSON.parse(booted.stdout)).toMatchObject({ state: 'healthy' });
    expect(booted.stderr.match(/^.*namespaces.*$/gm)).toEqual([
      expect.stringMatching(
        /warning {2}units are not isolated .*; corral exec and corral shell see/,
      ),
    ]);
    expect(unchanged.stdout + unchanged.stderr).not.toContain('namespaces');
    await run('down');
    const { stdout } = await run(...upArgs, '--preset', 'production');
    expect(stdout).toMatch(/fleet\.service +skipped/);
    expect(stdout).not.toContain('namespaces');
    const { stderr } = await run('fleetctl', 'list-machines');
    expect(stderr).toMatch(
      /runs fleet\. On n1, fleet\.service is skipped: .*\n +fix +change that setting/,
    );
  });
});

// fleetd itself needs namespaces, so only the client runs without them.
it.runIf(hasSandbox)("`corral fleetctl ssh` rejects a path that would be the host's", async () => {
  const file = createHostFile();
  await corral('exec', 'n1', '--', 'systemctl', 'start', 'fleet.service');
  onTestFinished(async () => {
    await corral('exec', 'n1', '--', 'systemctl', 'stop', 'fleet.service');
  });
  const machineId = readFileSync(join(root, 'etc', 'machine-id'), 'utf8').trim();
  const listMachines = async () => (await corral('fleetctl', 'list-machines', '--full')).stdout;
  await expect.poll(listMachines).toContain(machineId);

  const command = [...namespaceDenials()[0]!.wrapper, launcher];
  const result = await runAsSubprocess(['fleetctl', 'ssh', machineId, 'rm', file], {
    home,
    command,
  });

  expect([result.code, existsSync(file)], result.stderr).toEqual([5, true]);
  expect(result.stderr).toContain('pass --host to corral exec');
});

describe('corral exec', () => {
  it("finds a node by role and accepts Corral's options before `--`", async () => {
    const result = await corral('exec', 'leader', '-n', 'acc', '--', 'sh', '-c', 'pwd; exit 7');

    expect([result.code, result.stdout]).toEqual([7, `${root}\n`]);
  });

  it.runIf(hasSandbox)(
    "sees the node's files without a warning, and the host's files with --host",
    async () => {
      const file = createHostFile();

      const onNode = await corral('exec', 'n1', '--', 'test', '-e', file);
      const onHost = await corral('exec', 'n1', '--host', 'test', '-e', file);

      expect([onNode.code, onNode.stderr, onHost.code, onHost.stderr]).toEqual([1, '', 0, '']);
    },
  );

  it('exits with 127 if the program does not exist', async () => {
    const { code, stderr } = await corral('exec', 'n1', 'no-such-program');

    expect(code).toBe(127);
    expect(stderr).toMatch(/^E_PROGRAM_MISSING \(127\) {2}command no-such-program not found on n1/);
  });

  it('exits with 126 if the file is not executable', async () => {
    const { code, stderr } = await corral('exec', 'n1', '--', './etc/hostname');

    expect(code).toBe(126);
    expect(stderr).toContain('E_PROGRAM_UNFIT (126)  ./etc/hostname on n1 cannot be run: EACCES');
  });

  it('forwards a signal to the program and returns its exit code', async () => {
    const script = 'trap "echo stopped; exit 9" TERM; echo ready; while :; do sleep 0.05; done';
    const result = await runAsSubprocess(['exec', 'n1', '--', 'sh', '-c', script], {
      home,
      onOutput: (text, kill) => {
        if (text === 'ready\n') kill('SIGTERM');
      },
    });

    expect([result.code, result.stdout]).toEqual([9, 'ready\nstopped\n']);
  });
});

it('does not start the program if `corral exec` or `corral etcdctl` is already interrupted', async () => {
  const signal = AbortSignal.abort(new Error('interrupted'));
  const lines = [
    ['exec', 'n1', '--', 'echo', 'ran'],
    ['etcdctl', 'ls'],
  ];
  for (const args of lines) {
    const result = await runInProcess(args, { home, environment, signal });

    expect([result.code, result.stdout]).toEqual([130, '']);
  }
});

describe('corral shell', () => {
  it('reads commands from stdin without a terminal', async () => {
    const stdin = Buffer.from('echo $CORRAL_NODE_NAME; exit 5\n');
    const result = await runInProcess(['shell', 'n1', '-n', 'acc'], { home, environment, stdin });

    expect([result.code, result.stdout]).toEqual([5, 'n1\n']);
  });
});

describe('corral ssh', () => {
  it('suggests `corral shell`, because process nodes have no sshd', async () => {
    const { code, stderr } = await corral('ssh', 'n1', '-n', 'acc', '--', 'uptime', '-p');

    expect(code).toBe(5);
    expect(stderr).toMatch(
      /^E_NODE_LACKS \(5\) {2}process nodes have no sshd\n +fix +corral shell n1 -n acc\n/,
    );
  });
});

describe('corral env', () => {
  it("lists the named node's address first", async () => {
    const clientUrl = async (node: string): Promise<string> => {
      const { nodes } = JSON.parse((await corral('status', '-o', 'json')).stdout) as ClusterStatus;
      return nodes.filter(({ name }) => name === node).flatMap(urlsForClients)[0] ?? '';
    };
    const [central, worker] = [await clientUrl('n1'), await clientUrl('w1')];

    const { code, stderr, stdout } = await corral('env', 'w1');

    expect(code, stderr).toBe(0);
    expect(stdout).toBe(
      `export ETCDCTL_ENDPOINTS=${worker},${central}\nunset ETCDCTL_API\n` +
        `export CORRAL_NAME=acc\nexport CORRAL_URL=${worker}\n` +
        `export ETCD_ENDPOINTS=${worker},${central}\n` +
        `export CORRAL_DIRECT_ENDPOINTS=${worker},${central}\n` +
        `export CORRAL_ETCDCTL_ENDPOINTS=${worker},${central}\nexport CORRAL_ENV_NAME=acc\n`,
    );
    expect((await corral('env', 'w1', '--api', 'v3')).stdout).toBe(
      `export ETCDCTL_ENDPOINTS=${worker},${central}\nexport ETCDCTL_API=3\n` +
        `export CORRAL_NAME=acc\nexport CORRAL_URL=${worker}\n` +
        `export ETCD_ENDPOINTS=${worker},${central}\n` +
        `export CORRAL_DIRECT_ENDPOINTS=${worker},${central}\n` +
        `export CORRAL_ETCDCTL_ENDPOINTS=${worker},${central}\nexport CORRAL_ENV_NAME=acc\n`,
    );
  });

  it('does not mark a name that the user or `corral exec` has set', async () => {
    const named = { ...environment, CORRAL_NAME: 'acc' };
    const marked = { home, environment: { ...named, CORRAL_ENV_NAME: 'acc' } };
    const script = 'echo "$CORRAL_NAME ${CORRAL_ENV_NAME-unmarked}"';

    const afterUser = await runInProcess(['env'], { home, environment: named });
    const afterEnv = await runInProcess(['env'], marked);
    const onNode = await runInProcess(['exec', '--host', 'n1', '--', 'sh', '-c', script], marked);

    expect(afterUser.stdout).toContain('export CORRAL_ENV_NAME=\n');
    expect(afterEnv.stdout).toContain('export CORRAL_ENV_NAME=acc\n');
    expect(onNode.stdout).toBe('acc unmarked\n');
  });

  it('prints variables that work with the etcdctl command that `corral up` suggests', () => {
    const [, write = ''] = /^ {2}next {3}corral (etcdctl .*?) {2}/m.exec(upOutput) ?? [];
    const [, variables = ''] = /^ {2}env {4}(eval .*?) {2}/m.exec(upOutput) ?? [];
    const script = `corral() { '${launcher}' "$@"; }; ${variables} && corral ${write}`;
    const env = { ...process.env, CORRAL_HOME: home };

    const result = spawnSync('sh', ['-c', script], { env, encoding: 'utf8' });

    expect(result).toMatchObject({ status: 0, stdout: 'OK\n' });
  });

  it('adds the nodes to no_proxy if an HTTP proxy is set', async () => {
    const proxyEnvironment = {
      ...environment,
      http_proxy: 'http://127.0.0.1:1',
      no_proxy: 'localhost,127.0.0.1',
    };
    const pythonScript =
      'import os, urllib.request as u; print(u.urlopen(os.environ["CORRAL_URL"] + "/version").status)';
    const corralWithProxy = (...args: readonly string[]): Promise<RunResult> =>
      runInProcess(args, { home, environment: proxyEnvironment });

    const { stdout: variables } = await corralWithProxy('env');
    const up = await corralWithProxy('up', 'acc');
    const python = spawnSync('sh', ['-c', `${variables}exec python3 -c '${pythonScript}'`], {
      env: { ...process.env, ...proxyEnvironment },
      encoding: 'utf8',
    });
    const onNode = await corralWithProxy('exec', 'n1', '--', 'sh', '-c', 'echo "$no_proxy"');

    expect(python).toMatchObject({ status: 0, stdout: '200\n' });
    expect(up.stdout).toContain(
      '  proxy  http_proxy is set, and no_proxy does not list the nodes; corral env adds them\n',
    );
    expect(onNode.stdout).toMatch(/^localhost,127\.0\.0\.1,127\.\d+\.0\.\d+,/);
  });

  it('unsets its variables and restores DOCKER_HOST with --unset', async () => {
    const names =
      'ETCDCTL_ENDPOINTS ETCDCTL_API CORRAL_NAME CORRAL_URL ETCD_ENDPOINTS ' +
      'CORRAL_DIRECT_ENDPOINTS CORRAL_ETCDCTL_ENDPOINTS CORRAL_ENV_NAME';
    const nodeDockerHost = 'tcp://127.0.0.1:23308';
    const nodeEnvironment = { DOCKER_HOST: nodeDockerHost, CORRAL_NODE_ENGINE: nodeDockerHost };
    const withOuterHost = {
      ...nodeEnvironment,
      CORRAL_OUTER_ENGINE: "unix:///it's mine/docker.sock",
    };
    const userEnvironment = { DOCKER_HOST: 'tcp://h:1', CORRAL_NODE_ENGINE: nodeDockerHost };
    const unset = async (environment: Record<string, string>): Promise<string> =>
      (await runInProcess(['env', '--unset'], { home, environment })).stdout;
    const unsetAll = `unset ${names} DOCKER_HOST CORRAL_NODE_ENGINE CORRAL_OUTER_ENGINE\n`;

    expect(await unset({})).toBe(`unset ${names}\n`);
    expect(await unset(nodeEnvironment)).toBe(unsetAll);
    expect(await unset(withOuterHost)).toBe(
      `${unsetAll}export DOCKER_HOST='unix:///it'\\''s mine/docker.sock'\n`,
    );
    expect(await unset(userEnvironment)).toBe(`unset ${names}\n`);
  });
});

describe('corral etcdctl', () => {
  const corralV3 = (...args: readonly string[]): Promise<RunResult> =>
    runInProcess(args, { home, environment: { ...environment, ETCDCTL_API: '3' } });

  it('infers the API from the command, even if ETCDCTL_API is set', async () => {
    const lines = ['set /both/a 1', 'put both/b 2', 'ls /both', 'get both/b', 'get --prefix both/'];
    const results: (readonly [number | null, string])[] = [];
    for (const run of [corral, corralV3]) {
      for (const line of lines) {
        const { code, stdout } = await run('etcdctl', ...line.split(' '));
        results.push([code, stdout]);
      }
    }

    const outputs = ['1\n', 'OK\n', '/both/a\n', 'both/b\n2\n', 'both/b\n2\n'];
    expect(results).toEqual([...outputs, ...outputs].map((output) => [0, output]));
  });

  it('suggests the v3 command when a v2 listing fails because the keys exist only in v3', async () => {
    await corral('etcdctl', 'put', 'colors/sky', 'blue');

    const { code, stdout, stderr } = await corral('etcdctl', 'ls', 'colors');

    const v3Command = 'get --prefix --keys-only colors';
    expect([code, stdout]).toEqual([4, '']);
    expect(stderr.split('\n')).toEqual([
      expect.stringMatching(/^Error: {2}100: Key not found /),
      `corral: that key exists in the v3 API: ETCDCTL_API=3 corral etcdctl -n acc ${v3Command}`,
      '',
    ]);
    expect((await corralV3('etcdctl', ...v3Command.split(' '))).stdout).toMatch(/^colors\/sky\n/);
  });

  it('suggests the matching v3 key, without the leading slash, when a v2 `get` finds nothing', async () => {
    await corral('etcdctl', 'put', 'plain', 'here');

    const { stderr } = await corral('etcdctl', 'get', '/plain');

    expect(stderr).toContain('ETCDCTL_API=3 corral etcdctl -n acc get plain\n');
  });

  it('suggests the v2 command after an empty v3 result on a terminal', async () => {
    await corral('etcdctl', 'set', '/old/key', 'here');
    const etcdctl = (live: boolean, ...args: readonly string[]): Promise<RunResult> => {
      const options = {
        home,
        environment: { ...environment, ETCDCTL_API: '3' },
        terminal: { live },
      };
      return runInProcess(['etcdctl', ...args], options);
    };

    const expectedHint = (line: string): RunResult => {
      const stderr = `corral: that key exists in the v2 API: ETCDCTL_API=2 corral etcdctl -n acc ${line}\n`;
      return { code: 0, stdout: '', stderr };
    };
    expect(await etcdctl(true, 'get', 'old/key')).toEqual(expectedHint('get /old/key'));
    expect(await etcdctl(true, 'get', '--prefix', '/old/')).toEqual(expectedHint('ls /old'));
    expect(await etcdctl(false, 'get', '/old/key')).toEqual({ code: 0, stdout: '', stderr: '' });
    expect(await etcdctl(true, 'get', 'nowhere')).toEqual({ code: 0, stdout: '', stderr: '' });
    const v2Result = await runInProcess(['etcdctl', 'get', '/old/key'], {
      home,
      environment: { ...environment, ETCDCTL_API: '2' },
    });
    expect(v2Result.stdout).toBe('here\n');
  });

  it('adds no hint if the key exists in neither API', async () => {
    const { code, stderr } = await corral('etcdctl', 'get', 'colors');

    expect([code, stderr]).toEqual([4, expect.stringMatching(/^Error: .*\n$/)]);
  });

  it('is suggested when the user types "corral put"', async () => {
    const { stderr } = await corral('put', 'a', 'b');

    expect(stderr).toContain('Did you mean: corral etcdctl put a b\n');
  });
});

describe('corral cp', () => {
  it('copies a file to a node and back, using relative paths', async () => {
    writeFileSync(join(home, 'tool'), '#!/bin/sh\n', { mode: 0o751 });
    mkdirSync(join(home, 'back'));

    const upload = await corral('cp', 'tool', 'n1:/opt-tool');
    const download = await corral('cp', 'leader:opt-tool', './back/', '-q');

    expect([upload.code, download.code], upload.stderr + download.stderr).toEqual([0, 0]);
    expect(upload.stdout).toBe('');
    expect(upload.stderr).toContain('copied tool to n1:/opt-tool\n');
    expect(statSync(join(root, 'opt-tool')).mode & 0o777).toBe(0o751);
    expect(readFileSync(join(home, 'back', 'opt-tool'), 'utf8')).toBe('#!/bin/sh\n');
    expect(download.stderr).toBe('');
  });

  it('treats the operand `-` as a tar archive on stdout or stdin', async () => {
    mkdirSync(join(root, 'from'), { recursive: true });
    mkdirSync(join(root, 'to'), { recursive: true });
    writeFileSync(join(root, 'from', 'a'), 'a\n');

    const packed = await runAsSubprocess(['cp', 'n1:/from', '-', '-n', 'acc'], { home });
    const stdin = Buffer.from(packed.stdout, 'latin1');
    const unpacked = await runInProcess(['cp', '-', 'n1:/to'], { home, environment, stdin });

    const names = spawnSync('tar', ['-t'], { input: stdin, encoding: 'utf8' }).stdout;
    expect(names).toBe('from/\nfrom/a\n');
    expect(unpacked.code, unpacked.stderr).toBe(0);
    expect(readFileSync(join(root, 'to', 'from', 'a'), 'utf8')).toBe('a\n');
  });

  it.each([
    [['cp', 'a', 'b'], 2, 'cp a b: the source or the target must be on a node (NODE:PATH)'],
    [['cp', '-', '-'], 2, 'the source or the target must be on a node'],
    [['cp', 'n1:', 'b'], 2, 'n1:: expected a path after the colon'],
    [['cp', 'n9:/a', 'b'], 3, 'E_UNKNOWN_NODE (3)'],
    [['cp', 'n1:/none', 'b'], 1, 'no such file or directory: n1:/none'],
  ])('rejects %j', async (args, code, message) => {
    const result = await corral(...args);

    expect(result.code).toBe(code);
    expect(result.stderr).toContain(message);
  });

  it.each([
    ['n1:/etc', { node: 'n1', path: '/etc' }],
    ['leader:a:b', { node: 'leader', path: 'a:b' }],
    ['./n1:/etc', { node: undefined, path: './n1:/etc' }],
    ['/a:b', { node: undefined, path: '/a:b' }],
    ['a/b:c', { node: undefined, path: 'a/b:c' }],
    ['plain', { node: undefined, path: 'plain' }],
  ])('parses %s as %j', (text, operand) => {
    expect(parseCopyOperand(text)).toEqual(operand);
  });
});

it('rejects `corral exec` on a killed node, but still allows `corral cp` and `corral logs`', async () => {
  await corral('fault', 'kill', 'n1');

  const result = await corral('exec', 'n1', '-n', 'acc', '--', 'true');
  const copied = await corral('cp', 'n1:/etc/hostname', '.');
  const logs = await corral('logs', 'n1', '--grep', 'starting member');

  expect(result.code).toBe(1);
  expect(result.stderr).toMatch(
    /E_FAILED \(1\) {2}n1 is killed: cannot run commands on it\n +fix +corral node start n1 -n acc\n/,
  );
  expect([copied.code, logs.code], copied.stderr).toEqual([0, 0]);
  expect(logs.stdout).toContain('starting member');
});

it.runIf(hasSandbox)(
  'allows `corral stop` from inside a node, but rejects `corral down`',
  async () => {
    const runOnNode = (command: string): Promise<RunResult> =>
      runAsSubprocess(['exec', 'w1', '--', launcher, command], { home });

    const removed = await runOnNode('down');
    const execResult = await corral('exec', 'w1', '--', 'true');
    const stopped = await runOnNode('stop');

    expect([removed.code, removed.stdout], removed.stderr).toEqual([1, '']);
    expect(removed.stderr).toContain('run the command on the host, not on the node');
    expect(execResult.code, execResult.stderr).toBe(0);
    expect([stopped.code, stopped.stdout], stopped.stderr).toEqual([
      0,
      'stopped acc; to restart it: corral start acc\n',
    ]);
  },
);
