// Chooses the nodes for stories that run real units, and runs scripts on them.
import { reportNotTested } from '@corral/kit/testing';
import type { Cluster } from 'corral/vitest';
import { findRuntimeSkipReason } from '../../../support/runtimes.js';

const containerProblem = await findRuntimeSkipReason('docker');

/** tools/testing/test-plan.js chooses it, because the number of files that run at once depends on it. */
export const unitRuntime = process.env['CORRAL_TEST_UNITS'] === 'process' ? 'process' : 'docker';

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
  const { code, stdout, stderr } = await cluster.exec(node, script);
  if (code !== 0)
    throw new Error(
      `a script on ${node} exited with ${code}: ${`${stderr}${stdout}`.trim()}\n${script}`,
    );
  return stdout.trim();
}

/** A cloud-config unit for `signalUnit`. On a process node, only units share the PID namespace of other units. */
export function signalTemplate(unit: string): { readonly name: string; readonly content: string } {
  const content = `[Service]
Type=oneshot
ExecStart=/bin/sh -c 'kill -s %i $$(systemctl show --property=MainPID --value ${unit}.service)'
`;
  return { name: `signal-${unit}@.service`, content };
}

/** Returns the command that sends a signal to a unit's main process. The node needs its `signalTemplate`. */
export function signalUnit(unit: string, signal: string): string {
  return `systemctl start signal-${unit}@${signal}.service`;
}
