// Tests that the directories of released versions count as clusters, even if they are incomplete.
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { Cluster } from '../../../src/client/cluster.js';
import { ClusterState, listClusters } from '../../../src/model/state/cluster-state.js';
import { testPlan } from '../../support/plan.js';
import { createTempDir } from '../../support/temp-dir.js';

const corpusDir = join(import.meta.dirname, '../../../../../../e2e/corpus/released');
const archives = readdirSync(corpusDir).filter((name) => name.endsWith('.tar.gz'));
const otherHomes: Readonly<Record<string, string>> = {
  '25f0910b.tar.gz': 'fleet',
  '1746ee59.tar.gz': 'compose/home',
  '0968e5dd.tar.gz': 'compose/home',
  '06fc92a1.tar.gz': 'compose/home',
};

it.each(archives)('recognizes the cluster in %s while it loses its files', (archive) => {
  const dir = createTempDir();
  const home = otherHomes[archive] ?? 'home';
  execFileSync('tar', [
    '-xzf',
    join(corpusDir, archive),
    '-C',
    dir,
    '--exclude=*/member/*/*',
    home,
  ]);
  const state = new ClusterState(join(dir, home), 'kept');

  for (const name of ['plan.json', 'maker', 'proven', 'keeper.log', 'page.json', 'secret']) {
    rmSync(join(state.dir, name), { force: true });
    expect(listClusters(join(dir, home)), `without ${name}`).toEqual(['kept']);
  }
  writeFileSync(join(state.dir, 'notes'), '');
  expect(state.exists).toBe(false);
});

it.each([
  { 'tls/key.pem': 'key', 'discovery/member/wal/0.wal': 'log' },
  { 'ssh/id': 'key', kept: '', proven: '', 'keeper.log': '' },
])("does not take the user's files %j for the remains of a cluster", (files) => {
  const state = new ClusterState(createTempDir(), 'production');
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(state.dir, path)), { recursive: true });
    writeFileSync(join(state.dir, path), text);
  }

  expect(state.ownership).toBe('foreign');
});

describe('removing a cluster', () => {
  it("rejects the user's directory", async () => {
    const cluster = new Cluster(createTempDir(), 'production');
    mkdirSync(join(cluster.folder, 'apps'), { recursive: true });

    await expect(cluster.down()).rejects.toMatchObject({ code: 'E_FOLDER_UNFIT' });
    expect(readdirSync(cluster.folder)).toEqual(['apps']);
  });

  it('does not follow a symlink to its directory', () => {
    const home = createTempDir();
    const [state, link] = [new ClusterState(home, 'a'), new ClusterState(home, 'b')];
    state.createPlan(testPlan({ name: 'a' }), 1);
    symlinkSync('a', link.dir);

    link.remove();

    expect(existsSync(link.dir)).toBe(false);
    expect(readdirSync(state.dir).sort()).toEqual(['maker', 'plan.json']);
  });
});
