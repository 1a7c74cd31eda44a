// Tests the option aliases of `corral try` and the usage error of `--only`.
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { readTryOptions } from '../../src/commands/try/options.js';
import type { Context } from '../../src/context/context.js';
import { runInProcess, createTempHome } from '../run-cli.js';

const home = createTempHome(afterAll);

it.each([
  { runTimeout: '45s', html: 'a.html' },
  { limit: '45s', page: 'a.html' },
])('reads the timeout and the HTML report path from %j', (flags) => {
  const options = readTryOptions({ only: [], ...flags }, { folder: home } as Context);

  expect(options).toMatchObject({ limitMs: 45_000, htmlPath: join(home, 'a.html') });
});

it.each([
  ['--run-timeout', 'soon', /--run-timeout\W+soon/],
  ['--limit', 'soon', /--limit\W+soon/],
  ['--html', '.', /--html \.: not a regular file/],
  ['--page', '.', /--page \.: not a regular file/],
  ['--only', 'refused', /Append\s+-twice/],
])('rejects %s %s with a specific usage error', async (option, value, error) => {
  const { code, stderr } = await runInProcess(['try', option, value, '--', 'true'], { home });

  expect(stderr).toMatch(error);
  expect(code).toBe(2);
});
