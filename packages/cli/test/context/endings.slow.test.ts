// Tests that an interrupted command removes what it created and heals its faults before it exits.
import { spawn } from 'node:child_process';
import { EventEmitter } from 'node:events';
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { Endings } from '../../src/context/endings.js';
import { hasTerminals, inTerminal } from '../pty.js';
import { asProcess, inProcess, launcher, newHome } from '../run.js';
import type { Ran } from '../run.js';

vi.setConfig({ testTimeout: 90_000, hookTimeout: 60_000 });

if (!hasTerminals)
  console.log('skipped: testing closed terminals requires script(1) from util-linux');
const hungUp = 129;

const undo: (() => void)[] = [];
const home = newHome((one) => undo.push(one));
/** A low request rate is enough, because these tests are not about the responses. */
const check = ['check', 'run', '--time', '60s', '--rate', '20', '--faults'];
/** Commands that the test does not interrupt run in this process, which is faster. */
const corral = (...words: readonly string[]): Promise<Ran> => inProcess(words, { home });

afterAll(async () => {
  await corral('down', '--all');
  for (const one of undo) one();
});

describe('interrupting commands on a running cluster', () => {
  beforeAll(async () => {
    const { code, stderr } = await corral('up', '--workers', '0');
    expect(code, stderr).toBe(0);
  });

  describe.skipIf(!hasTerminals)('closing the terminal', () => {
    it('stops check run cleanly and restarts the killed leader', async () => {
      const words = [...check, 'kill', '--out', join(home, 'closed')];
      const terminal = inTerminal(words, { home, onEnd: onTestFinished });
      await terminal.shows(/ kill +[1-9]/);

      terminal.close();

      expect(await terminal.ended()).toBe(hungUp);
      expect((await corral('status')).stdout).toMatch(/^HEALTHY/);
      const { stdout } = await corral('check', 'report', 'closed');
      expect(stdout).toMatch(/^PASS .*\n acknowledged writes lost +0 of [1-9]/);
    });

    it('stops logs -f at its next line of output', async () => {
      const terminal = inTerminal(['logs', '-f'], { home, onEnd: onTestFinished });
      await terminal.shows(/n\d /);

      terminal.close();
      appendFileSync(join(home, 'clusters/default/nodes/n1/log/etcd2.service.log'), 'more\n');

      expect(await terminal.ended()).toBe(hungUp);
    });
  });

  it('aborts check run with exit code 141 when its progress pipe is closed', async () => {
    const words = [...check, 'slow', '--out', join(home, 'unread')];
    const line = `'${launcher}' ${words.join(' ')} 2>&1 | head -2; echo \${PIPESTATUS[0]}`;

    const { stdout } = await asProcess(['-c', line], { home, by: ['bash'] });

    expect(stdout).toMatch(/^141$/m);
    expect((await corral('status')).stdout).toMatch(/^HEALTHY/);
  });
});

it.skipIf(!hasTerminals)('undoes up when its terminal is closed', async () => {
  const terminal = inTerminal(['up', 'half', '--central', '1', '--workers', '0'], {
    home,
    onEnd: onTestFinished,
  });
  await terminal.shows(/discovery/);

  terminal.close();

  expect(await terminal.ended()).toBe(hungUp);
  expect(existsSync(join(home, 'clusters', 'half'))).toBe(false);
});

it('keeps the cluster if nothing reads the result of up', async () => {
  const line = `'${launcher}' up unread --central 1 --workers 0 | true`;

  const { stderr } = await asProcess(['-c', line], { home, by: ['bash'] });

  expect(stderr).not.toContain('is removed');
  expect((await corral('status', '--name', 'unread')).stdout).toMatch(/^HEALTHY/);
});

describe('a second signal', () => {
  type Fake = EventEmitter & { readonly exit: (code: number) => void };

  function endingsOf(ppid = 0): {
    readonly fake: Fake;
    readonly endings: Endings;
    left: () => boolean;
  } {
    const exit = vi.fn();
    const stream = Object.assign(new EventEmitter(), { write: () => true });
    const streams = { stdin: stream, stdout: stream, stderr: stream };
    const fake = Object.assign(new EventEmitter(), { ppid, exit, ...streams });
    const endings = new Endings({
      process: fake as unknown as NodeJS.Process,
      ignoresHangUp: false,
    });
    return { fake, endings, left: () => exit.mock.calls.length > 0 };
  }

  it('exits immediately, unless it is a repeated SIGHUP', () => {
    const { fake, endings, left } = endingsOf();
    fake.emit('SIGHUP');
    fake.emit('SIGHUP');
    expect([endings.signal.aborted, left()]).toEqual([true, false]);

    fake.emit('SIGINT');

    expect(left()).toBe(true);
  });

  it('is ignored if it is the Ctrl-C that npm forwards', async () => {
    const npm = spawn('sleep', ['600'], { argv0: 'npm exec corral up', stdio: 'ignore' });
    onTestFinished(() => void npm.kill('SIGKILL'));
    // /proc shows a process's command line only shortly after the process has started.
    await expect.poll(() => readFileSync(`/proc/${npm.pid}/cmdline`, 'utf8')).toMatch(/^npm /);
    const { fake, left } = endingsOf(npm.pid);
    fake.emit('SIGINT');
    fake.emit('SIGINT');
    expect(left()).toBe(false);

    fake.emit('SIGINT');

    expect(left()).toBe(true);
  });
});
