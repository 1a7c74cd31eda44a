// Recognizes a CORRAL_NAME that `corral env` exported. That name stays in the shell when the user
// changes to another project, so it does not prove that the user means that cluster.
import { Cluster, findProject } from '@corral/cluster';
import { ClusterError } from '@corral/kit';
import type { Remedy } from '@corral/kit';
import type { Context } from '../context/context.js';
import { findOwner, wasCreatedWithoutFile } from './project-cluster.js';

export const unsetEnvRemedy: Remedy = 'eval "$(corral env --unset)"  # then repeat the command';

type Conflict = { readonly envName: string; readonly projectClusters: readonly string[] };

/**
 * Returns CORRAL_NAME if `corral env` exported it, and undefined otherwise. `corral env` also copies the name
 * to CORRAL_ENV_NAME, so the two variables differ once the user sets another name.
 */
export function readEnvName({ environment }: Context): string | undefined {
  const name = environment['CORRAL_NAME'];
  return name !== '' && name === environment['CORRAL_ENV_NAME'] ? name : undefined;
}

/** Whether the user set CORRAL_NAME to `name`, directly or through `corral run`, `try` or `exec`. */
export function isNameSetByUser(name: string, context: Context): boolean {
  return context.environment['CORRAL_NAME'] === name && readEnvName(context) === undefined;
}

/**
 * Throws ClusterError E_FAILED if `corral env` and the current project select different clusters.
 * `formatCommand` returns the rejected command with an explicit name.
 */
export async function rejectEnvConflict(
  context: Context,
  formatCommand?: (name: string) => Remedy,
): Promise<void> {
  const conflict = await findConflict(context);
  if (conflict === undefined) return;
  const existing = Cluster.list(context.home);
  const commands = [...conflict.projectClusters, conflict.envName]
    .filter((name) => existing.includes(name))
    .flatMap((name) => formatCommand?.(name) ?? []);
  throw new ClusterError('E_FAILED', `${describeConflict(conflict)}, so nothing was changed`, {
    details: conflict,
    remedies: [...commands, unsetEnvRemedy],
  });
}

async function findConflict(context: Context): Promise<Conflict | undefined> {
  const envName = readEnvName(context);
  if (envName === undefined) return undefined;
  const projectClusters = await listCurrentProjectClusters(context);
  if (projectClusters.length === 0 || projectClusters.includes(envName)) return undefined;
  return { envName, projectClusters };
}

/**
 * Returns the clusters that were created from the current project's file. If there are none, returns the
 * clusters that were booted in the project without a file.
 */
async function listCurrentProjectClusters(context: Context): Promise<readonly string[]> {
  const project = await findProject(context.home, context.folder);
  if (project === undefined) return [];
  if (project.clusters.length > 0) return project.clusters;
  const names: string[] = [];
  for (const name of Cluster.list(context.home)) {
    if (!wasCreatedWithoutFile(name, context) || new Cluster(context.home, name).isTemporary)
      continue;
    if ((await findOwner(name, context)).kind === 'here') names.push(name);
  }
  return names;
}

function describeConflict({ envName, projectClusters }: Conflict): string {
  const names = projectClusters.map((name) => `"${name}"`).join(' and ');
  return `corral env pointed this shell at the cluster "${envName}", but this project has ${names}`;
}
