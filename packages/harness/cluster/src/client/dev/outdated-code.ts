// Finds the components whose code in a cluster is older than the working tree. Code from `corral dev` embeds
// its sources, so they are compared with the tree. For installed code, the build time is compared with the
// modification times of the sources.
import { execFile } from 'node:child_process';
import { readFileSync, statSync } from 'node:fs';
import { join, relative } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { tryOrUndefined } from '@corral/kit';
import type { Hint } from '@corral/kit';
import { findPackages, findPackagesWithDependencies } from '@corral/kit/internal';
import { components, findComponent, runsOn } from '../../daemon/dev/components.js';
import type { Component } from '../../daemon/dev/components.js';
import {
  discoveryDevDir,
  listCode,
  readCode,
  readSources,
} from '../../model/installation/code-files.js';
import { findInstallation } from '../../model/installation/installation.js';
import type { Installation } from '../../model/installation/installation.js';
import { currentNodeImageHash } from './node-image-hash.js';
import {
  findSourceNewerThan,
  findWorkingTreeDir,
  hashStoreCode,
  readBuildTime,
} from '../../model/installation/store-code.js';
import { ClusterState } from '../../model/state/cluster-state.js';
import { nameFlag } from '../../model/status/missing-nodes.js';
import type { ClusterStatus, NodeStatus } from '../../model/status/status.js';
import { services, splitSettingName } from '../../model/store-settings/component-options.js';

/** Returns a warning for each outdated component, or none if Corral does not run from a working tree. */
export async function listOutdatedCode(
  home: string,
  status: ClusterStatus,
  installation: Installation = findInstallation(),
): Promise<readonly Hint[]> {
  const tree = findWorkingTreeDir(installation);
  if (tree === undefined || status.state === 'stopped') return [];
  const state = new ClusterState(home, status.name);
  const buildTime = readBuildTime(installation);
  const bootBuildTime =
    Number(tryOrUndefined(() => readFileSync(state.buildTimeFile, 'utf8'))) || buildTime;
  const isRebuilt = bootBuildTime !== buildTime;
  const currentCode = isRebuilt ? await identifyBuild(status, installation) : undefined;
  const hasCurrentBuild = (
    { program, renewal }: Component,
    node: NodeStatus | undefined,
  ): boolean => {
    if (node === undefined) return false;
    if (status.runtime === 'docker' || program === 'etcd2') return node.code === currentCode;
    // Count a program as current only if it runs as a unit. Others cannot have picked up a rebuild:
    // coreos-cloudinit, for example, runs inside the daemon.
    return renewal.by === 'unit' && node.predatesBuild !== true;
  };
  // Cache the searches for changed sources, because nodes share their code and components share packages.
  const results = new Map<string, string | undefined>();
  const findCached = (key: string, find: () => string | undefined): string | undefined => {
    if (!results.has(key)) results.set(key, find());
    return results.get(key);
  };
  const packages = tryOrUndefined(() => findPackages(tree));
  const warnings = components.flatMap((component): readonly Hint[] => {
    const { name, program } = component;
    const hosts = listHosts(component, status);
    // Ignore errors while listing the packages, so that a half-edited package.json does not break the status.
    const dirs =
      hosts.length === 0
        ? []
        : (tryOrUndefined(() => listPackageDirs(component, tree, packages)) ?? []);
    const changes = hosts.flatMap((node) => {
      const devDir =
        node === undefined
          ? discoveryDevDir(state.dir, status.runtime)
          : state.nodeDevDir(node.name);
      const hash = listCode(devDir)[program];
      const builtAt = hasCurrentBuild(component, node) ? buildTime : bootBuildTime;
      const file =
        hash === undefined
          ? dirs
              .map((dir) =>
                findCached(`${dir} ${builtAt}`, () => findSourceNewerThan(dir, builtAt)),
              )
              .find(Boolean)
          : findCached(hash, () => findEditedSource(readCode(devDir, program) ?? '', dirs));
      return file === undefined ? [] : [{ node, file }];
    });
    const [first] = changes;
    if (first === undefined) return [];
    const location =
      first.node === undefined ? '' : ` on ${changes.map(({ node }) => node?.name).join(' ')}`;
    return [
      `${name}${location} is older than ${relative(tree, first.file)}; to deploy the working tree: corral dev ${name}${nameFlag(status.name)}`,
    ];
  });
  return [...warnings, ...listOutdatedCliWarnings(tree, buildTime)];
}

