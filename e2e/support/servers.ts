// Runs Corral's servers as child processes that are killed when the test finishes.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { poll, systemClock } from '@corral/kit';
import { freePorts } from '@corral/kit/testing';
import { onTestFinished } from 'vitest';

const repoRoot = join(import.meta.dirname, '../..');

/** Starts one of the bundled programs, and resolves when `url` responds successfully. */
export async function startServer(
  program: string,
  args: readonly string[],
  url: string,
): Promise<void> {
  const server = spawn(join(repoRoot, 'dist/bin', program), args, {
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  let stderrTail = '';
  server.stderr.on(
    'data',
    (data: Buffer) => (stderrTail = (stderrTail + data.toString()).slice(-2_000)),
  );
  const exited = once(server, 'exit');
  onTestFinished(async () => {
    server.kill('SIGKILL');
    await exited;
  });
  await poll(
    async () => {
      if (server.exitCode !== null) throw new Error(`${program} exited: ${stderrTail}`);
      return (await fetch(url).catch(() => undefined))?.ok === true ? true : undefined;
    },
    { clock: systemClock, what: `${program} at ${url}`, timeoutMs: 60_000 },
  );
}

/** Starts a single-member cluster and returns its client URL. */
export async function startMember(dataDir: string, ...extraArgs: string[]): Promise<string> {
  const [clientPort, peerPort] = await freePorts(2);
  const url = `http://127.0.0.1:${clientPort}`;
  const clientFlags = ['--listen-client-urls', url, '--advertise-client-urls', url];
  const peerFlags = ['--listen-peer-urls', `http://127.0.0.1:${peerPort}`];
  await startServer(
    'etcd2',
    ['--data-dir', dataDir, ...clientFlags, ...peerFlags, ...extraArgs],
    `${url}/health`,
  );
  return url;
}
