// Implements `corral logs --export`, which saves a cluster's logs, events and status in a directory.
import { appendFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { exportLogs } from '@corral/cluster';
import { ClusterError, claimDir, errorMessage, makeDirs } from '@corral/kit';
import { printOut } from '../../context/context.js';
import type { Context } from '../../context/context.js';
import { extractClusterName, selectCluster } from '../../options/select-cluster.js';
import type { CommonOptions } from '../../options/output-format.js';
import { UsageError } from '../../render/error.js';

const readme = `status.json             the cluster's status, without messages that may quote a cloud-config
events.jsonl            faults, elections and changes of nodes, oldest first
daemon.log              the log of the cluster daemon, also without such messages
nodes/NODE/UNIT.log     the log of each unit
nodes/NODE/journal.log  the whole journal of a container node
errors.txt              what could not be read, if anything

Secrets are replaced with "(not shown)".
`;

export async function runLogExport(
  path: string,
  args: readonly string[],
  rawFlags: CommonOptions,
  context: Context,
): Promise<void> {
  const { rest, options: flags } = extractClusterName(args, rawFlags, context);
  if (path === '') throw new UsageError('--export requires a new or empty directory');
  if (rest.length > 0) {
    throw new UsageError(
      `--export saves all nodes of one cluster: omit "${rest.join(' ')}", or name a cluster that corral ls lists`,
    );
  }
  // Do not use `openCluster` here. It replaces an outdated daemon, which would heal the faults that the
  // export is meant to record.
  const cluster = await selectCluster(undefined, flags, context);
  const dir = resolve(context.folder, path);
  const claim = withDirectory(dir, () => claimDir(dir));
  if (claim.kind === 'rejected')
    throw new UsageError(
      `--export ${path}: ${dir} ${claim.reason}; choose a new or empty directory`,
    );
  using _claim = claim;
  const append = (name: string, data: string | Buffer): void => {
    const file = join(dir, name);
    withDirectory(dirname(file), () => appendFileSync(file, data));
  };
  append('README.txt', readme);
  const { home, environment, signal } = context;
  const errors = await exportLogs(cluster, { home, environment, signal, append });
  if (errors.length > 0) {
    throw new ClusterError('E_FAILED', `the export in ${dir} lacks ${errors.join('; and ')}`, {
      remedies: ['use what was saved, or fix the cause and export to another directory'],
    });
  }
  printOut(context, `Saved the logs, events and status of "${cluster.name}" in ${dir}\n`);
}

/**
 * Creates `dir`, runs `action`, and turns any error into a ClusterError with a remedy. Only the owner can
 * access the new directory, as with the cluster's own logs.
 */
function withDirectory<T>(dir: string, action: () => T): T {
  try {
    makeDirs(dir, 0o700);
    return action();
  } catch (error) {
    throw new ClusterError('E_FAILED', `cannot export logs to ${dir}: ${errorMessage(error)}`, {
      cause: error,
      remedies: ['choose a new or empty directory that you can write to'],
    });
  }
}
