// Checks that a planted bug reaches the programs of a live cluster.
import { readdirSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { expect, it } from 'vitest';
import { runLive } from '../src/live/run-live.js';

it('reports a bug that prevents the boot as `no-boot`, and leaves no files', async ({ skip }) => {
  skip(process.platform !== 'linux', 'process nodes need Linux');
  const from = 'export function quorumSize(size: number): number {';
  const to = `${from} if (size > 0) throw new Error('planted in quorumSize');`;
  const listTempDirs = (): readonly string[] =>
    readdirSync(tmpdir()).filter((name) => name.startsWith(`corral-work.${process.pid}.`));
  const tempDirs = listTempDirs();

  const runs = await runLive(
    { name: 'crash', file: 'etcd/raft/src/quorum.ts', from, to },
    {
      against: 'check',
      runs: 1,
      testFilters: [],
      outDir: undefined,
      environment: process.env,
      signal: new AbortController().signal,
      onRun: () => undefined,
    },
  );

  expect(runs.map(({ outcome }) => outcome)).toEqual(['no-boot']);
  expect(runs[0]?.message).toContain('planted in quorumSize');
  expect(listTempDirs()).toEqual(tempDirs);
});
