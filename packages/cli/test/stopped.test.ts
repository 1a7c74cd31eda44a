// Tests `corral logs` and cluster selection on stopped clusters, which exist only as files.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { inProcess, newHome } from './run.js';

const home = newHome(afterAll);

function writeStopped(home: string, name: string): string {
  const folder = join(home, 'clusters', name);
  const cloudConfig = { file: 'own.yaml', text: '#cloud-config\n' };
  const node = { name: 'n1', role: 'central', number: 1, address: '127.7.0.1', cloudConfig };
  const nodes = [{ ...node, environment: {}, store: {} }];
  mkdirSync(join(folder, 'nodes/n1/log'), { recursive: true });
  const plan = { schema: 1, name, number: 7, size: 1, nodes };
  writeFileSync(join(folder, 'plan.json'), JSON.stringify(plan));
  return folder;
}

beforeAll(() => {
  const folder = writeStopped(home, 'idle');
  const lines = Array.from({ length: 30 }, (_, i) => `line ${i + 1}\n`);
  writeFileSync(join(folder, 'nodes/n1/log/etcd2.service.log'), lines.join(''));
});

/** Runs `corral logs` with `args`, and interrupts it as soon as it starts waiting for more lines. */
async function logs(words: string, screen = false) {
  const end = new AbortController();
  const { code, stdout, stderr } = await inProcess(
    ['logs', 'n1', '-n', 'idle', ...words.split(' ')],
    {
      home,
      terminal: { screen },
      signal: end.signal,
      onStderr: (text) => {
        if (text.includes('waiting')) end.abort();
      },
    },
  );
  return { code, stderr, shown: stdout.match(/\d+/g)?.map(Number) ?? [] };
}

const waits = '"idle" is stopped; waiting for it to start\n';

it.each([
  ['--tail 2', false, 2, ''],
  ['--tail 0', false, 0, ''],
  ['--tail 2 --grep 1', false, 2, ''],
  ['--tail all', true, 30, ''],
  ['--since 9999999999h', false, 30, ''],
  ['-f', false, 30, waits],
  ['-f --tail 3', false, 3, waits],
  ['-f', true, 20, `earlier lines omitted; use --tail all to show them\n${waits}`],
  ['-f --tail all', true, 30, waits],
  ['-f --since 5m', true, 30, waits],
])('logs %s (terminal: %s) shows the last %i lines', async (words, screen, count, said) => {
  const { code, shown, stderr } = await logs(words, screen);

  expect(stderr).toBe(said);
  expect(shown).toHaveLength(count);
  if (count > 0 && !words.includes('grep')) expect(shown.at(-1)).toBe(30);
  expect(code).toBe(words.includes('-f') ? 130 : 0);
});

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
])('with several clusters and no name, "%s" suggests %s', async (words, remedy) => {
  const several = newHome(onTestFinished);
  for (const name of ['one', 'two']) writeStopped(several, name);

  const { stderr } = await inProcess(words.split(' '), { home: several });

  const [, first] = /^.*fix +(corral .* -n .*)$/m.exec(stderr) ?? [];
  expect(first).toBe(remedy);
});
