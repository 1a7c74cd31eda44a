// How a project is recognized. The CLI's project-cluster.test.ts covers the usual cases through commands.
import { execFileSync } from 'node:child_process';
import {
  mkdirSync,
  mkdtempSync,
  realpathSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import {
  relateToFile,
  withProjectIdentity,
} from '../../../src/model/cluster-file/project-identity.js';
import { findProject, readProjectName } from '../../../src/model/cluster-file/project.js';
import type { ClusterPlan } from '../../../src/model/plan/cluster-plan.js';

const foreignText = 'deps: []\nbuild: x';

/** Returns a function that resolves a path in the new directory. */
function writeFiles(files: Readonly<Record<string, string>>): (path: string) => string {
  const root = realpathSync(mkdtempSync(join(tmpdir(), 'corral-project-')));
  onTestFinished(() => rmSync(root, { recursive: true }));
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text);
  }
  return (path) => join(root, path);
}

/** Like the plans of older releases, it does not identify the file's directory. */
function createPlan(clusterFile: string): ClusterPlan {
  return {
    schema: 1,
    name: 'shop',
    number: 7,
    size: 1,
    nodes: [],
    clusterFile,
  } as unknown as ClusterPlan;
}

describe('the relation of a cluster to a file', () => {
  it.each([
    ['corral.yml', 'renamed'],
    ['staging.yaml', 'orphaned'],
  ])('after %s was renamed to corral.yaml is %s', (oldName, relation) => {
    const at = writeFiles({ [oldName]: '' });
    const plan = withProjectIdentity(createPlan(at(oldName)));
    renameSync(at(oldName), at('corral.yaml'));

    expect(relateToFile(plan, at('corral.yaml'))).toBe(relation);
  });

  it('is unrelated if its own file is beside that file', () => {
    const at = writeFiles({ 'corral.yml': '', 'corral.yaml': '' });
    const plan = withProjectIdentity(createPlan(at('corral.yml')));

    expect(relateToFile(plan, at('corral.yaml'))).toBe('unrelated');
  });

  it('without a recorded identity depends on what is left at the old path', () => {
    const at = writeFiles({ 'old/corral.yaml': '', 'new/corral.yaml': '' });
    const relate = () => relateToFile(createPlan(at('old/corral.yaml')), at('new/corral.yaml'));

    expect(relate()).toBe('unrelated');
    rmSync(at('old'), { recursive: true });
    expect(relate()).toBe('orphaned');
    symlinkSync('new', at('old'));
    expect(relate()).toBe('renamed');
  });

  it('is unrelated to a file whose directory does not exist', () => {
    const at = writeFiles({ 'corral.yaml': '' });
    const plan = withProjectIdentity(createPlan(at('corral.yaml')));

    expect(relateToFile(plan, at('gone/corral.yaml'))).toBe('unrelated');
  });
});

describe('finding a project', () => {
  it("doubts a file that looks like another tool's, until a cluster is created from it", async () => {
    const at = writeFiles({ 'corral.yaml': foreignText, 'home/clusters/shop/maker': '1\n' });
    const path = at('corral.yaml');

    expect(await findProject(at('home'), at('.'))).toEqual({
      path,
      clusters: [],
      isDoubtful: true,
    });
    writeFileSync(at('home/clusters/shop/plan.json'), JSON.stringify(createPlan(path)));
    expect(await findProject(at('home'), at('.'))).toEqual({ path, clusters: ['shop'] });
  });

  it('works from a directory that was deleted', async () => {
    const at = writeFiles({ 'corral.yaml': '' });

    expect(await findProject(at('home'), at('gone'))).toEqual({
      path: at('corral.yaml'),
      clusters: [],
    });
  });
});

describe("a project's name", () => {
  it('is unknown if a merge conflict has left two', async () => {
    const at = writeFiles({ 'corral.yaml': '<<<<<<< a\nname: a\n=======\nname: b\n>>>>>>> b\n' });

    expect(await readProjectName({ path: at('corral.yaml'), clusters: [] })).toBeUndefined();
  });

  it('is unknown if the file cannot be decoded', async () => {
    const path = writeFiles({})('corral.yaml');
    writeFileSync(path, 'name: shop\n', 'utf16le');

    expect(await readProjectName({ path, clusters: [] })).toBeUndefined();
  });

  it('is the default if the file is a pipe or a broken symlink', async () => {
    const at = writeFiles({});
    execFileSync('mkfifo', [at('pipe')]);
    symlinkSync('gone', at('link'));

    for (const path of [at('pipe'), at('link')])
      expect(await readProjectName({ path, clusters: [] })).toBe('default');
  });
});