/**
 * Whether the build is known to be newer than all sources. If so, a new cluster can skip `listOutdatedCode`.
 * This check uses find(1), which is cheaper and can run during the boot. It misses a source that is saved
 * later in the boot, which `corral status` then reports. Never rejects.
 */
export async function isBuildCurrent(
  installation: Installation = findInstallation(),
): Promise<boolean> {
  const tree = findWorkingTreeDir(installation);
  if (tree === undefined) return true;
  try {
    const buildTime = readBuildTime(installation);
    const marker = installation
      .marks()
      .find((file) => statSync(file, { throwIfNoEntry: false })?.mtimeMs === buildTime);
    if (marker === undefined) return false;
    const dirs = [...findPackages(tree).values()].map((dir) => join(tree, dir, 'src'));
    const { stdout } = await promisify(execFile)('find', [...dirs, '-type', 'f', '-newer', marker]);
    return stdout === '';
  } catch {
    return false;
  }
}

function listOutdatedCliWarnings(tree: string, buildTime: number): readonly Hint[] {
  const file = ['packages/cli', 'packages/harness/cluster']
    .map((dir) => tryOrUndefined(() => findSourceNewerThan(join(tree, dir), buildTime)))
    .find(Boolean);
  return file === undefined
    ? []
    : [`corral itself is older than ${relative(tree, file)}; to rebuild it: npm run package`];
}

/**
 * Returns a warning for each setting that a node may ignore because its image is from another build. Corral
 * cannot load the validators inside an image, so it validates `settings` only against its own build.
 */
export async function listUncheckedSettings(
  settings: readonly string[],
  status: ClusterStatus,
): Promise<readonly Hint[]> {
  const currentCode = await identifyBuild(status, findInstallation());
  return settings.flatMap((setting): readonly Hint[] => {
    const component = findComponent(
      services.get(splitSettingName(setting).component)?.program ?? 'etcd2',
    );
    const names = listHosts(component, status).flatMap((node) =>
      node === undefined || node.code === currentCode || component.program in node.dev
        ? []
        : [node.name],
    );
    if (names.length === 0) return [];
    return [
      `the image of ${names.join(' ')} is from another build, which may ignore ${setting}; to replace it: corral upgrade${nameFlag(status.name)}`,
    ];
  });
}

/** Returns what a node with the current build reports as its `code`. */
async function identifyBuild(
  { runtime }: ClusterStatus,
  installation: Installation,
): Promise<string | undefined> {
  if (runtime === 'process') return hashStoreCode(installation);
  return currentNodeImageHash().catch(() => undefined);
}

/**
 * Returns the running nodes that run `component`. Returns `[undefined]` for the discovery service, which runs
 * on no node, and an empty list for a client such as etcdctl.
 */
function listHosts(
  component: Component,
  { nodes, etcd }: ClusterStatus,
): readonly (NodeStatus | undefined)[] {
  const { program, renewal } = component;
  if (renewal.by === 'cluster') return [undefined];
  if (renewal.by === 'nothing' || (program === 'etcd2' && etcd !== undefined)) return [];
  return nodes.filter((node) => node.state === 'running' && runsOn(component, node));
}

/**
 * Returns the directories of a component's package and of its dependencies. For the discovery service, the
 * dependencies are omitted: it embeds the store, so every change to the store would report both components as
 * outdated.
 */
function listPackageDirs(
  { entry, renewal }: Component,
  tree: string,
  packages?: ReadonlyMap<string, string>,
): readonly string[] {
  const [, name = ''] = /([^/]+)\/src\//.exec(entry) ?? [];
  const dirs = findPackagesWithDependencies(tree, [name], packages).map((dir) => join(tree, dir));
  return renewal.by === 'cluster' ? dirs.slice(0, 1) : dirs;
}

function findEditedSource(text: string, packageDirs: readonly string[]): string | undefined {
  const prefixes = packageDirs.map((dir) => pathToFileURL(join(dir, 'src/')).href);
  const edited = [...readSources(text)]
    .filter(([url]) => prefixes.some((prefix) => url.startsWith(prefix)))
    .find(([url, content]) => tryOrUndefined(() => readFileSync(new URL(url), 'utf8')) !== content);
  return edited && fileURLToPath(edited[0]);
}
