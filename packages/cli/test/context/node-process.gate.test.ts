// Tests how the CLI's process behaves when Node would exit or warn on its own.
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { createTempHome, runAsSubprocess } from '../run-cli.js';
import type { RunResult } from '../run-cli.js';

/** Runs `corral image ls` against a Docker daemon without images, after Node has run `preload`. */
async function listImages(preload: string, nodeOptions = ''): Promise<RunResult> {
  const home = createTempHome(onTestFinished);
  const server = createServer(({ url = '' }, response) => {
    const status = url.includes('/corral/node:') ? 404 : 200;
    response.writeHead(status, { server: 'Docker/29.0.0', 'api-version': '1.52' }).end('[]');
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  writeFileSync(join(home, 'preload.cjs'), preload);
  const environment = {
    DOCKER_HOST: `tcp://127.0.0.1:${(server.address() as AddressInfo).port}`,
    NODE_OPTIONS: `--require=${join(home, 'preload.cjs')} ${nodeOptions}`,
  };
  return runAsSubprocess(['image', 'ls'], { home, environment });
}

it('fails if the command waits for something that can no longer happen', async () => {
  const { code, stderr } = await listImages(
    `const { PassThrough } = require('stream');
    require('http').request = () => Object.assign(new PassThrough(), { setTimeout() {} });`,
  );

  expect(stderr).toContain('E_BUG (10)  the command cannot finish');
  expect(code).toBe(10);
});

it("reaches Docker over TCP without a deprecated API, and without Node's global agent", async () => {
  // With NODE_USE_ENV_PROXY=1, the global agent sends its requests to the proxy.
  const { code, stderr } = await listImages(
    `require('http').globalAgent.addRequest = () => { throw new Error('sent to the proxy'); };`,
    '--pending-deprecation',
  );

  expect(stderr).not.toMatch(/DEP0169|proxy/);
  expect(code).toBe(0);
});
