// Tests many concurrent calls with h2load, which is built on the HTTP/2 library that curl and
// others use.
import { execFile, spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { reportNotTested } from '@corral/kit/testing';
import { expect, it, onTestFinished } from 'vitest';
import { withPrefix, startServer } from './support/server.js';

const hasH2load = spawnSync('h2load', ['--version']).status === 0;
if (!hasH2load) reportNotTested('h2load is not installed: gRPC calls are not tested with it');

it.skipIf(!hasH2load).each(['/s.S/AtOnce', '/s.S/Later'])(
  'completes all h2load calls to %s, with 16 concurrent calls on each of 4 connections',
  async (path) => {
    const dir = mkdtempSync(join(tmpdir(), 'corral-h2load-'));
    onTestFinished(() => rmSync(dir, { recursive: true, force: true }));
    const bodyFile = join(dir, 'body');
    writeFileSync(bodyFile, withPrefix('request'));
    await using server = await startServer({
      '/s.S/AtOnce': { unary: (request) => request },
      '/s.S/Later': { unary: (request) => Promise.resolve(request) },
    });

    const { stdout } = await promisify(execFile)('h2load', [
      '-n',
      '3000',
      '-c',
      '4',
      '-m',
      '16',
      '-d',
      bodyFile,
      '-H',
      'content-type: application/grpc',
      `http://127.0.0.1:${server.port}${path}`,
    ]);

    expect(stdout).toContain('3000 succeeded, 0 failed, 0 errored, 0 timeout');
    expect(stdout).toContain(`(${3000 * withPrefix('request').length}) data`);
  },
);
