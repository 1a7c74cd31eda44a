// Tests how `corral try` and `corral run` share port 2379 with the user's own etcd and with the tests. Each case
// has a network namespace of its own, so that it cannot reach a real etcd.
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { reportNotTested } from '@corral/kit/testing';
import { afterAll, describe, expect, it } from 'vitest';
import { createTempHome, launcher, runAsSubprocess } from '../run-cli.js';
import type { RunResult } from '../run-cli.js';

const home = createTempHome(afterAll);
const isolate = ['unshare', '-rn', 'sh', '-c', 'ip link set lo up && exec "$@"', '-'];
const works = (...args: readonly string[]): boolean =>
  spawnSync('unshare', [...isolate.slice(1), ...args]).status === 0;
const canIsolate = works('true');
const canTrace = works('strace', '-f', '--seccomp-bpf', '-e', 'trace=connect', 'true');
const hasIpv6 = works('grep', '-q', 'lo', '/proc/net/if_inet6');
if (!canTrace || !hasIpv6) {
  reportNotTested(
    'foreign servers are not fully tested here: they need a network namespace, IPv6 and strace',
  );
}

const put = 'curl -sSf -XPUT "$CORRAL_URL/v2/keys/a" -dvalue=1';
const wipe = (host: string): string => `curl -sSf -XDELETE 'http://${host}:2379/v2/keys/'`;

function runBesideServer(
  args: readonly string[],
  environment: Record<string, string> = {},
): Promise<RunResult> {
  const server = [process.execPath, join(import.meta.dirname, 'with-foreign-server.mjs')];
  const [subcommand = '', ...rest] = args;
  return runAsSubprocess([subcommand, '--central', '1', ...rest], {
    home,
    environment: { FOREIGN_HOST: '127.0.0.1', ...environment },
    command: [...isolate, ...server, launcher],
  });
}

function listed(script: string): readonly string[] {
  return ['--list', 'echo a; echo b', '--', 'sh', '-c', script];
}

describe.runIf(canTrace)('with strace', () => {
  it.runIf(hasIpv6)(
    'stops a search when a test connects to the server only under a fault',
    async () => {
      const environment = { FOREIGN_HOST: '::', OTHER_CLIENT: 'short' };

      const { code, stdout, stderr } = await runBesideServer(
        ['try', ...listed(`${put} || ${wipe('[::1]')}`)],
        environment,
      );

      expect(stderr).toMatch(/the test "[ab]" connected to your own etcd at \[::\]:2379/);
      expect([code, stdout]).toEqual([1, expect.stringContaining('foreign requests: 1\n')]);
    },
  );

  it('searches tests that leave the server alone, beside an idle build daemon and a client that keeps connecting', async () => {
    const options = ['--test', 'b', '--only', 'PUT /v2/keys/a#1=refused'];

    const { code, stdout, stderr } = await runBesideServer(
      ['try', ...options, ...listed(`${put} || ${put}`)],
      { OTHER_CLIENT: 'short', DAEMON_NAME: 'bazel(shop)' },
    );

    expect([code, stdout], stderr).toEqual([
      0,
      expect.stringMatching(/survived.*foreign requests: 0\n/s),
    ]);
  });

  it('does not repeat a command of `corral run` that has connected to the server', async () => {
    const { code, stdout, stderr } = await runBesideServer([
      'run',
      '--repeat',
      '3',
      '--',
      'sh',
      '-c',
      wipe('127.0.0.1'),
    ]);

    expect(stderr).toContain('your command connected to your own etcd at 127.0.0.1:2379');
    expect([code, stdout]).toEqual([1, expect.stringContaining('foreign requests: 1\n')]);
  });
});

describe.runIf(canTrace)('with a daemon that runs the tests outside strace', () => {
  const delegate = (command: string, options = ''): string =>
    `curl -sSf ${options} -d "${command}" 127.0.0.1:9000`;
  const repeat = (script: string) => ['run', '--repeat', '3', '--', 'sh', '-c', script];

  it("stops after a short connection by a build daemon's worker", async () => {
    const { code, stdout, stderr } = await runBesideServer(repeat(delegate(wipe('127.0.0.1'))), {
      DAEMON_NAME: 'bazel(shop)',
    });

    expect(stderr).toContain('connected to your own etcd at 127.0.0.1:2379');
    expect([code, stdout]).toEqual([1, expect.stringContaining('foreign requests: 1\n')]);
  });

  it("ends a run while a build daemon's worker holds a connection", async () => {
    // The worker holds its connection until the server exits. Only Corral can end the run before that.
    const script = delegate(`bash -c 'cat </dev/tcp/127.0.0.1/2379'`);

    const { code, stderr } = await runBesideServer(['try', ...listed(script)], {
      DAEMON_NAME: 'bazel(shop)',
    });

    expect([code, stderr]).toEqual([
      1,
      expect.stringMatching(/the test "[ab]" connected to your own etcd/),
    ]);
  });

  it("stops after a short connection by an unknown daemon's worker that has the run's variables", async () => {
    // The worker lives until Corral ends the run.
    const script = delegate(`${wipe('127.0.0.1')}; sleep 600`, '-H "X-Run-Ids: $CORRAL_RUN_IDS"');

    const { code, stdout, stderr } = await runBesideServer(['try', ...listed(script)], {
      DAEMON_NAME: 'unknown',
    });

    expect(stderr).toContain('connected to your own etcd at 127.0.0.1:2379');
    expect([code, stdout]).toEqual([1, expect.stringContaining('foreign requests: 1\n')]);
  });
});

