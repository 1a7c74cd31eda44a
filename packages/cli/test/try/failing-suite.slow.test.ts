import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { createTempHome, runInProcess } from '../run-cli.js';

/** Searches two concurrent tests that fail unless `startedMin` tests have started. Stops at the fallback. */
async function searchSuite(startedMin: number): Promise<string> {
  const home = createTempHome(onTestFinished);
  writeFileSync(
    join(home, 'a.test.mjs'),
    `import { describe, it } from 'node:test';
    let started = 0;
    describe('shop', { concurrency: true }, () => {
      for (const name of ['buys', 'sells']) it(name, async () => {
        started += 1;
        await fetch(process.env.CORRAL_URL + '/v3/kv/put', { method: 'POST', body: '{"key":"YQ=="}' });
        if (started < ${startedMin}) throw new Error('no partner');
      });
    });`,
  );
  const controller = new AbortController();
  const args = ['try', '--central', '1', '--', 'node', '--test', 'a.test.mjs'];
  const { stderr } = await runInProcess(args, {
    home,
    signal: controller.signal,
    onStderr(text) {
      if (text.includes('each run executes the whole command')) controller.abort();
    },
  });
  return stderr;
}

it('shows the reason for which all tests fail, and a command that runs them once', async () => {
  const stderr = await searchSuite(3);

  expect(stderr).toMatch(/E_FAILED \(1\) {2}all 2 tests failed .*\n {2}no partner\n/);
  expect(stderr).toContain('corral run --central 1 -- node --test a.test.mjs\n');
});

it('falls back to the whole command if the tests only pass together', async () => {
  expect(await searchSuite(2)).toMatch(/pass as a whole\nno test .* executes the whole command/);
});
