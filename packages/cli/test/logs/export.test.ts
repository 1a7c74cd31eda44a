// Tests `corral logs --export` on a stopped cluster, which exists only as files.
import {
  existsSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { rotateLog } from '@corral/kit';
import { expect, it, onTestFinished } from 'vitest';
import { createTempHome, runInProcess } from '../run-cli.js';
import { writeStoppedCluster } from '../stopped-cluster.js';

function createFixture(files: Readonly<Record<string, string | Buffer>> = {}) {
  const home = createTempHome(onTestFinished);
  const clusterDir = writeStoppedCluster(home, 'idle');
  for (const [path, data] of Object.entries(files)) writeFileSync(join(clusterDir, path), data);
  const out = join(home, 'out');
  return {
    clusterDir,
    out,
    run: (...args: readonly string[]) =>
      runInProcess(['logs', '--export', 'out', ...args], { home }),
    read: (path: string) => readFileSync(join(out, path), 'latin1'),
  };
}

it("copies a unit's log byte for byte, apart from its secrets", async () => {
  const text = `password=mine\n\n\u00ff\r\n${'x'.repeat(300_000)}`;
  const { run, read, out } = createFixture({
    'nodes/n1/log/web@a:1.service.log': Buffer.from(text, 'latin1'),
    'nodes/n1/log/quiet.service.log': '',
  });
  mkdirSync(out);

  const { code, stderr } = await run('idle');

  expect(code, stderr).toBe(0);
  expect(read('nodes/n1/web@a_1.service.log')).toBe(text.replace('mine', '(not shown)'));
  expect(read('nodes/n1/quiet.service.log')).toBe('');
});

it('joins the parts of a rotated log', async () => {
  const path = 'nodes/n1/log/web.service.log';
  const { run, read, clusterDir } = createFixture({ [path]: 'old\n'.repeat(100) });
  rotateLog(join(clusterDir, path), 40);
  writeFileSync(join(clusterDir, path), 'new\n');

  await run();

  expect(read('nodes/n1/web.service.log')).toMatch(/^-- \d+ bytes were dropped.*\n(old\n)+new\n$/);
});

it("omits secrets from the daemon's log and the events, and Corral's tokens from all logs", async () => {
  const tokens = 'own-hunter2 public-hunter2 page-hunter2 socket-hunter2';
  const event = { id: 1, at: 0, kind: 'rollout', text: 'initial-cluster-token=hunter2' };
  const entries = [
    { level: 'info', msg: 'cluster event', event },
    { level: 'info', msg: 'ready', tokens: ['hunter2'] },
    { level: 'warn', msg: 'cannot decode hunter2', node: 'n1' },
    { level: 'info', msg: 'skipped unit', node: 'n1', unit: 'a.service', reason: 'hunter2' },
    { level: 'error', msg: 'the cluster daemon exits', reason: 'the boot failed: hunter2' },
    { level: 'error', msg: 'a call failed', error: 'GET http://root:hunter2@n1' },
  ];
  const { run, read } = createFixture({
    'page.json': '{"port":1,"token":"page-hunter2"}',
    secret: 'socket-hunter2',
    'keeper.log': [...entries.map((entry) => JSON.stringify(entry)), tokens].join('\n'),
    'nodes/n1/log/etcd2.service.log': tokens,
  });

  await run();

  for (const path of ['daemon.log', 'events.jsonl', 'nodes/n1/etcd2.service.log']) {
    expect(read(path)).toContain('(not shown)');
    expect(read(path)).not.toContain('hunter2');
  }
  expect(read('daemon.log')).toContain('"msg":"skipped unit","node":"n1","unit":"a.service"');
});

it.each([
  ['read', 'EISDIR', (path: string) => mkdirSync(join(path, 'entry'), { recursive: true })],
  ['opened', 'ELOOP', (path: string) => symlinkSync(path, path)],
])('saves the rest and fails if a log cannot be %s', async (_, cause, breakLog) => {
  const { run, read, clusterDir } = createFixture({ 'nodes/n1/log/web.service.log': 'kept\n' });
  breakLog(join(clusterDir, 'nodes/n1/log/broken.log'));

  const { code, stderr } = await run();

  expect(code).toBe(1);
  expect(stderr).toContain('lacks the log of broken on n1');
  expect(read('errors.txt')).toContain(`the log of broken on n1: ${cause}`);
  expect(read('nodes/n1/web.service.log')).toBe('kept\n');
  expect(JSON.parse(read('status.json'))).toMatchObject({ state: 'stopped' });
});

it('leaves a directory alone that is not empty', async () => {
  const { run, out } = createFixture();
  mkdirSync(join(out, '.mine'), { recursive: true });

  expect((await run()).stderr).toContain('is not empty');
  expect(readdirSync(out)).toEqual(['.mine']);
});

it('explains that it cannot export to a file', async () => {
  const { run, out } = createFixture();
  writeFileSync(out, '');

  expect((await run()).stderr).toContain(`cannot export logs to ${out}`);
});

it.each(['n1', '-f', '--unit=fleet', '--tail=1', '--no-events', '--export='])(
  'rejects %s',
  async (arg) => {
    const { run, out } = createFixture();

    expect((await run(arg)).code).toBe(2);
    expect(existsSync(out)).toBe(false);
  },
);
