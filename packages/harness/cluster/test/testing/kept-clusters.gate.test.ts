// Lets tests fail with CORRAL_KEEP_ON_FAILURE=1, and checks which clusters are left after vitest has exited.
import { exec } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, expect, it } from 'vitest';
import { Cluster } from '../../src/client/cluster.js';
import { removeAbandonedClusters } from '../../src/client/garbage-collection.js';
import { bootTestCluster } from '../../src/testing/test-cluster.js';
import { testHome } from '../../src/testing/test-home.js';
import { runStoryBeforeAll } from './run-story.js';

const { dir, findResult } = runStoryBeforeAll('kept-clusters.story.ts', {
  CORRAL_KEEP_ON_FAILURE: '1',
});
const failedTitles = ['test', 'sharedTest', 'failoverTest', 'failed boot'];

function listClusterDirs(title: string): readonly string[] {
  const lines = readFileSync(join(dir, 'clusters.jsonl'), 'utf8').trimEnd().split('\n');
  const records = lines.map((line) => JSON.parse(line) as [title: string, dir: string]);
  return records.filter((record) => record[0] === title).map((record) => record[1]);
}

/** Runs the command that the test's error prints after `label`, without Corral on the PATH. */
async function paste(title: string, label: string): Promise<string> {
  const { message } = findResult(title);
  const command = new RegExp(`^ {4}${label} +(.*)$`, 'm').exec(message)?.[1];
  if (command === undefined) throw new Error(`no ${label} command in: ${message}`);
  const env = { PATH: `${join(process.execPath, '..')}:/usr/bin:/bin` };
  return (await promisify(exec)(command, { cwd: '/', env })).stdout;
}

afterAll(async () => {
  for (const title of failedTitles) {
    const name = /kept the cluster (\S+):/.exec(findResult(title).message)?.[1];
    if (name !== undefined) await new Cluster(testHome, name).down();
  }
});

it.for(['test', 'sharedTest', 'failoverTest'])(
  'keeps the cluster of a failed `%s` with its faults, until the printed command removes it',
  async (title) => {
    const [clusterDir = ''] = listClusterDirs(title);
    await removeAbandonedClusters(testHome);

    expect(await Cluster.attach(testHome, basename(clusterDir)).faults()).toHaveLength(1);
    expect(await paste(title, 'status')).toContain(basename(clusterDir));
    expect(await paste(title, 'logs')).toContain('etcd2.service');
    await paste(title, 'remove');
    expect(existsSync(clusterDir)).toBe(false);
  },
);

it('keeps a cluster that failed to boot', async () => {
  await removeAbandonedClusters(testHome);

  expect(await paste('failed boot', 'logs')).toContain('status=1/FAILURE');
});

it.for([
  'test that is expected to fail',
  'test that passes when retried',
  'next sharedTest',
  'next failoverTest',
])('keeps no cluster of the passing "%s"', (title) => {
  const clusterDirs = listClusterDirs(title);

  expect(findResult(title).status).toBe('passed');
  expect(clusterDirs).not.toEqual([]);
  expect(clusterDirs.filter((path) => existsSync(path))).toEqual([]);
});

it.for(['sharedTest', 'failoverTest'])('gives the next `%s` another cluster', (title) => {
  expect(listClusterDirs(`next ${title}`)).not.toEqual(listClusterDirs(title));
});

it('rejects an invalid value before it boots a cluster', async () => {
  await expect(bootTestCluster({}, { CORRAL_KEEP_ON_FAILURE: 'yes' })).rejects.toThrow(
    'CORRAL_KEEP_ON_FAILURE=yes: expected 0 or 1',
  );
});
