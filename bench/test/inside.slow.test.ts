// Probes refer to the store's files and methods by name. These tests fail if those names are out of
// date.
import { execFileSync, spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, it } from 'vitest';

const repository = join(import.meta.dirname, '../..');
const hasLoad = ['h2load', 'wrk'].every((name) => spawnSync('which', [name]).status === 0);

function bench(...words: string[]): string {
  const main = join(repository, 'bench/dist/main.js');
  return execFileSync(process.execPath, [main, 'v3-put', ...words], { encoding: 'utf8' });
}

beforeAll(() => {
  const compiler = join(repository, 'node_modules/typescript/bin/tsc');
  const project = join(repository, 'bench/tsconfig.build.json');
  execFileSync(process.execPath, [compiler, '-b', project], { stdio: 'inherit' });
}, 120_000);

it('--trace follows a write from socket to socket through the files that the README lists', () => {
  const page = readFileSync(join(repository, 'packages/kv-raft/src/README.md'), 'utf8');

  const text = bench('--trace');

  const files = new Set(text.match(/(?<= packages\/)[^:\s]+/g));
  const unnamed = [...files].filter(
    (file) => !page.includes(` ${file.replace('kv-raft/src/', '')} `),
  );
  expect(text).toMatch(/^at the follower:\n.* packages\/grpc\/src\/serve\.ts:\d+\n/);
  expect(text).toMatch(/^ +fs\.write$[^]*Chunk\.replace[^]*FrameSender\.sendResponse/m);
  expect(unnamed).toEqual([]);
  const [, line] = /kv-calls\.ts:(\d+)/.exec(text) ?? [];
  const source = readFileSync(
    join(repository, 'packages/kv-raft/src/api/v3/calls/kv-calls.ts'),
    'utf8',
  );
  expect(source.split('\n')[Number(line) - 1]).toContain('member.write<PutResponse>');
}, 120_000);

it.runIf(hasLoad)(
  '--slowest reports the traced calls and the time spent on disk writes',
  () => {
    const text = bench('--slowest', '--rounds', '1', '--seconds', '2');

    expect(text).toMatch(/^[1-9][\d,.]* calls per second traced/);
    expect(text).toMatch(/^disk: its write +(?!0\.00)\d/m);
  },
  120_000,
);
