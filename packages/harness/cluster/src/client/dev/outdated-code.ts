// Finds the components whose code in a cluster differs from the working tree. Code from `corral dev` embeds
// its sources, and for installed code, the build has recorded their hashes.
import { existsSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { findPackages, findPackagesWithDependencies, tryOrUndefined } from '@corral/kit';
import type { Hint } from '@corral/kit';
import { findChangedFile, isReplacedModule, readRecord } from '@corral/kit/build';
import type { BuildRecord } from '@corral/kit/build';
import {
  components,
  findComponent,
  replacementsDirName,
  runsOn,
} from '../../model/installation/components.js';
import type { Component } from '../../model/installation/components.js';
import {
  discoveryDevDir,
  listCode,
  readCode,
  readSources,
} from '../../model/installation/code-files.js';
import { findInstallation } from '../../model/installation/installation.js';
import type { Installation } from '../../model/installation/installation.js';
import { capabilitiesOf } from '../../model/runtime/capabilities.js';
import { currentNodeImageHash } from './node-image-hash.js';
import {
  findWorkingTreeDir,
  hashStoreCode,
  readRecordsText,
} from '../../model/installation/store-code.js';
import { ClusterState } from '../../model/state/cluster-state.js';
import { nameFlag } from '../../model/status/missing-nodes.js';
import type { ClusterStatus, NodeStatus } from '../../model/status/status.js';
import { services, splitSettingName } from '../../model/store-settings/component-options.js';
import {
  findHostEtcd,
  findReplacedComponent,
  replaceableNames,
} from '../../model/plan/replacements.js';
import { packReplacement } from '../../model/installation/replacement-code.js';

/** Returns a warning for each outdated component. Corral's own are checked only in a working tree. */
export async function listOutdatedCode(
  home: string,
  status: ClusterStatus,
  installation: Installation = findInstallation(),
): Promise<readonly Hint[]> {
  const tree = findWorkingTreeDir(installation);
  if (status.state === 'stopped') return [];
  const state = new ClusterState(home, status.name);
  const replacementWarnings = listOutdatedReplacements(state, status);
  if (tree === undefined) return replacementWarnings;
  const currentText = readRecordsText(tree);
  const bootText = tryOrUndefined(() => readFileSync(state.buildRecordsFile, 'utf8'));
  const currentRecords = parseRecords(currentText) ?? {};
  const isRebuilt = bootText !== currentText;
  const bootRecords = (isRebuilt ? parseRecords(bootText) : undefined) ?? currentRecords;
  const currentCode = isRebuilt ? await identifyBuild(status, installation) : undefined;
  const { hasImage } = capabilitiesOf(status);
  const hasCurrentBuild = (
    { program, renewal }: Component,
    node: NodeStatus | undefined,
  ): boolean => {
    if (node === undefined) return false;
    if (hasImage || program === 'etcd2') return node.code === currentCode;
    // Count a program as current only if it runs as a unit. Others cannot have picked up a rebuild:
    // coreos-cloudinit, for example, runs inside the daemon.
    return renewal.by === 'unit' && node.predatesBuild !== true;
  };
  // Cache the searches for changed sources, because nodes share their code.
  const changedFiles = new Map<string, string | undefined>();
  const packages = tryOrUndefined(() => findPackages(tree));
  const warnings = components.flatMap((component): readonly Hint[] => {
    const { name, program } = component;
    const hosts = listHosts(component, status);
    // Ignore errors while listing the packages, so that a half-edited package.json does not break the status.
    const dirs =
      hosts.length === 0
        ? []
        : (tryOrUndefined(() => listComponentDirs(component, tree, packages)) ?? []);
    const changes = hosts.flatMap((node) => {
      const devDir =
        node === undefined
          ? discoveryDevDir(state.dir, status.runtime)
          : state.nodeDevDir(node.name);
      const hash = listCode(devDir)[program];
      if (hash !== undefined) {
        const file = changedFiles.getOrInsertComputed(hash, () =>
          findEditedSource(readCode(devDir, program) ?? '', tree, dirs),
        );
        return file === undefined ? [] : [{ node, file }];
      }
      const isCurrent = !isRebuilt || hasCurrentBuild(component, node);
      const runsInDaemon = !hasImage && component.renewal.by === 'boot';
      const { inputs = {} } =
        (isCurrent ? currentRecords : bootRecords)[runsInDaemon ? 'daemon' : program] ?? {};
      // A member may have restarted with a build that is neither that of the boot nor the current one.
      const hasOtherBuild =
        !isCurrent && !hasImage && program === 'etcd2' && node?.code !== undefined;
      const file =
        changedFiles.getOrInsertComputed(`${program} ${isCurrent}`, () =>
          findChangedFile(tree, inputs, dirs),
        ) ?? (hasOtherBuild ? 'the installed build' : undefined);
      return file === undefined ? [] : [{ node, file }];
    });
    const [first] = changes;
    if (first === undefined) return [];
    const location =
      first.node === undefined ? '' : ` on ${changes.map(({ node }) => node?.name).join(' ')}`;
    return [
      `${name}${location} is older than ${first.file}; to deploy the working tree: corral dev ${name}${nameFlag(status.name)}`,
    ];
  });
  return [
    ...replacementWarnings,
    ...warnings,
    ...listOutdatedCliWarnings(tree, currentRecords['daemon']),
  ];
}

function listOutdatedReplacements(state: ClusterState, status: ClusterStatus): readonly Hint[] {
  return replaceableNames.flatMap((name): readonly Hint[] => {
    const path = status.replace?.[name];
    if (path === undefined) return [];
    const command = `corral dev ${name}${nameFlag(status.name)}` as const;
    if (!existsSync(path))
      return [
        `${name} runs a copy of ${path}, which no longer exists; once it is back, deploy it: ${command}`,
      ];
    const hash = tryOrUndefined(() => packReplacement(name, path).hash);
    const discoveryDir = join(discoveryDevDir(state.dir, status.runtime), replacementsDirName);
    const isCurrent = [listCode(discoveryDir), ...status.nodes.map(({ dev }) => dev)].every(
      (code) => (code[name] ?? hash) === hash,
    );
    return isCurrent ? [] : [`${name} is older than ${path}; to deploy it: ${command}`];
  });
}

/**
 * Whether the programs of a new cluster and the CLI match the sources. If so, `corral up` can skip
 * `listOutdatedCode`, which needs the status after the boot. Never throws.
 */
export function isBuildCurrent(installation: Installation = findInstallation()): boolean {
  const tree = findWorkingTreeDir(installation);
  if (tree === undefined) return true;
  const records = [
    readRecord(tree, 'corral'),
    ...Object.values(parseRecords(readRecordsText(tree)) ?? {}),
  ];
  return records.every(
    (record) => findChangedFile(tree, record?.inputs ?? {}, ['packages/']) === undefined,
  );
}

function parseRecords(text = ''): Partial<Record<string, BuildRecord>> | undefined {
  return tryOrUndefined(() => JSON.parse(text) as Record<string, BuildRecord>);
}

function listOutdatedCliWarnings(tree: string, daemon: BuildRecord | undefined): readonly Hint[] {
  const dirs = ['packages/cli/src/', 'packages/harness/cluster/src/'];
  const file = [readRecord(tree, 'corral'), daemon]
    .map((record) => findChangedFile(tree, record?.inputs ?? {}, dirs))
    .find(Boolean);
  return file === undefined
    ? []
    : [`corral itself is older than ${file}; to rebuild it: npm run package`];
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
  status: ClusterStatus,
  installation: Installation,
): Promise<string | undefined> {
  if (!capabilitiesOf(status).hasImage) return hashStoreCode(installation);
  return currentNodeImageHash().catch(() => undefined);
}

/**
 * Returns the running nodes that run `component`. Returns `[undefined]` for the discovery service, which runs
 * on no node, and an empty list for a client such as etcdctl.
 */
function listHosts(
  component: Component,
  status: ClusterStatus,
): readonly (NodeStatus | undefined)[] {
  const { program, renewal } = component;
  const { nodes, replace } = status;
  if (renewal.by === 'cluster')
    return replace?.['discovery-service'] === undefined ? [undefined] : [];
  if (renewal.by === 'nothing' || (program === 'etcd2' && findHostEtcd(status) !== undefined))
    return [];
  return nodes
    .filter((node) => program !== 'etcd2' || findReplacedComponent(status, node) === undefined)
    .filter((node) => node.state === 'running' && runsOn(component, node));
}

/**
 * Returns the source directories of a component's package and of its dependencies. For the discovery service, the
 * dependencies are omitted: it embeds the store, so every change to the store would report both components as
 * outdated.
 */
function listComponentDirs(
  { entry, renewal }: Component,
  tree: string,
  packages?: ReadonlyMap<string, string>,
): readonly string[] {
  const [, name = ''] = /([^/]+)\/src\//.exec(entry) ?? [];
  const dirs = findPackagesWithDependencies(tree, [name], packages).map((dir) => `${dir}/src/`);
  return renewal.by === 'cluster' ? dirs.slice(0, 1) : dirs;
}

/** Returns the first source in `dirs` that has changed since `corral dev` embedded it in `text`. */
export function findEditedSource(
  text: string,
  tree: string,
  dirs: readonly string[],
): string | undefined {
  const prefixes = dirs.map((dir) => pathToFileURL(join(tree, dir)).href);
  const edited = [...readSources(text)]
    .filter(([url]) => prefixes.some((prefix) => url.startsWith(prefix)) && !isReplacedModule(url))
    .find(([url, content]) => tryOrUndefined(() => readFileSync(new URL(url), 'utf8')) !== content);
  return edited && relative(tree, fileURLToPath(edited[0]));
}
