import { mkdtempSync, rmSync, watch } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { runCommandUnderTest } from '../../src/temporary-cluster/run-command.js';

it('returns when the command exits, without waiting for its background processes', async () => {
  const script = 'setsid sleep 300 & echo $!; exit 3';
  const { code, isHung, output } = await runCommandUnderTest(['sh', '-c', script], {
    cwd: '.',
    env: process.env,
    timeoutMs: 60_000,
    signal: new AbortController().signal,
  });

  // The background process is still running, because it has its own process group.
  process.kill(Number(output[0]?.text));
  expect([code, isHung]).toEqual([3, false]);
});

it("passes the command's PID to an inspector and lets the inspector filter stdout", async () => {
  const events: unknown[] = [];
  const script = 'echo $$; echo probe; echo probe >&2';

  const { output } = await runCommandUnderTest(['sh', '-c', script], {
    cwd: '.',
    env: process.env,
    inspector: {
      attach: (pid) => void events.push(String(pid)),
      detach: () => void events.push('detached'),
      keeps: (line) => line !== 'probe',
      look: () => Promise.resolve(undefined),
    },
    timeoutMs: 60_000,
    signal: new AbortController().signal,
  });

  expect(events).toEqual([expect.any(String), 'detached']);
  expect(output.map(({ text }) => text).sort()).toEqual([events[0], 'probe']);
});

it.each([
  ['before it starts', true],
  ['while it runs and ignores SIGTERM', false],
])('kills a command that is aborted %s', async (_, isAbortedFirst) => {
  const dir = mkdtempSync(join(tmpdir(), 'corral-try-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  const controller = new AbortController();
  if (isAbortedFirst) controller.abort();
  const watcher = watch(dir, () => controller.abort());
  onTestFinished(() => watcher.close());

  const script = "trap '' TERM; touch started; while :; do sleep 1; done";
  const { code, isHung } = await runCommandUnderTest(['sh', '-c', script], {
    cwd: dir,
    env: process.env,
    timeoutMs: 30_000,
    signal: controller.signal,
  });

  expect(code).toBeGreaterThan(128);
  expect(isHung).toBe(false);
});
