// Tests `corral cloud-config serve`.
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { poll, systemClock } from '@corral/kit';
import { expect, it, onTestFinished } from 'vitest';
import { runInProcess, createTempHome } from '../run-cli.js';
import type { RunResult } from '../run-cli.js';

/** Starts the validator, runs `whileServing` once it is ready, and then interrupts it. */
async function serve(
  args: readonly string[],
  { PATH = '/nowhere', whileServing = () => Promise.resolve() } = {},
): Promise<RunResult> {
  const interrupt = new AbortController();
  let work = Promise.resolve();
  const result = await runInProcess(['cloud-config', 'serve', '--port', '0', ...args], {
    home: createTempHome(onTestFinished),
    environment: { PATH, DISPLAY: ':0' },
    signal: interrupt.signal,
    onStderr: (text) => {
      if (text.includes('press Ctrl-C to stop it'))
        work = whileServing().finally(() => interrupt.abort());
    },
  });
  await work;
  return result;
}

it('opens the page in a browser and serves it until Ctrl-C', async () => {
  const binDir = createTempHome(onTestFinished);
  const urlFile = join(binDir, 'opened-url');
  const opener = `#!/bin/sh\necho "$1" >'${urlFile}.new' && /bin/mv '${urlFile}.new' '${urlFile}'\n`;
  writeFileSync(join(binDir, 'xdg-open'), opener, { mode: 0o755 });
  let url = '';
  let page = '';
  const { code, stdout } = await serve(['--open'], {
    PATH: binDir,
    whileServing: async () => {
      const read = () => (existsSync(urlFile) ? readFileSync(urlFile, 'utf8').trim() : undefined);
      url = await poll(read, {
        clock: systemClock,
        what: 'the browser to be opened',
        timeoutMs: 30_000,
      });
      page = await (await fetch(url)).text();
    },
  });

  expect(stdout).toBe(`${url}\n`);
  expect(page).toContain('<title>Cloud-config validator</title>');
  expect(code).toBe(130);
  await expect(fetch(url)).rejects.toThrow();
});

it('warns if no browser can be started, and if --host is not a loopback address', async () => {
  const { stderr, stdout } = await serve(['--open', '--host', '0.0.0.0', '-o', 'json']);

  const { url } = JSON.parse(stdout) as { readonly url: string };
  expect(stderr).toContain(`could not start a browser: open ${url} manually`);
  expect(stderr).toContain('warning: anyone who can reach this address can use the validator');
});

it('rejects an invalid port', async () => {
  const { code, stderr } = await serve(['--port', '80a']);

  expect(code).toBe(2);
  expect(stderr).toContain('--port 80a is not a valid port: use a number up to 65535');
});
