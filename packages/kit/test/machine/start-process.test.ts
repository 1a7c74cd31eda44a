import { once } from 'node:events';
import { expect, it, onTestFinished } from 'vitest';
import { startProcess } from '../../src/machine/start-process.js';
import { identifyProcess, isRunning } from '../../src/processes/process-table.js';

/** Starts a script that prints a line once it is ready. Its pipe stays open while any of its processes is alive. */
async function startScript(script: string, group?: { readonly graceMs: number }) {
  const controller = new AbortController();
  const { child, exited } = startProcess(['/bin/sh', '-c', script], {
    stdio: ['ignore', 'pipe', 'ignore'],
    signal: controller.signal,
    ...(group && { group }),
  });
  await once(child.stdout, 'data');
  return { exited, abort: () => controller.abort() };
}

it.each([
  ['exit 3', { code: 3, status: 3 }],
  ['kill -TERM $$', { code: null, status: 143 }],
])('reports how `%s` has ended', async (script, expected) => {
  const { exited } = await startScript(`echo; ${script}`);

  expect(await exited).toEqual(expected);
});

it('rejects if the program does not exist', async () => {
  const { exited } = startProcess(['/no/such/program'], { stdio: ['ignore', 'pipe', 'pipe'] });

  await expect(exited).rejects.toMatchObject({ code: 'ENOENT' });
});

it('rejects when a program without a group is aborted', async () => {
  const { exited, abort } = await startScript('echo; exec sleep 600');

  abort();

  await expect(exited).rejects.toMatchObject({ name: 'AbortError' });
});

it('terminates the background processes of an aborted group', async () => {
  const { exited, abort } = await startScript('(echo; exec sleep 600) & wait', {
    graceMs: 600_000,
  });

  abort();

  expect(await exited).toEqual({ code: null, status: 143 });
});

it('kills an aborted group that ignores SIGTERM', async () => {
  const { exited, abort } = await startScript('trap "" TERM; sleep 600 & echo; wait', {
    graceMs: 1,
  });

  abort();

  expect(await exited).toEqual({ code: null, status: 137 });
});

it('kills a background process that ignores SIGTERM and holds no pipe', async () => {
  const controller = new AbortController();
  const script = `sh -c 'trap "" TERM; echo $$; exec sleep 600 >/dev/null' & wait`;
  const { child, exited } = startProcess(['/bin/sh', '-c', script], {
    stdio: ['ignore', 'pipe', 'ignore'],
    signal: controller.signal,
    group: { graceMs: 600_000 },
  });
  const background = identifyProcess(Number(String(await once(child.stdout, 'data'))));
  onTestFinished(() => {
    if (isRunning(background)) process.kill(background.pid, 'SIGKILL');
  });

  controller.abort();
  await exited;

  await expect.poll(() => isRunning(background), { timeout: 10_000 }).toBe(false);
});
