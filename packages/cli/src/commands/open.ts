// Implements `corral open`, which opens the cluster's dashboard in a browser.
import { ClusterError } from '@corral/kit';
import { openInBrowser } from '../context/browser.js';
import type { Context } from '../context/context.js';
import { printOut, printErr } from '../context/context.js';
import type { CommonOptions } from '../options/output-format.js';
import { openCluster } from '../options/select-cluster.js';

/** Prints the dashboard's URL and, on a terminal, opens it. Throws ClusterError. */
export async function runOpen(
  name: string | undefined,
  flags: CommonOptions,
  context: Context,
): Promise<void> {
  const cluster = await openCluster(name, flags, context);
  // The daemon serves the dashboard. Calling `status` starts a daemon if the nodes are running
  // without one.
  const { state } = await cluster.status({ units: false });
  const url = cluster.pageUrl;
  if (state === 'stopped') {
    throw new ClusterError(
      'E_FAILED',
      `"${cluster.name}" is stopped, so its dashboard is not running`,
      {
        remedies: [`corral start ${cluster.name}`],
      },
    );
  }
  if (url === undefined) {
    throw new ClusterError(
      'E_FAILED',
      `"${cluster.name}" has no dashboard, because its daemon failed to serve it`,
      {
        details: { log: cluster.keeperLog(3).split('\n') },
        remedies: [`corral stop ${cluster.name} && corral start ${cluster.name}`],
      },
    );
  }
  printOut(context, `${url}\n`);
  // Do not open a browser for a script, which only wants the URL.
  const file = context.terminal.screen ? cluster.pageFile() : undefined;
  if (file !== undefined && (await openInBrowser(file, context.environment))) return;
  if (flags.quiet !== true) printErr(context, 'no browser was opened; open this URL manually\n');
}
