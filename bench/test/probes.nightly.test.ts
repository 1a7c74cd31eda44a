// The benchmark probes refer to the store's files and methods by name. These tests fail if those
// names are out of date.
import { execFileSync, spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, it } from 'vitest';

const repoRoot = join(import.meta.dirname, '../..');
const hasLoadGenerators = ['h2load', 'wrk'].every(
  (name) => spawnSync('which', [name]).status === 0,
);

function runBench(...args: string[]): string {
  const main = join(repoRoot, 'bench/dist/main.js');
  return execFileSync(process.execPath, [main, 'v3-put', ...args], { encoding: 'utf8' });
}

beforeAll(() => {
  const compiler = join(repoRoot, 'node_modules/typescript/bin/tsc');
  const project = join(repoRoot, 'bench/tsconfig.build.json');
  execFileSync(process.execPath, [compiler, '-b', project], { stdio: 'inherit' });
}, 120_000);

it('`--trace` shows the code path of a write, and the kv-raft README lists every file on that path', () => {
  const readme = readFileSync(join(repoRoot, 'packages/kv-raft/src/README.md'), 'utf8');

  const output = runBench('--trace');

  const files = new Set(output.match(/(?<= packages\/)[^:\s]+/g));
  const undocumentedFiles = [...files].filter(
    (file) => !readme.includes(` ${file.replace('kv-raft/src/', '')} `),
  );
  expect(output).toMatch(/^at the follower:\n.* packages\/etcd\/grpc\/src\/serve\.ts:\d+\n/);
  expect(output).toMatch(/^ +fs\.write$[^]*Chunk\.replace[^]*FrameSender\.sendResponse/m);
  expect(undocumentedFiles).toEqual([]);
  const [, line] = /kv-calls\.ts:(\d+)/.exec(output) ?? [];
  const source = readFileSync(
    join(repoRoot, 'packages/kv-raft/src/api/v3/calls/kv-calls.ts'),
    'utf8',
  );
  expect(source.split('\n')[Number(line) - 1]).toContain('member.write<PutResponse>');
}, 120_000);

it.runIf(hasLoadGenerators)(
  '`--slowest` reports the traced calls and the time spent on disk writes',
  () => {
    const output = runBench('--slowest', '--rounds', '1', '--seconds', '2');

    expect(output).toMatch(/^[1-9][\d,.]* calls per second traced/);
    expect(output).toMatch(/^disk: its write +(?!0\.00)\d/m);
  },
  120_000,
);
