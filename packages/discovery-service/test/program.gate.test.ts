// Tests the service over TLS, and the program's environment, output and exit codes.
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { request } from 'node:https';
import type { Socket } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { createTestAuthority } from '@corral/kit/testing';
import { describe, expect, it, onTestFinished } from 'vitest';
import {
  makeTestDir,
  sendRequest,
  startHttpsStore,
  startService,
  waitUntil,
} from './support/fixture.js';

describe('over TLS', () => {
  it('serves with a certificate, and rejects one that does not match its key', async () => {
    const ca = createTestAuthority(makeTestDir());
    const [firstPair, secondPair] = ['one', 'two'].map((name) => {
      const { cert, key } = ca.issue(name);
      return { cert: readFileSync(cert, 'utf8'), key: readFileSync(key, 'utf8') };
    });
    const { url, plainUrl } = await startService({
      tls: firstPair!,
      plain: { host: '127.0.0.1', port: 0 },
    });

    const clientRequest = request(`${url}/new`, { ca: readFileSync(ca.cert), agent: false }).end();
    const [response] = (await once(clientRequest, 'response')) as [IncomingMessage];
    const token = await text(response);
    const mismatched = startService({ tls: { cert: firstPair!.cert, key: secondPair!.key } });

    expect(token.startsWith(`${url}/`)).toBe(true);
    expect(url.startsWith('https://')).toBe(true);
    expect(plainUrl).toMatch(/^http:/);
    expect((await sendRequest(plainUrl ?? '', new URL(token).pathname)).status).toBe(200);
    await expect(mismatched).rejects.toMatchObject({ code: 'E_DISCOVERY_FLAGS' });
  });
});

describe('the program', () => {
  function startProgram(args: readonly string[], env: NodeJS.ProcessEnv = {}) {
    const bin = join(import.meta.dirname, '../bin/discovery-service.js');
    const child = spawn(process.execPath, [bin, '--addr=127.0.0.1:0', ...args], {
      cwd: makeTestDir(),
      env,
      stdio: ['ignore', 'pipe', 'pipe', 'pipe'],
    });
    const output = { stdout: '', stderr: '' };
    for (const stream of ['stdout', 'stderr'] as const)
      child[stream]?.on('data', (chunk: Buffer) => (output[stream] += chunk.toString()));
    const exitCode = once(child, 'close').then(() => child.exitCode);
    onTestFinished(async () => {
      child.kill('SIGKILL');
      await exitCode;
    });
    return { child, output, exitCode };
  }

  async function startServingProgram(args: readonly string[], env: NodeJS.ProcessEnv = {}) {
    const program = startProgram(args, env);
    const readyPattern = /service is ready.*"url":"([^"]+)"/;
    await waitUntil(() => readyPattern.test(program.output.stderr));
    const [, url = ''] = readyPattern.exec(program.output.stderr) ?? [];
    return { ...program, url };
  }

  it.each([
    [['--help'], 0, 'stdout', 'usage: discovery-service'],
    [['--addr=x'], 2, 'stderr', 'discovery-service: --addr x is not'],
    [['--token=a=1', '--token=a=3'], 1, 'stderr', 'discovery-service: token a exists'],
  ] as const)('with %j, exits with %i', async (args, code, stream, message) => {
    const { output, exitCode } = startProgram(args);

    expect(await exitCode).toBe(code);
    expect(output[stream]).toContain(message);
  });

  it.each(['SIGTERM', 'SIGINT'] as const)('serves until %s, and exits with 0', async (signal) => {
    const { child, url, exitCode } = await startServingProgram(['--token=a=1']);
    expect((await sendRequest(url, '/a')).status).toBe(200);

    child.kill(signal);

    expect(await exitCode).toBe(0);
  });

  it('trusts the CA in SSL_CERT_FILE for an https store', async () => {
    const store = await startHttpsStore();

    const { url } = await startServingProgram([`--etcd=${store.url}`], {
      SSL_CERT_FILE: store.caFile,
    });

    // A long poll has no timeout, which a busy machine could exceed.
    expect((await sendRequest(url, '/mine?wait=true')).body).toBe('stored');
  });

  it('reports its readiness to its owner, and exits with 1 when the owner is gone', async () => {
    const { child, exitCode } = await startServingProgram([], { CORRAL_HELD_PIPE: '3' });
    const ownerPipe = child.stdio[3] as Socket;

    ownerPipe.end();

    expect([await text(ownerPipe), await exitCode]).toEqual(['READY=1\n', 1]);
  });

  it('exits with 1 and says why if its embedded store fails', async ({ skip }) => {
    const prlimit = '/usr/bin/prlimit';
    skip(!existsSync(prlimit), `a failing store is not tested here: there is no ${prlimit}`);
    const { child, url, output, exitCode } = await startServingProgram([]);

    execFileSync(prlimit, [`--pid=${child.pid}`, '--fsize=0']);
    // The program may exit before it responds.
    await Promise.allSettled([sendRequest(url, '/new')]);

    expect(await exitCode).toBe(1);
    expect(output.stderr).toMatch(/^discovery-service: .*EFBIG/m);
  });
});
