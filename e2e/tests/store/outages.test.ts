// Tests two parts of `npx nx outages`: comparing what the clients of etcd and Corral observed
// during an outage, and choosing the etcd binary.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { findNewestEtcd } from '@corral/kit/testing';
import { expect, it, onTestFinished } from 'vitest';
import { compareObservations, formatTable } from '../../tools/outages/compare.js';
import type { Outcome, Observations } from '../../tools/outages/outage.js';

const timedOut: Outcome = { result: '14 etcdserver: request timed out', ms: 7_000 };
const ok: Outcome = { result: 'ok', ms: 1_200 };

function makeObservations(...outcomes: readonly Outcome[]): Observations {
  return new Map([['kill: v3 put at a follower', outcomes]]);
}

it.each([
  ['treats identical outcomes as similar', [timedOut, ok], [timedOut, ok], true],
  [
    'treats the same outcomes in different proportions as similar',
    [timedOut, timedOut, timedOut, ok],
    [timedOut, ok, ok, ok],
    true,
  ],
  [
    'ignores an outcome that few clients observed',
    [ok, ok, ok, ok, ok, ok],
    [ok, ok, ok, ok, ok, timedOut],
    true,
  ],
  ['treats an error and a success as different', [timedOut, timedOut], [ok, ok], false],
  ['treats a much faster outcome as different', [ok, ok], [{ ...ok, ms: 100 }], false],
  ['treats a slightly faster outcome as similar', [ok, ok], [{ ...ok, ms: 700 }], true],
])('%s', (_title, firstOutcomes, secondOutcomes, isSimilar) => {
  const [row] = compareObservations(
    makeObservations(...firstOutcomes),
    makeObservations(...secondOutcomes),
  );

  expect(row?.isSimilar).toBe(isSimilar);
});

it('formats a table of the most frequent outcomes and their durations', () => {
  const rows = compareObservations(makeObservations(timedOut, ok), makeObservations(ok));

  expect(formatTable(rows, ['etcd', 'corral'])).toBe(`| outage: client | etcd | corral | alike |
| --- | --- | --- | --- |
| kill: v3 put at a follower | 50 % request timed out after 7.0 s; 50 % ok after 1.2 s | ok after 1.2 s | yes |
`);
});

it("picks the newest real etcd on PATH and skips Corral's own", () => {
  const tempDir = mkdtempSync(join(tmpdir(), 'corral-newest-'));
  onTestFinished(() => rmSync(tempDir, { recursive: true }));
  const installFakeEtcd = (version: string, goVersion: string): string => {
    const dir = join(tempDir, version);
    mkdirSync(dir);
    const versionOutput = `etcd Version: ${version}\nGo Version: ${goVersion}`;
    writeFileSync(join(dir, 'etcd'), `#!/bin/sh\necho '${versionOutput}'\n`, { mode: 0o755 });
    return dir;
  };
  const oldEtcdDir = installFakeEtcd('3.5.9', 'go1.19');
  const path = [
    tempDir,
    oldEtcdDir,
    installFakeEtcd('3.5.30', 'go1.24'),
    installFakeEtcd('3.6.0', 'none'),
  ].join(':');

  const newest = findNewestEtcd(path);

  expect(newest).toEqual({ version: '3.5.30', hasV2: true, path: `${tempDir}/3.5.30:${path}` });
  expect(findNewestEtcd(installFakeEtcd('3.6.14', 'go1.24')).hasV2).toBe(false);
  expect(() => findNewestEtcd(tempDir)).toThrow('there is no real etcd on PATH');
});
