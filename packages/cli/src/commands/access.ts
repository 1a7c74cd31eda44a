// Implements `corral exec`, `shell` and `ssh`, which run a program on a node. The program uses
// Corral's terminal, and its exit code is passed through.
import type { Cluster, NodeAccess } from '@corral/cluster';
import { withNoProxy } from '@corral/cluster';
import { ClusterError } from '@corral/kit';
import type { Context } from '../context/context.js';
import type { CommonOptions } from '../options/output-format.js';
import { findNode } from '../options/options.js';
import { openCluster } from '../options/select-cluster.js';

export type ExecFlags = CommonOptions & { readonly host?: boolean };

export async function runExec(
  target: string,
  args: readonly string[],
  flags: ExecFlags,
  context: Context,
): Promise<number> {
  const { access } = await openNode(target, flags, context);
  return access.run(args, context.ends, { host: flags.host });
}

export async function runShell(
  target: string,
  flags: ExecFlags,
  context: Context,
): Promise<number> {
  const { access } = await openNode(target, flags, context);
  return access.shell(context.ends, { host: flags.host });
}

/** `sshOption` holds the arguments for ssh itself, in their original order. */
export type SshFlags = CommonOptions & { readonly sshOption?: readonly string[] };

/**
 * Runs the host's ssh client. The cluster's key is offered in addition to the user's keys, and the
 * node's host key is stored apart from those of real machines. See ssh(1) and ssh_config(5).
 */
export async function runSsh(
  target: string,
  args: readonly string[],
  flags: SshFlags,
  context: Context,
): Promise<number> {
  const { cluster, access } = await openNode(target, flags, context);
  const { host, port, user, identityFile, knownHostsFile, alias } = await access.ssh();
  const settings = [
    `UserKnownHostsFile=${quoteSshPath(knownHostsFile)}`,
    'StrictHostKeyChecking=accept-new',
    `HostKeyAlias=${alias}`,
    // The host names are not secret, and a user may want to look one up.
    'HashKnownHosts=no',
    // Suppress the warning about a new host key, but still print errors.
    'LogLevel=ERROR',
  ];
  const identity = identityFile === undefined ? [] : ['-i', identityFile];
  const options = [...identity, ...settings.flatMap((setting) => ['-o', setting])];
  const destinationArgs = ['-p', String(port), '-l', user, host];
  const command = args.length === 0 ? [] : ['--', ...args];
  context.signal.throwIfAborted();
  // ssh uses the first value of a repeated option, so the user's options come first.
  const argv = ['ssh', ...(flags.sshOption ?? []), ...options, ...destinationArgs, ...command];
  return cluster.runHere(argv, context.ends, context.environment);
}

async function openNode(
  target: string,
  flags: CommonOptions,
  context: Context,
): Promise<{ readonly cluster: Cluster; readonly access: NodeAccess }> {
  const cluster = await openCluster(undefined, flags, context, 'ambiguous');
  const node = await findNode(cluster, target);
  if (node.state !== 'running' && !(await cluster.isRunning())) {
    throw new ClusterError(
      'E_FAILED',
      `"${cluster.name}" is stopped: cannot run commands on ${node.name}`,
      { remedies: [`corral start ${cluster.name}`] },
    );
  }
  // Signals are forwarded only after the program has started, so check for an earlier Ctrl-C.
  context.signal.throwIfAborted();
  const environment = withNoProxy(context.environment, cluster.plan);
  return { cluster, access: cluster.access(node, environment) };
}

/** Quotes a path for the value of an ssh option. Without quotes, ssh would split the path at each space. */
function quoteSshPath(path: string): string {
  return `"${path.replaceAll('%', '%%').replaceAll('"', '\\"')}"`;
}
