// Tests that an interrupted command removes what it created and heals its faults before it exits.
import { spawn } from 'node:child_process';
import { EventEmitter } from 'node:events';
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { InterruptHandler } from '../../src/context/interrupt-handler.js';
import { hasPtySupport, runInPty } from '../pty.js';
import { runAsSubprocess, runInProcess, launcher, createTempHome } from '../run-cli.js';
import type { RunResult } from '../run-cli.js';

vi.setConfig({ testTimeout: 90_000, hookTimeout: 60_000 });

if (!hasPtySupport)
  console.log('skipped: testing closed terminals requires script(1) from util-linux');
const sighupExitCode = 129;

const cleanups: (() => void)[] = [];
const home = createTempHome((cleanup) => cleanups.push(cleanup));
const checkArgs = ['check', 'run', '--time', '60s', '--rate', '20', '--faults'];
const corral = (...args: readonly string[]): Promise<RunResult> => runInProcess(args, { home });

afterAll(async () => {
  await corral('down', '--all');
  for (const cleanup of cleanups) cleanup();
});

describe('interrupting commands on a running cluster', () => {
  beforeAll(async () => {
    const { code, stderr } = await corral('up', '--workers', '0');
    expect(code, stderr).toBe(0);
  });

  describe.skipIf(!hasPtySupport)('closing the terminal', () => {
    it('stops `corral check run` cleanly and restarts the killed leader', async () => {
      const args = [...checkArgs, 'kill', '--out', join(home, 'closed')];
      const terminal = runInPty(args, { home, onCleanup: onTestFinished });
      await terminal.waitForOutput(/holding kill n\d/);

      terminal.close();

      expect(await terminal.waitForExit()).toBe(sighupExitCode);
      expect((await corral('status')).stdout).toMatch(/^HEALTHY/);
      const { stdout } = await corral('check', 'report', 'closed');
      expect(stdout).toMatch(/^PASS .*\n acknowledged writes lost +0 of [1-9]/);
    });

    it('stops `corral logs -f` at its next line of output', async () => {
      const terminal = runInPty(['logs', '-f'], { home, onCleanup: onTestFinished });
      await terminal.waitForOutput(/n\d /);

      terminal.close();
      appendFileSync(join(home, 'clusters/default/nodes/n1/log/etcd2.service.log'), 'more\n');

      expect(await terminal.waitForExit()).toBe(sighupExitCode);
    });
  });

  it('aborts `corral check run` with exit code 141 when its progress pipe is closed', async () => {
    const args = [...checkArgs, 'slow', '--out', join(home, 'unread')];
    const line = `'${launcher}' ${args.join(' ')} 2>&1 | head -2; echo \${PIPESTATUS[0]}`;

    const { stdout } = await runAsSubprocess(['-c', line], { home, command: ['bash'] });

    expect(stdout).toMatch(/^141$/m);
    expect((await corral('status')).stdout).toMatch(/^HEALTHY/);
  });
});

it.skipIf(!hasPtySupport)(
  'removes the new cluster if the terminal is closed during `corral up`',
  async () => {
    const terminal = runInPty(['up', 'half', '--central', '1', '--workers', '0'], {
      home,
      onCleanup: onTestFinished,
    });
    await terminal.waitForOutput(/discovery/);

    terminal.close();

    expect(await terminal.waitForExit()).toBe(sighupExitCode);
    expect(existsSync(join(home, 'clusters', 'half'))).toBe(false);
  },
);

it('keeps the new cluster if the stdout of `corral up` is a closed pipe', async () => {
  const line = `'${launcher}' up unread --central 1 --workers 0 | true`;

  const { stderr } = await runAsSubprocess(['-c', line], { home, command: ['bash'] });

  expect(stderr).not.toContain('is removed');
  expect((await corral('status', '--name', 'unread')).stdout).toMatch(/^HEALTHY/);
});

describe('a second signal', () => {
  type FakeProcess = EventEmitter & { readonly exit: (code: number) => void };

  function createHandler(ppid = 0): {
    readonly fakeProcess: FakeProcess;
    readonly handler: InterruptHandler;
    hasExited: () => boolean;
  } {
    const exit = vi.fn();
    const stream = Object.assign(new EventEmitter(), { write: () => true });
    const streams = { stdin: stream, stdout: stream, stderr: stream };
    const fakeProcess = Object.assign(new EventEmitter(), { ppid, exit, ...streams });
    const handler = new InterruptHandler({
      process: fakeProcess as unknown as NodeJS.Process,
      ignoresHangUp: false,
    });
    return { fakeProcess, handler, hasExited: () => exit.mock.calls.length > 0 };
  }

  it('makes the process exit immediately, unless it is a repeated SIGHUP', () => {
    const { fakeProcess, handler, hasExited } = createHandler();
    fakeProcess.emit('SIGHUP');
    fakeProcess.emit('SIGHUP');
    expect([handler.signal.aborted, hasExited()]).toEqual([true, false]);

    fakeProcess.emit('SIGINT');

    expect(hasExited()).toBe(true);
  });

  it('is ignored if it is npm forwarding the same Ctrl-C', async () => {
    const npm = spawn('sleep', ['600'], { argv0: 'npm exec corral up', stdio: 'ignore' });
    onTestFinished(() => void npm.kill('SIGKILL'));
    // /proc shows a process's command line only shortly after the process has started.
    await expect.poll(() => readFileSync(`/proc/${npm.pid}/cmdline`, 'utf8')).toMatch(/^npm /);
    const { fakeProcess, hasExited } = createHandler(npm.pid);
    fakeProcess.emit('SIGINT');
    fakeProcess.emit('SIGINT');
    expect(hasExited()).toBe(false);

    fakeProcess.emit('SIGINT');

    expect(hasExited()).toBe(true);
  });
});