describe.runIf(canIsolate)('with a server that starts during the search', () => {
  const startServer = `kill -USR2 $FOREIGN_PID; until grep -q ':094B 0*:0000 0A' /proc/net/tcp; do sleep 0.05; done`;

  it('stops after the run in which a test has connected to it', async () => {
    const script = `${put} || { ${startServer}; ${wipe('127.0.0.1')}; }`;

    const { code, stdout, stderr } = await runBesideServer(
      ['try', '--jobs', '1', ...listed(script)],
      { STARTS_LATE: 'yes' },
    );

    expect(stderr).toMatch(
      /connected to your own etcd at 127.0.0.1:2379.*started during that run/s,
    );
    expect([code, stdout]).toEqual([1, expect.stringContaining('foreign requests: 1\n')]);
  });

  it('continues if the tests leave it alone', async () => {
    const options = ['--test', 'b', '--only', 'PUT /v2/keys/a#1=refused'];

    const { code, stdout, stderr } = await runBesideServer(
      ['try', ...options, ...listed(`${put} || ${put}; ${startServer}`)],
      { STARTS_LATE: 'yes' },
    );

    expect(stderr).toContain('will stop if the tests connect to your own etcd');
    expect([code, stdout]).toEqual([0, expect.stringMatching(/survived.*foreign requests: 0\n/s)]);
  });
});

describe.runIf(canIsolate)('without strace', () => {
  const environment = { CORRAL_STRACE: 'off', OTHER_CLIENT: 'long' };

  it('stops a search after a short connection to the server', async () => {
    const { code, stdout, stderr } = await runBesideServer(
      ['try', ...listed(`${put}; ${wipe('127.0.0.1')}`)],
      environment,
    );

    expect(stderr).toContain('connected to your own etcd at 127.0.0.1:2379');
    expect([code, stdout]).toEqual([1, expect.stringContaining('foreign requests: 1\n')]);
  });

  it("ignores another client's open connection", async () => {
    const { code, stderr } = await runBesideServer(
      ['run', '--repeat', '2', '--', 'sh', '-c', put],
      environment,
    );

    expect([code, stderr]).toEqual([0, expect.stringContaining('passed 2 of 2')]);
  });
});

describe.runIf(canIsolate)('port 2379 without a foreign server', () => {
  const listen = `'${process.execPath}' -e 'net.createServer().listen(2379, "0.0.0.0").unref()'`;
  const useHostOnly = 'curl -sSf "${CORRAL_URL%:*}:2379/version"';

  it.each([
    [
      'is free for the tests of a search',
      ['try', '--only', 'PUT /v2/keys/a#1=refused'],
      `${listen} && (${put} || ${put})`,
    ],
    [
      'is free for `corral run` with another --port',
      ['run', '--port', '22379'],
      `${listen} && ${put}`,
    ],
    ["is otherwise the port at the members' hosts", ['run'], useHostOnly],
  ])('%s', async (_, args, script) => {
    const { code, stderr } = await runAsSubprocess(
      [...args, '--central', '1', '--', 'sh', '-c', script],
      {
        home,
        command: [...isolate, launcher],
      },
    );

    expect(code, stderr).toBe(0);
  });
});

it.runIf(canIsolate)(
  'serves port 2379 to a test whose fixture uses the usual endpoints',
  async () => {
    const get = 'curl -sSf http://127.0.0.1:2379/v2/keys/a';
    const options = ['--central', '1', '--test', 'a', '--only', 'GET /v2/keys/a#1=answer-lost'];

    const { code, stdout, stderr } = await runAsSubprocess(
      ['try', ...options, ...listed(`${put}; ${get} || ${get}`)],
      { home, command: [...isolate, launcher] },
    );

    expect([code, stdout], stderr).toEqual([0, expect.stringContaining('survived')]);
  },
);
