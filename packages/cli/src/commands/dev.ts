// Implements `corral dev`, which builds a component from the working tree and rolls it out to
// running nodes, once or after every change. `--reset` restores the installed code.
import { requestedSettings } from '@corral/cluster';
import type { Cluster, CodeRolloutReport } from '@corral/cluster';
import {
  Coalescer,
  TypeChecker,
  buildComponent,
  lookUpComponent,
  components,
  findComponent,
  findWorkingTree,
  formatBuildProblem,
  listSourceDirs,
  watchSources,
} from '@corral/cluster/dev';
import type { BuiltCode, Component, TypeReport } from '@corral/cluster/dev';
import { errorMessage, systemClock } from '@corral/kit';
import type { Context } from '../context/context.js';
import { printOut, printErr } from '../context/context.js';
import { UsageError, reportError } from '../render/error.js';
import { printObject } from '../render/objects.js';
import { withTimeout } from '../options/timeout.js';
import { readOutputFormat } from '../options/output-format.js';
import type { CommonOptions, ResultFormat } from '../options/output-format.js';
import { findNode, createProgress, splitNodeList } from '../options/options.js';
import { openCluster } from '../options/select-cluster.js';

export type DevFlags = CommonOptions & {
  readonly watch?: boolean;
  readonly inspect?: boolean;
  readonly reset?: boolean;
  readonly from?: string;
  /** Whether to run the type checker. By default it runs only with `watch`, in the background. */
  readonly check?: boolean;
  readonly timeout?: string;
};

/** How long `--watch` waits for further changes before it builds. Editors write a file in several steps. */
const debounceMs = 20;
const printedProblemsMax = 10;
const attachInstructions =
  'Chrome: open chrome://inspect. VS Code: run "Attach to corral dev". Both try port 9229 by default\n';
const leadershipWarning =
  'a leader that stops at a breakpoint loses its leadership. To debug a leader, boot a cluster with --central 1';

export async function runDev(
  componentName: string | undefined,
  targets: readonly string[],
  flags: DevFlags,
  context: Context,
  exit: (code: number) => void,
): Promise<void> {
  const format = readOutputFormat(flags);
  if (flags.reset === true) {
    await reset(componentName, targets, flags, format, context);
    return;
  }
  if (componentName === undefined) {
    throw new UsageError(`specify a component: ${components.map(({ name }) => name).join(', ')}`);
  }
  if (componentName === 'cli')
    throw new UsageError('the cli runs on no node; to rebuild it: npm run package');
  const component = findComponent(componentName);
  const tree = findWorkingTree(flags.from ?? import.meta.dirname);
  const cluster = await openCluster(undefined, flags, context);
  const nodes = await resolveNodeNames(cluster, component, targets);
  const shouldCheckTypes = flags.check ?? flags.watch === true;
  const checker = shouldCheckTypes
    ? new TypeChecker(component, tree, { isAwaited: flags.watch !== true })
    : undefined;
  const session = new DevSession({
    cluster,
    component,
    tree,
    nodes,
    checker,
    flags,
    format,
    context,
  });
  try {
    if (flags.watch === true) {
      await watchUntilInterrupted(session, tree, flags, context);
      exit(130);
    } else {
      await session.deploy();
      context.signal.throwIfAborted();
    }
  } finally {
    checker?.[Symbol.dispose]();
  }
}

/** Resolves targets such as `leader` to node names once, because a rollout can change the leader. */
async function resolveNodeNames(
  cluster: Cluster,
  component: Component | undefined,
  targets: readonly string[],
): Promise<readonly string[] | undefined> {
  if (targets.length === 0) return undefined;
  if (component?.renewal.by === 'cluster') {
    throw new UsageError(`${component.name} does not run on a node; omit the node names`);
  }
  const names: string[] = [];
  for (const target of splitNodeList(targets)) names.push((await findNode(cluster, target)).name);
  return [...new Set(names)];
}

