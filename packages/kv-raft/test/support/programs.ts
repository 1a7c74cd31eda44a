// Helpers for running the real etcd and etcdctl, if they are installed.
import { execFile, spawn, spawnSync } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { onTestFailed } from 'vitest';
import { reportNotTested } from '@corral/kit/testing';
import { waitForStartup, temporaryDirectory } from './member.js';
import { loopbackPrefix } from './loopback.js';

/** PATH without this repository's commands. */
const searchPath = (process.env['PATH'] ?? '')
  .split(':')
  .filter((dir) => !dir.includes('node_modules'))
  .join(':');

/** Returns the environment without any etcd or Corral settings that the developer may have. */
export function cleanEnvironment(
  extraVariables: Readonly<Record<string, string>> = {},
): NodeJS.ProcessEnv {
  const inherited = Object.entries(process.env).filter(([name]) => !/^(ETCD|CORRAL_)/.test(name));
  return { ...Object.fromEntries(inherited), PATH: searchPath, ...extraVariables };
}

function isInstalled(program: string): boolean {
  if (readVersion(program).startsWith('3.4.')) return true;
  reportNotTested(`${program} 3.4 is not installed: skipping the tests that need it`);
  return false;
}

/** Returns the program's version, or '' if it is not installed. */
export function readVersion(program: string): string {
  const env = cleanEnvironment({ ETCDCTL_API: '2' });
  const { stdout } = spawnSync(program, ['--version'], { env, encoding: 'utf8' });
  // `stdout` is null if the program does not exist.
  return / (\d+\.\d+\.\d+)/.exec(`${stdout}\n`)?.[1] ?? '';
}

/** Whether etcd and etcdctl 3.4 are installed (Debian packages etcd-server and etcd-client). */
export const hasEtcd = isInstalled('etcd');
export const hasEtcdctl = isInstalled('etcdctl');

export const corralEtcdctl = join(import.meta.dirname, '../../../../node_modules/.bin/etcdctl');

export type RunResult = { readonly code: number; readonly stdout: string; readonly stderr: string };

/** Runs a program to completion. Does not reject on a nonzero exit code. */
export function run(
  program: string,
  args: readonly string[],
  environment: Readonly<Record<string, string>> = {},
): Promise<RunResult> {
  return new Promise((resolve) => {
    const options = { env: cleanEnvironment(environment) };
    execFile(program, args, options, (error, stdout, stderr) => {
      resolve({ code: error === null ? 0 : Number(error.code), stdout, stderr });
    });
  });
}

export async function stopChild(child: ChildProcess, signal: NodeJS.Signals): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return;
  const exited = once(child, 'exit');
  child.kill(signal);
  await exited;
}

/** Appends the end of a server's log to the error of the current test, if that test fails. */
export function reportLogOnFailure(child: ChildProcess): void {
  let log = '';
  child.stderr!.on('data', (data: Buffer) => (log += data.toString('utf8')));
  onTestFailed(({ task }) => {
    const [error] = task.result?.errors ?? [];
    if (error === undefined) return;
    const lastLines = log.trimEnd().split('\n').slice(-30).join('\n');
    error.message += `\n\nEnd of the log of ${child.spawnargs.join(' ')}:\n${lastLines}`;
  });
}

/** Starts a real etcd. The caller must read its stderr, for example with `reportLogOnFailure`. */
export function spawnRealEtcd(args: readonly string[]): ChildProcess {
  return spawn('etcd', args, { stdio: ['ignore', 'ignore', 'pipe'], env: cleanEnvironment() });
}

let etcdsStarted = 0;

/** Starts a real single-member etcd with the v2 API enabled. */
export async function startEtcd(args: readonly string[] = []): Promise<
  AsyncDisposable & {
    readonly url: string;
    readonly peerUrl: string;
    /** The data directory, unless `args` overrides it. Its parent directory is removed on disposal. */
    readonly dataDir: string;
    stop(signal: NodeJS.Signals): Promise<void>;
  }
> {
  const directory = await temporaryDirectory();
  const dataDir = join(directory.path, 'real');
  // Give each etcd its own loopback address instead of a free port, because two that start
  // concurrently could pick the same port.
  const address = `${loopbackPrefix}.${10 + etcdsStarted}`;
  etcdsStarted += 1;
  const url = `http://${address}:2379`;
  const peerUrl = `http://${address}:2380`;
  const child = spawn(
    'etcd',
    [
      '--name',
      'one',
      '--data-dir',
      dataDir,
      '--enable-v2',
      '--listen-client-urls',
      url,
      '--advertise-client-urls',
      'http://127.0.0.1:2379',
      '--listen-peer-urls',
      peerUrl,
      '--initial-advertise-peer-urls',
      peerUrl,
      '--initial-cluster',
      `one=${peerUrl}`,
      '--unsafe-no-fsync',
      // Use short timeouts, so that the member does not wait a second to elect itself.
      '--heartbeat-interval',
      '10',
      '--election-timeout',
      '50',
      ...args,
    ],
    { stdio: 'ignore', env: cleanEnvironment() },
  );
  await waitForStartup(url);
  return {
    url,
    peerUrl,
    dataDir,
    stop: (signal) => stopChild(child, signal),
    async [Symbol.asyncDispose]() {
      await stopChild(child, 'SIGKILL');
      await directory[Symbol.asyncDispose]();
    },
  };
}
