// Tests commands that run until SIGINT. Our etcdctl and the real one run as processes against the
// same server, and must print the same output and exit in the same way.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { poll, systemClock } from '@corral/kit';
import { runCorralV2 } from '../support/etcdctl.js';
import { areInstalled, corralEtcd2, realEtcdctl, startServer } from '../support/servers.js';
import type { RunningServer } from '../support/servers.js';

const program = join(import.meta.dirname, '../../bin/etcdctl.js');
const printScript =
  'echo $ETCD_WATCH_MODIFIED_INDEX $ETCD_WATCH_ACTION $ETCD_WATCH_KEY $ETCD_WATCH_VALUE';

let server: RunningServer | undefined;
let firstIndex = '';

beforeAll(async () => {
  server = await startServer(corralEtcd2);
  const endpoints = server.clientUrl;
  const { stdout } = await runCorralV2(['-o', 'json', 'set', '/before', '1'], { endpoints });
  firstIndex = String(
    (JSON.parse(stdout) as { node: { modifiedIndex: number } }).node.modifiedIndex,
  );
  const history = ['set /w/a 1', 'mkdir /w/dir', 'set /w/a 2', 'rm /w/a', 'mk /w/b 3'];
  for (const line of history) await runCorralV2(line.split(' '), { endpoints });
});
afterAll(() => server?.stop());

/** Runs the command and interrupts it once it has printed `lineCount` lines. */
async function runUntilLines(
  command: string,
  args: readonly string[],
  lineCount: number,
): Promise<{
  readonly printed: readonly string[];
  readonly stderr: string;
  readonly exit: unknown;
}> {
  const child = spawn(command, args, {
    stdio: ['ignore', 'pipe', 'pipe'],
    env: {
      PATH: process.env['PATH'],
      ETCDCTL_API: '2',
      ETCDCTL_ENDPOINTS: server?.clientUrl ?? '',
    },
  });
  onTestFinished(() => void child.kill('SIGKILL'));
  let [stdout, stderr] = ['', ''];
  child.stdout.on('data', (chunk: Buffer) => (stdout += chunk.toString('utf8')));
  child.stderr.on('data', (chunk: Buffer) => (stderr += chunk.toString('utf8')));
  await poll(() => (stdout.split('\n').length > lineCount ? true : undefined), {
    what: `${lineCount} lines of ${args.join(' ')}`,
    timeoutMs: 30_000,
    clock: systemClock,
  });
  child.kill('SIGINT');
  const exit = await once(child, 'close');
  // exec-watch does not wait for its programs, so they print in any order.
  return { printed: stdout.trim().split('\n').sort(), stderr, exit };
}

describe.runIf(areInstalled(realEtcdctl))('commands that run until SIGINT', () => {
  it.each<[string, number]>([
    ['watch --forever --after-index FIRST /w/a', 3],
    ['watch --forever --recursive --after-index FIRST /w', 8],
    ['-o json watch --forever --recursive --after-index FIRST /w', 8],
    ['-o extended watch --forever --after-index FIRST /w/a', 21],
    ['exec-watch --after-index=FIRST --recursive /w -- /bin/sh -c PRINT', 4],
    ['exec-watch --after-index=FIRST --recursive /w -- echo a', 4],
    ['cluster-health --forever', 5],
  ])('match the real etcdctl: %s', async (line, lineCount) => {
    const args = line
      .split(' ')
      .map((arg) => arg.replace('FIRST', firstIndex).replace('PRINT', printScript));

    const expected = await runUntilLines(realEtcdctl, args, lineCount);
    const actual = await runUntilLines(process.execPath, [program, ...args], lineCount);

    expect(actual).toEqual(expected);
  });
});
