import { mkdtempSync, rmSync, watch } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { isAlive } from '@corral/kit';
import type { RunProcesses } from '@corral/kit';
import { expect, it, onTestFinished } from 'vitest';
import { runCommandUnderTest } from '../../src/temporary-cluster/run-command.js';

it('returns when the command exits, without waiting for the detached processes that it keeps', async ({
  skip,
}) => {
  skip(process.platform !== 'linux', 'only Linux has the setsid command');
  const script = 'echo $(setsid sh -c "echo \\$\\$; exec sleep 300 >&2" &); exit 3';
  const kept: RunProcesses[] = [];
  const { code, isHung, output } = await runCommandUnderTest(['sh', '-c', script], {
    cwd: '.',
    env: process.env,
    keepDetached: (processes) => void kept.push(processes),
    timeoutMs: 60_000,
    signal: new AbortController().signal,
  });

  const isHelperAlive = isAlive(Number(output[0]?.text));
  await kept[0]?.kill();
  expect([code, isHung, isHelperAlive]).toEqual([3, false, true]);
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