async function watchUntilInterrupted(
  session: DevSession,
  tree: string,
  flags: DevFlags,
  context: Context,
): Promise<void> {
  const run = async (): Promise<void> => {
    try {
      await session.deploy();
    } catch (error) {
      if (context.signal.aborted) return;
      await reportError(error, context, { format: flags.output, verbose: flags.verbose === true });
    }
  };
  const coalescer = new Coalescer({ clock: systemClock, quietMs: debounceMs, run });
  const watcher = watchSources(
    listSourceDirs(tree),
    () => coalescer.poke(),
    (error) => printErr(context, `warning: some changes will be missed: ${errorMessage(error)}\n`),
  );
  await watcher.ready;
  if (flags.quiet !== true)
    printErr(context, `watching ${tree}/packages/**/src; press Ctrl-C to stop\n`);
  coalescer.poke();
  await new Promise<void>((resolve) => {
    if (context.signal.aborted) resolve();
    context.signal.addEventListener('abort', () => resolve(), { once: true });
  });
  watcher.close();
  await coalescer.close();
}

type DevSessionOptions = {
  readonly cluster: Cluster;
  readonly component: Component;
  readonly tree: string;
  readonly nodes: readonly string[] | undefined;
  readonly checker: TypeChecker | undefined;
  readonly flags: DevFlags;
  readonly format: ResultFormat;
  readonly context: Context;
};

class DevSession {
  readonly #options: DevSessionOptions;
  #inspectorsText = '';

  constructor(options: DevSessionOptions) {
    this.#options = options;
  }

  /** Builds the component and rolls it out. The type check, if any, runs concurrently. */
  deploy(): Promise<void> {
    return withRolloutTimeout(this.#options, (signal) => this.#deploy(signal));
  }

  async #deploy(signal: AbortSignal): Promise<void> {
    const { cluster, component, tree, nodes, checker, flags, format, context } = this.#options;
    const startedAt = performance.now();
    const progress = createProgress(flags, context, `corral dev ${component.name}`);
    try {
      checker?.cancel();
      progress.on({ kind: 'step', name: 'build', state: 'started' });
      const built = await buildComponent(component, tree);
      progress.on({
        kind: 'step',
        name: 'build',
        state: 'done',
        ms: built.ms,
        text: describeBuild(built),
      });
      const typeCheck = checker?.check();
      const report = await cluster.dev({
        component: component.name,
        text: built.text,
        inspect: flags.inspect,
        nodes,
        onProgress: progress.on,
        signal,
      });
      const totalMs = Math.round(performance.now() - startedAt);
      if (format === 'table') printOut(context, formatSummary(report, totalMs, built));
      await this.#announceInspectors(report, progress);
      // In watch mode, do not wait for the type check, so that it does not delay the next rebuild.
      const reportingTypes =
        typeCheck === undefined ? undefined : reportTypeCheck(typeCheck, flags, context, signal);
      const typeReport = flags.watch === true ? undefined : await reportingTypes;
      await this.#print({ ...report, built, totalMs, typeReport });
    } finally {
      progress.close();
    }
  }

  /**
   * Prints the addresses to which a debugger can attach. With `--watch`, prints the addresses again only if
   * they have changed.
   */
  async #announceInspectors(
    { component, inspectors = [] }: CodeRolloutReport,
    progress: ReturnType<typeof createProgress>,
  ): Promise<void> {
    const { cluster, format, context } = this.#options;
    const text = inspectors
      .map(({ node, address }) => `the inspector of ${node} listens on ${address}\n`)
      .join('');
    if (text === this.#inspectorsText) return;
    this.#inspectorsText = text;
    if (format === 'table') printOut(context, `${text}${attachInstructions}`);
    if (component !== 'kv-raft') return;
    const { nodes } = await cluster.status({ units: false });
    const members = nodes.filter(({ raft }) => raft !== null).map(({ name }) => name);
    if (members.length > 1 && inspectors.some(({ node }) => members.includes(node)))
      progress.on({ kind: 'warning', text: leadershipWarning });
  }

  async #print(
    result: CodeRolloutReport & {
      readonly built: BuiltCode;
      readonly totalMs: number;
      readonly typeReport: TypeReport | undefined;
    },
  ): Promise<void> {
    const { format, context, cluster } = this.#options;
    if (format !== 'json' && format !== 'yaml') return;
    const { built, totalMs, typeReport, ms, ...report } = result;
    const timings = { build: built.ms, roll: ms, total: totalMs };
    const types = typeReport ?? null;
    await printObject(context, format, {
      schema: 1,
      cluster: cluster.name,
      ...report,
      timings,
      types,
    });
  }
}

/**
 * Applies `--timeout` to one rollout, so `--watch` gets a new timeout for each change. Throws
 * ClusterError E_TIMEOUT.
 */
