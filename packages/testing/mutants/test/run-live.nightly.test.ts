// Checks that a planted bug reaches the programs of a live cluster.
import { readdirSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { expect, it } from 'vitest';
import { runLive } from '../src/live/run-live.js';
import type { LiveOptions } from '../src/live/run-live.js';

const from = 'export function quorumSize(size: number): number {';
const to = `${from} if (size > 0) throw new Error('planted in quorumSize');`;
const crash = { name: 'crash', file: 'etcd/raft/src/quorum.ts', from, to };
const options: LiveOptions = {
  against: 'check',
  runs: 1,
  testFilters: [],
  outDir: undefined,
  environment: process.env,
  signal: new AbortController().signal,
  onRun: () => undefined,
};

it('reports a bug that prevents the boot as `no-boot`, and leaves no files', async ({ skip }) => {
  skip(process.platform !== 'linux', 'process nodes need Linux');
  const listTempDirs = (): readonly string[] =>
    readdirSync(tmpdir()).filter((name) => name.startsWith(`corral-work.${process.pid}.`));
  const tempDirs = listTempDirs();

  const runs = await runLive(crash, options);

  expect(runs.map(({ outcome }) => outcome)).toEqual(['no-boot']);
  expect(runs[0]?.message).toContain('planted in quorumSize');
  expect(listTempDirs()).toEqual(tempDirs);
});

it('runs every seed with `fresh`, and does not count a failed boot as a catch', async ({
  skip,
}) => {
  skip(process.platform !== 'linux', 'process nodes need Linux');

  const runs = await runLive(crash, { ...options, runs: 2, fresh: { firstSeed: 7 } });

  expect(runs).toMatchObject([
    { seed: 7, outcome: 'error' },
    { seed: 8, outcome: 'error' },
  ]);
  expect(runs[0]?.message).toContain('planted in quorumSize');
});
