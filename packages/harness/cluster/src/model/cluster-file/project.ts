// Finds the project (a directory with a cluster file or a Compose file) that a directory is in, and the clusters
// that were created from that file. An invalid file still marks a project, because otherwise a typo would
// redirect commands to another cluster.
import { lstatSync, realpathSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import {
  TextEncodingError,
  canonicalPath,
  decodeText,
  readLimitedSync,
  tryOrUndefined,
} from '@corral/kit';
import { ClusterState, readPlans } from '../state/cluster-state.js';
import { relateToFile } from './project-identity.js';
import { fileBytesMax } from './read.js';

export type Project = {
  /** The absolute path of the cluster file or Compose file. */
  readonly path: string;
  readonly clusters: readonly string[];
  readonly isCompose?: boolean;
  /** Set if the file seems to belong to another tool. It could still be a cluster file with wrong keys. */
  readonly isDoubtful?: boolean;
};

const fileNames = ['corral.yaml', 'corral.yml'];
/** The files that Compose finds by itself, in its order. */
const composeFileNames = [
  'compose.yaml',
  'compose.yml',
  'docker-compose.yml',
  'docker-compose.yaml',
];

/**
 * Returns the nearest project at or above `cwd`. A project whose file seems to belong to another tool is
 * returned only if there is no other project.
 */
export async function findProject(home: string, cwd: string): Promise<Project | undefined> {
  let doubtful: Project | undefined;
  const composeFiles = readComposeFiles(home);
  for (const dir of listAncestors(cwd)) {
    const composeProject = findComposeProject(composeFiles, dir);
    const hasComposeCluster = composeProject !== undefined && composeProject.clusters.length > 0;
    for (const path of listFiles(dir, fileNames)) {
      const project = { path, clusters: listProjectClusters(home, path) };
      if (project.clusters.length > 0) return project;
      if (hasComposeCluster) continue;
      // Import the parser lazily. Most commands return above, and need not wait for the YAML library to load.
      const { belongsToAnotherTool } = await import('./parse.js');
      if (!belongsToAnotherTool(tryReadText(project.path) ?? '')) return project;
      doubtful ??= { ...project, isDoubtful: true };
    }
    if (composeProject !== undefined) return composeProject;
  }
  return doubtful;
}

/** Lists the clusters that were created from the file at `path`, except for temporary ones. */
export function listProjectClusters(home: string, path: string): readonly string[] {
  return readPlans(home)
    .filter((plan) => ['same', 'renamed'].includes(relateToFile(plan, path)))
    .map(({ name }) => name)
    .filter((name) => !new ClusterState(home, name).isTemporary);
}

/** Lists the clusters whose first Compose file is in `dir`, except for temporary ones. */
export function listComposeClusters(home: string, dir: string): readonly string[] {
  return findComposeProject(readComposeFiles(home), dir)?.clusters ?? [];
}

/** Returns the cluster name that the file implies, or undefined if the file is too broken to tell. */
export async function readProjectName({ path, isCompose }: Project): Promise<string | undefined> {
  if (isCompose === true) return 'default';
  const text = tryReadText(path);
  if (text === undefined) return undefined;
  const { parseClusterFile } = await import('./parse.js');
  const values = tryOrUndefined(() => parseClusterFile({ file: path, text }));
  if (values !== undefined) return values.name?.[0]?.text ?? 'default';
  // The file is invalid, so search its text for the name. Accept only a single match, because a merge conflict
  // may leave two names.
  const matches = [...text.matchAll(/^name: +["']?([\w-]+)["']? *(?:#.*)?$/gm)];
  return matches.length === 1 ? matches[0]?.[1] : undefined;
}

/** Returns the first Compose file of each cluster that has one, by the cluster's name. */
function readComposeFiles(home: string): ReadonlyMap<string, string> {
  return new Map(
    readPlans(home).flatMap(({ name, compose }) => {
      const [file] = compose?.files ?? [];
      if (file === undefined || new ClusterState(home, name).isTemporary) return [];
      return [[name, join(canonicalPath(dirname(file)), basename(file))]];
    }),
  );
}

/** A Compose file with any other than the usual names marks a project once a cluster was created from it. */
function findComposeProject(files: ReadonlyMap<string, string>, dir: string): Project | undefined {
  const own = [...files].filter(([, file]) => dirname(file) === dir);
  const path = own[0]?.[1] ?? listFiles(dir, composeFileNames)[0];
  if (path === undefined) return undefined;
  return { path, clusters: own.map(([name]) => name), isCompose: true };
}

function listFiles(dir: string, names: readonly string[]): readonly string[] {
  return names
    .map((name) => join(dir, name))
    .filter((path) => tryOrUndefined(() => lstatSync(path).isDirectory()) === false);
}

/** Lists `dir` and its parents, nearest first, after resolving symlinks. */
function listAncestors(dir: string): readonly string[] {
  let current = tryOrUndefined(() => realpathSync(dir)) ?? dir;
  const dirs = [current];
  while (dirname(current) !== current) {
    current = dirname(current);
    dirs.push(current);
  }
  return dirs;
}

/** Reads only regular files, because reading a pipe would block. Returns undefined for invalid text. */
function tryReadText(path: string): string | undefined {
  const read = (): string =>
    statSync(path).isFile() ? decodeText(readLimitedSync(path, fileBytesMax)) : '';
  try {
    return read();
  } catch (error) {
    return error instanceof TextEncodingError ? undefined : '';
  }
}