function withRolloutTimeout(
  options: Pick<DevSessionOptions, 'cluster' | 'flags' | 'context'>,
  work: (signal: AbortSignal) => Promise<void>,
): Promise<void> {
  const { cluster, flags, context } = options;
  return withTimeout(
    {
      context,
      timeout: flags.timeout,
      commandName: 'corral dev',
      cleanupMessage:
        'The node in progress was either updated or rolled back; the remaining nodes are unchanged',
      cluster: () => cluster,
    },
    work,
  );
}

function describeBuild({ hash, text, modules }: BuiltCode): string {
  return `${hash} · ${modules} modules, ${Math.round(text.length / 1024)} KiB`;
}

/**
 * Waits for the type check, which may take longer than the rollout, and prints its result. Prints no result
 * if the check was canceled.
 */
async function reportTypeCheck(
  check: Promise<TypeReport>,
  flags: DevFlags,
  context: Context,
  signal: AbortSignal,
): Promise<TypeReport> {
  const progress = createProgress(flags, context, 'types');
  const startedAt = performance.now();
  // In watch mode, show no "started" step, because the next build or rollout needs the progress line.
  if (flags.watch !== true) progress.on({ kind: 'step', name: 'types', state: 'started' });
  const typeReport = await Promise.race([check, canceledOnAbort(signal)]);
  if (typeReport.state !== 'canceled') {
    const ms = Math.round(performance.now() - startedAt);
    progress.on({
      kind: 'step',
      name: 'types',
      state: 'done',
      ms,
      text: describeTypes(typeReport),
    });
  }
  const problems =
    typeReport.state === 'checked' ? typeReport.problems.slice(0, printedProblemsMax) : [];
  for (const problem of problems)
    progress.on({ kind: 'warning', text: formatBuildProblem(problem) });
  progress.close();
  return typeReport;
}

function describeTypes(typeReport: TypeReport): string {
  switch (typeReport.state) {
    case 'canceled':
      return 'check canceled';
    case 'failed':
      return `not checked: ${typeReport.why}`;
    case 'checked': {
      const count = typeReport.problems.length;
      if (count === 0) return 'no errors';
      return `${count} ${count === 1 ? 'error' : 'errors'}; the code was deployed anyway`;
    }
    default:
      return typeReport satisfies never;
  }
}

function canceledOnAbort(signal: AbortSignal): Promise<TypeReport> {
  return new Promise((resolve) => {
    const cancel = (): void => resolve({ state: 'canceled' });
    if (signal.aborted) cancel();
    signal.addEventListener('abort', cancel, { once: true });
  });
}

function formatSummary(report: CodeRolloutReport, totalMs: number, built: BuiltCode): string {
  const { component, nodes } = report;
  const changed = nodes.filter((node) => node.was !== node.now || node.ms > 0);
  const code = `${component} ${built.hash}`;
  if (nodes.length === 0) return `no node runs ${component}\n`;
  if (changed.length === 0) return `no change: ${code} is already on ${joinNodeNames(nodes)}\n`;
  const isClient = findComponent(component).renewal.by === 'nothing';
  const verb = isClient ? 'is installed on' : 'is live on';
  return `${code} ${verb} ${joinNodeNames(changed)} · ${formatSeconds(totalMs)}, build ${formatSeconds(built.ms)}\n`;
}

async function reset(
  componentName: string | undefined,
  targets: readonly string[],
  flags: DevFlags,
  format: ResultFormat,
  context: Context,
): Promise<void> {
  if (flags.watch === true) throw new UsageError('--reset and --watch cannot be used together');
  if (flags.inspect === true) throw new UsageError('--reset and --inspect cannot be used together');
  const namedComponent = componentName === undefined ? undefined : lookUpComponent(componentName);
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
        : [namedComponent];
    const nodes = await resolveNodeNames(cluster, namedComponent, nodeTargets);
    for (const [i, component] of selected.entries()) {
      const laterBootComponents = selected
        .slice(i + 1)
        .filter(({ renewal }) => renewal.by === 'boot');
      const report = await cluster.dev({
        component: component.name,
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
  if (resetReports.length === 0)
    printOut(context, 'nothing to reset: all nodes run the installed code\n');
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

function joinNodeNames(nodes: CodeRolloutReport['nodes']): string {
  return nodes.map(({ node }) => node).join(' ');
}

function formatSeconds(ms: number): string {
  return `${(ms / 1000).toFixed(ms < 1000 ? 2 : 1)} s`;
}
