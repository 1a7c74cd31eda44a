// Tests `corral logs` and cluster selection on stopped clusters, which exist only as files.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { runInProcess, createTempHome } from '../run-cli.js';
import { writeStoppedCluster } from '../stopped-cluster.js';

const home = createTempHome(afterAll);

beforeAll(() => {
  const clusterDir = writeStoppedCluster(home, 'idle');
  const lines = Array.from({ length: 30 }, (_, i) => `line ${i + 1}\n`);
  writeFileSync(join(clusterDir, 'nodes/n1/log/etcd2.service.log'), lines.join(''));
});

/** Interrupts the command as soon as it starts waiting for more lines. */
async function logs(args: string, screen = false) {
  const interrupt = new AbortController();
  const { code, stdout, stderr } = await runInProcess(
    ['logs', 'n1', '-n', 'idle', ...args.split(' ')],
    {
      home,
      terminal: { screen },
      signal: interrupt.signal,
      onStderr: (text) => {
        if (text.includes('waiting')) interrupt.abort();
      },
    },
  );
  return { code, stderr, lineNumbers: stdout.match(/\d+/g)?.map(Number) ?? [] };
}

const waitingMessage = '"idle" is stopped; waiting for it to start\n';

it.each([
  ['--tail 2', false, 2, ''],
  ['--tail 0', false, 0, ''],
  ['--tail 2 --grep 1', false, 2, ''],
  ['--tail all', true, 30, ''],
  ['--since 9999999999h', false, 30, ''],
  ['-f', false, 30, waitingMessage],
  ['-f --tail 3', false, 3, waitingMessage],
  ['-f', true, 20, `earlier lines omitted; use --tail all to show them\n${waitingMessage}`],
  ['-f --tail all', true, 30, waitingMessage],
  ['-f --since 5m', true, 30, waitingMessage],
])(
  '`corral logs %s` (terminal: %s) shows the last %i lines',
  async (args, screen, count, expectedStderr) => {
    const { code, lineNumbers, stderr } = await logs(args, screen);

    expect(stderr).toBe(expectedStderr);
    expect(lineNumbers).toHaveLength(count);
    if (count > 0 && !args.includes('grep')) expect(lineNumbers.at(-1)).toBe(30);
    expect(code).toBe(args.includes('-f') ? 130 : 0);
  },
);

it('rejects a non-numeric --tail', async () => {
  const { code, stderr } = await logs('--tail few');

  expect(stderr).toContain('--tail few: expected a whole number');
  expect(code).toBe(2);
});

it.each([
  ['status', 'corral status -n one'],
  ['fault kill leader', 'corral fault kill -n one leader'],
  ['etcdctl ls /', 'corral etcdctl -n one ls /'],
  ['down', undefined],
])('with several clusters and no name, "%s" suggests %s', async (args, remedy) => {
  const multiClusterHome = createTempHome(onTestFinished);
  for (const name of ['one', 'two']) writeStoppedCluster(multiClusterHome, name);

  const { stderr } = await runInProcess(args.split(' '), { home: multiClusterHome });

  const [, firstRemedy] = /^.*fix +(corral .* -n .*)$/m.exec(stderr) ?? [];
  expect(firstRemedy).toBe(remedy);
});
