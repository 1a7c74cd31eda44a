// Chooses the nodes for stories that run real units, and runs scripts on them.
import { reportNotTested } from '@corral/kit/testing';
import type { Cluster } from 'corral/vitest';
import { spawnSync } from 'node:child_process';
import { execOnNode } from '../../../support/helpers.js';
import { findRuntimeSkipReason } from '../../../support/runtimes.js';

const containerProblem = await findRuntimeSkipReason('docker');

/** Units of process nodes need user namespaces. Without them, the stories use containers. */
export const unitRuntime =
  process.env['CORRAL_RUNTIME'] !== 'docker' &&
  spawnSync('unshare', ['--user', '--map-root-user', '--mount', 'true']).status === 0
    ? 'process'
    : 'docker';

/** If the result is false, the summary of the run says that `subject` is not covered. */
export function canUseContainers(subject: string): boolean {
  if (containerProblem === undefined) return true;
  reportNotTested(containerProblem);
  reportNotTested(`not covered: ${subject}`);
  return false;
}

/** Whether nodes of `unitRuntime` can boot. Reports like `canUseContainers`. */
export function canRunUnits(subject: string): boolean {
  return unitRuntime === 'process' || canUseContainers(subject);
}

/** Returns the trimmed output of a shell script. Rejects if the script fails. */
export async function runScript(cluster: Cluster, node: string, script: string): Promise<string> {
  const { code, stdout, stderr } = await execOnNode(cluster, node, ['sh', '-c', script]);
  if (code !== 0) throw new Error(`${node}: ${script} exited with ${code}: ${stdout}${stderr}`);
  return stdout.trim();
}
