// Finds the units of a cloud-config that run the user's programs. On a process node, such a program shares localhost
// with the host. Does no I/O.
import { basename } from 'node:path';
import { getUserData } from '../plan/cloud-config.js';
import type { ClusterPlan, NodePlan } from '../plan/cluster-plan.js';

type Redirection = Pick<ClusterPlan, 'outsideEtcd'>;

/** Docker's client never runs on a process node, and the others are the programs of the built-in units. */
const harmlessPrograms = ['docker', 'systemctl', 'etcd2', 'fleetd', 'flanneld', 'locksmithd'];
/** In `redirect` mode, these tools take localhost for the node's own address. */
const redirectedTools = ['etcdctl', 'fleetctl', 'locksmithctl'];
/** The words after which a command line names another program: systemd's separator, and commands of etcdctl. */
const wordsBeforeProgram = [';', 'exec-watch', 'watch', 'lock'];
const execLinePattern = /^[ \t]*Exec\w+[ \t]*=[ \t]*[-@:+!"']*(\S.*)$/gm;
const unitFilePattern = /\/systemd\/system\/([^/]+\.service)(?:\.d\/[^/]+)?$/;

/** Whether the cluster has services of the user's own, which a test could use without using etcd. */
export function hasUserPrograms(plan: ClusterPlan): boolean {
  const hasUnit = (node: NodePlan): boolean => findUserProgramUnit(plan, node) !== undefined;
  return (plan.compose ?? plan.publish) !== undefined || plan.nodes.some(hasUnit);
}

/** Returns the name of a unit in the node's cloud-config that runs a user's program, if there is one. */
export function findUserProgramUnit(plan: Redirection, node: NodePlan): string | undefined {
  const data = getUserData(node);
  if (data.kind !== 'cloud-config') return undefined;
  const hasUserProgram = (text: string): boolean =>
    [...text.replaceAll('\\\n', ' ').matchAll(execLinePattern)].some(([, line = '']) =>
      runsUserProgram(plan, line.split(/\s+/)),
    );
  const unit = data.config.units.find(
    ({ mask, content, dropIns }) =>
      !mask && [content, ...dropIns.map((dropIn) => dropIn.content)].some(hasUserProgram),
  );
  const file = data.config.writeFiles.find(
    ({ path, content, encoding }) =>
      unitFilePattern.test(path) && (encoding !== '' || hasUserProgram(content.toString())),
  );
  return unit?.name ?? unitFilePattern.exec(file?.path ?? '')?.[1];
}

/** Whether a unit's command line may run a program that Corral cannot keep away from the host's localhost. */
export function runsUserProgram(
  { outsideEtcd }: Redirection,
  [path = '', ...args]: readonly string[],
): boolean {
  const name = /^(\/usr)?\/bin\/[^/]+$|^[^/]+$/.test(path) ? basename(path) : '';
  const isKnown =
    harmlessPrograms.includes(name) ||
    (outsideEtcd === 'redirect' && redirectedTools.includes(name));
  return !isKnown || args.some((arg) => wordsBeforeProgram.includes(arg));
}
