// Runs Corral's servers as child processes that are killed when the test finishes.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { poll, systemClock } from '@corral/kit';
import { freePorts } from '@corral/kit/testing';
import { onTestFinished } from 'vitest';

const top = join(import.meta.dirname, '../..');

/** Starts a server that runs until the test finishes, and waits until `url` responds successfully. */
export async function serve(program: string, words: readonly string[], url: string): Promise<void> {
  const server = spawn(process.execPath, [join(top, 'packages', program), ...words], {
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  let said = '';
  server.stderr.on('data', (data: Buffer) => (said = (said + data.toString()).slice(-2_000)));
  const ended = once(server, 'exit');
  onTestFinished(async () => {
    server.kill('SIGKILL');
    await ended;
  });
  await poll(
    async () => {
      if (server.exitCode !== null) throw new Error(`${program} exited: ${said}`);
      return (await fetch(url).catch(() => undefined))?.ok === true ? true : undefined;
    },
    { clock: systemClock, what: `${program} at ${url}`, timeoutMs: 60_000 },
  );
}

/** Starts a single-member cluster and returns its client URL. */
export async function member(folder: string, ...more: string[]): Promise<string> {
  const [client, peer] = await freePorts(2);
  const url = `http://127.0.0.1:${client}`;
  const urls = ['--listen-client-urls', url, '--advertise-client-urls', url];
  const peers = ['--listen-peer-urls', `http://127.0.0.1:${peer}`];
  await serve(
    'kv-raft/bin/etcd2.js',
    ['--data-dir', folder, ...urls, ...peers, ...more],
    `${url}/health`,
  );
  return url;
}
