// Implements `corral dev --reset`, which restores the installed code.
import { formatSeconds } from '@corral/kit';
import { requestedSettings, selectComponents } from '@corral/cluster';
import type { Cluster, CodeRolloutReport } from '@corral/cluster';
import { components } from '@corral/cluster/dev';
import type { Component } from '@corral/cluster/dev';
import type { Context } from '../../context/context.js';
import { printOut, printErr } from '../../context/context.js';
import { UsageError } from '../../render/error.js';
import { printObject } from '../../render/objects.js';
import type { ResultFormat } from '../../options/output-format.js';
import { createProgress } from '../../options/options.js';
import { openCluster } from '../../options/select-cluster.js';
import { resolveNodeNames, withRolloutTimeout } from './options.js';
import type { DevFlags } from './options.js';
import { joinNodeNames } from './summary.js';

export async function reset(
  componentName: string | undefined,
  targets: readonly string[],
  flags: DevFlags,
  format: ResultFormat,
  context: Context,
): Promise<void> {
  if (flags.watch === true) throw new UsageError('--reset and --watch cannot be used together');
  if (flags.inspect === true) throw new UsageError('--reset and --inspect cannot be used together');
  if (flags.inspectBrk === true)
    throw new UsageError('--reset and --inspect-brk cannot be used together');
  const namedComponents = componentName === undefined ? [] : selectComponents(componentName);
  const [namedComponent] = namedComponents;
  const nodeTargets =
    componentName === undefined || namedComponent !== undefined
      ? targets
      : [componentName, ...targets];
  const cluster = await openCluster(undefined, flags, context);
  const progress = createProgress(flags, context, 'corral dev --reset');
  const reports: CodeRolloutReport[] = [];
  await withRolloutTimeout({ cluster, flags, context }, async (signal) => {
    const selected =
      namedComponent === undefined
        ? components.filter(appliesToTargets(nodeTargets))
        : namedComponents;
    const nodes = await resolveNodeNames(cluster, namedComponent, nodeTargets);
    for (const [i, component] of selected.entries()) {
      const laterBootComponents = selected
        .slice(i + 1)
        .filter(({ renewal }) => renewal.by === 'boot');
      const report = await cluster.dev({
        component: componentName === 'proxy' ? componentName : component.name,
        text: undefined,
        nodes,
        bootLater: await findNodesWithDevCode(cluster, laterBootComponents),
        onProgress: progress.on,
        signal,
      });
      reports.push({ ...report, nodes: report.nodes.filter((node) => node.was !== null) });
    }
  }).finally(() => progress.close());
  const resetReports = reports.filter((report) => report.nodes.length > 0);
  if (format !== 'table') {
    return printObject(context, format, { schema: 1, cluster: cluster.name, reset: resetReports });
  }
  for (const { component, nodes, ms } of resetReports) {
    printOut(
      context,
      `restored the installed ${component} on ${joinNodeNames(nodes)} · ${formatSeconds(ms)}\n`,
    );
  }
  const exception = cluster.plan.replace === undefined ? '' : ', or a program from --replace';
  if (resetReports.length === 0)
    printOut(context, `nothing to reset: all nodes run the installed code${exception}\n`);
  const settings = Object.entries(requestedSettings(cluster.plan) ?? {}).filter(
    ([, value]) => value !== '',
  );
  if (resetReports.length === 0 || settings.length === 0 || flags.quiet === true) return;
  const names = settings.map(([name]) => name).join(', ');
  printErr(context, `still set, and ignored by code that does not know them: ${names}\n`);
}

function appliesToTargets(targets: readonly string[]): (component: Component) => boolean {
  return ({ renewal }) => renewal.by !== 'cluster' || targets.length === 0;
}

async function findNodesWithDevCode(
  cluster: Cluster,
  candidates: readonly Component[],
): Promise<readonly string[]> {
  const { nodes } = await cluster.status({ units: false });
  const hasDevCode = ({ dev }: { readonly dev: Readonly<Record<string, unknown>> }): boolean =>
    candidates.some(({ program }) => program in dev);
  return nodes
    .filter((node) => node.state === 'running' && hasDevCode(node))
    .map(({ name }) => name);
}
