// Tests that the directories of released versions count as clusters, even if they are incomplete.
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { Cluster } from '../../../src/client/cluster.js';
import { ClusterState, listClusters } from '../../../src/model/state/cluster-state.js';
import { testPlan } from '../../support/plan.js';
import { createTempDir } from '../../support/temp-dir.js';

const corpusDir = join(import.meta.dirname, '../../../../../e2e/corpus/released');
const archives = readdirSync(corpusDir).filter((name) => name.endsWith('.tar.gz'));

it.each(archives)('recognizes the cluster in %s while it loses its files', (archive) => {
  const dir = createTempDir();
  execFileSync('tar', [
    '-xzf',
    join(corpusDir, archive),
    '-C',
    dir,
    '--exclude=*/member/*/*',
    'home',
  ]);
  const state = new ClusterState(join(dir, 'home'), 'kept');

  for (const name of ['plan.json', 'maker', 'proven', 'keeper.log', 'page.json', 'secret']) {
    rmSync(join(state.dir, name), { force: true });
    expect(listClusters(join(dir, 'home')), `without ${name}`).toEqual(['kept']);
  }
  writeFileSync(join(state.dir, 'notes'), '');
  expect(state.exists).toBe(false);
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
