// Runs a large-request benchmark with few keys, to check that all of its requests succeed.
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeAll, expect, it, onTestFinished } from 'vitest';
import { largeRequestBenchmarks } from '../src/benchmarks/large-requests.js';
import { createCorralSide } from '../src/harness/bench-cluster.js';
import type { Side } from '../src/harness/bench-cluster.js';

const repoRoot = join(import.meta.dirname, '../..');
const compiler = join(repoRoot, 'node_modules/typescript/bin/tsc');
const hasH2load = spawnSync('h2load', ['--version']).status === 0;
const withoutV2: Side = {
  name: 'other',
  program: [process.execPath, join(repoRoot, 'packages/kv-raft/bin/etcd.js')],
  v3Flags: [],
};

beforeAll(() => {
  const project = join(repoRoot, 'bench/tsconfig.build.json');
  execFileSync(process.execPath, [compiler, '-b', project], { stdio: 'inherit' });
});

it.runIf(hasH2load)(
  'the `v3-large-changes` benchmark sends the same requests to both clusters and measures them',
  async () => {
    const benchmark = largeRequestBenchmarks.find(({ id }) => id === 'v3-large-changes');
    const dir = mkdtempSync(join(tmpdir(), 'corral-bench-'));
    onTestFinished(() => rmSync(dir, { recursive: true, force: true, maxRetries: 9 }));
    const logLines: string[] = [];

    const metrics = await benchmark!.run({
      sides: [createCorralSide('one', repoRoot), withoutV2],
      dir,
      rounds: 1,
      seconds: 0.1,
      scale: 0.001,
      log: (text) => logLines.push(text),
      getSharedClusters: () =>
        Promise.reject(new Error('this benchmark must not use the shared clusters')),
    });

    expect(logLines.flatMap((text) => /^\w+: transaction .*: \d+ x/.exec(text) ?? [])).toEqual([
      'one: transaction of 10,000 operations: 30 x',
      'other: transaction of 10,000 operations: 30 x',
    ]);
    const valuesByName = new Map(metrics.map(({ what: name, values }) => [name, values]));
    expect(valuesByName.get('snapshot for a new member')).toEqual([
      [expect.any(Number)],
      [expect.any(Number)],
    ]);
    for (const { what: name, values } of metrics) {
      if (!name.startsWith('elections'))
        expect(Math.min(...values.flat()), name).toBeGreaterThan(0);
    }
  },
  180_000,
);
