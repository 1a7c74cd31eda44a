// Tests the guard of `--kubernetes` with real commands, beside fakes of the user's API server and of a build daemon.
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { findFreePort } from '@corral/fault-proxy';
import { reportNotTested } from '@corral/kit/testing';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { Context } from '../../src/context/context.js';
import { ForeignServerGuard } from '../../src/foreign-servers/guard.js';
import { runCommandUnderTest } from '../../src/temporary-cluster/run-command.js';

const straceArgs = ['-f', '--seccomp-bpf', '-e', 'trace=connect', 'true'];
const canTrace = spawnSync('strace', straceArgs).status === 0;
if (!canTrace) reportNotTested('the tracing of connections is not tested here: it needs strace');

const host = '127.0.0.1';
const connected = /connected to your cluster at 127\.0\.0\.1:\d+/;

async function startFake(script: string, args: readonly string[], argv0 = 'node'): Promise<void> {
  const child = spawn(process.execPath, [join(import.meta.dirname, script), ...args], { argv0 });
  onTestFinished(() => void child.kill());
  await once(child.stdout, 'data');
}

/** Starts a build daemon, and returns a function that builds a command which has the daemon run `script`. */
async function startDaemon(name: string) {
  const port = await findFreePort();
  await startFake('fake-daemon.mjs', [String(port)], name);
  return (script: string, options = '') => `curl -sSf ${options} -d "${script}" ${host}:${port}`;
}

async function createGuard(variables: Record<string, string> = {}) {
  const port = await findFreePort();
  const env = { PATH: process.env['PATH'] ?? '', ...variables };
  const context = { environment: env, printErr: () => undefined } as Partial<Context> as Context;
  const options = { command: ['sh'], mayRepeat: true, isQuiet: true, context };
  const guard = new ForeignServerGuard(
    [{ host, port, name: 'your cluster', remedies: [] }],
    options,
  );
  onTestFinished(() => guard.close());
  const cwd = tmpdir();
  return {
    guard,
    port,
    request: `curl -sSf http://${host}:${port}/`,
    startServer: (otherClient = '') =>
      startFake('fake-server.mjs', [host, String(port), otherClient]),
    run: (script: string, prepare?: () => Promise<void>) =>
      guard.watch('a', async (signal) => {
        await prepare?.();
        const args = guard.wrap(['sh', '-c', script], cwd, env);
        return runCommandUnderTest(args, { cwd, env, timeoutMs: 600_000, signal });
      }),
  };
}

describe.runIf(canTrace)('with strace', () => {
  it('starts no run after a test has connected, and names the test', async () => {
    const { run, request, startServer } = await createGuard();
    await startServer('short');

    await run(request);

    await expect(run('true')).rejects.toThrow('the test "a" connected to your cluster');
  });

  it('ignores an idle build daemon and a client that keeps connecting', async () => {
    const { guard, run, startServer } = await createGuard();
    await Promise.all([startServer('short'), startDaemon('bazel(shop)')]);

    await run('true');
    await run('true');

    expect(guard.error).toBeUndefined();
  });

  it("notices a short connection by a build daemon's worker", async () => {
    const { guard, run, request, startServer } = await createGuard();
    const [delegate] = await Promise.all([startDaemon('bazel(shop)'), startServer()]);

    await run(delegate(request));

    expect(guard.error?.message).toMatch(connected);
  });

  it("ends a run while a build daemon's worker holds a connection", async () => {
    const { guard, run, port, startServer } = await createGuard();
    const [delegate] = await Promise.all([startDaemon('bazel(shop)'), startServer()]);

    // The worker holds its connection until the server exits. Only the guard can end the run before that.
    await run(delegate(`bash -c 'cat </dev/tcp/${host}/${port}'`));

    expect(guard.error?.message).toMatch(connected);
  });

  it("notices a short connection by an unknown daemon's worker that has the run's variables", async () => {
    const { guard, run, request, startServer } = await createGuard();
    const [delegate] = await Promise.all([startDaemon('unknown'), startServer()]);

    // The worker lives until the guard ends the run.
    await run(delegate(`${request}; sleep 600`, '-H "X-Run-Ids: $CORRAL_RUN_IDS"'));

    expect(guard.error?.message).toMatch(connected);
  });
});

describe('with a server that starts during a run', () => {
  it('starts no further run if the test has connected to it', async () => {
    const { run, request, startServer } = await createGuard();

    await run(request, startServer);

    await expect(run('true')).rejects.toThrow('the server started during that run');
  });

  it('continues if the test leaves it alone', async () => {
    const { run, startServer } = await createGuard();

    await run('true', startServer);

    expect((await run('true')).code).toBe(0);
  });
});

it("without strace, notices a short connection, but ignores another client's open one", async () => {
  const { guard, run, request, startServer } = await createGuard({ CORRAL_STRACE: 'off' });
  await startServer('long');

  await run('true');
  expect(guard.error).toBeUndefined();
  await run(request);

  expect(guard.error?.message).toMatch(connected);
});
