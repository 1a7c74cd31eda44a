// Implements `corral dev`, which builds a component from the working tree and rolls it out to
// running nodes, once or after every change. `--reset` restores the installed code.
import type { Cluster, RollReport } from '@corral/cluster';
import {
  Coalescer,
  TypeChecker,
  buildComponent,
  componentOf,
  components,
  findComponent,
  findTree,
  showProblem,
  sourceFolders,
  watchSources,
} from '@corral/cluster/dev';
import type { BuiltCode, Component, TypeReport } from '@corral/cluster/dev';
import { systemClock } from '@corral/kit';
import type { Context } from '../context/context.js';
import { show, tell } from '../context/context.js';
import { UsageError, reportError } from '../render/error.js';
import { printObject } from '../render/objects.js';
import { bounded } from '../options/bounded.js';
import { outputForm } from '../options/forms.js';
import type { CommonOptions, ResultForm } from '../options/forms.js';
import { findNode, openCluster, progressOf, severalNodes } from '../options/options.js';

export type DevFlags = CommonOptions & {
  readonly watch?: boolean;
  readonly reset?: boolean;
  readonly from?: string;
  /** Whether to run the type checker. Defaults to true only with `watch`, where it runs in the background. */
  readonly check?: boolean;
  readonly timeout?: string;
};

/** Changes are debounced, because editors write a file in several steps. */
const quietMs = 20;
const problemsShown = 10;

export async function runDev(
  word: string | undefined,
  targets: readonly string[],
  flags: DevFlags,
  context: Context,
  exit: (code: number) => void,
): Promise<void> {
  const form = outputForm(flags);
  if (flags.reset === true) {
    await reset(word, targets, flags, form, context);
    return;
  }
  if (word === undefined) {
    throw new UsageError(`specify a component: ${components.map(({ name }) => name).join(', ')}`);
  }
  const component = findComponent(word);
  const tree = findTree(flags.from ?? import.meta.dirname);
  const cluster = await openCluster(undefined, flags, context);
  const nodes = await namesOf(cluster, component, targets);
  const looksAtTypes = flags.check ?? flags.watch === true;
  const checker = looksAtTypes
    ? new TypeChecker(component, tree, { isAwaited: flags.watch !== true })
    : undefined;
  const session = new Session({ cluster, component, tree, nodes, checker, flags, form, context });
  try {
    if (flags.watch === true) {
      await watchUntilInterrupted(session, tree, flags, context);
      exit(130);
    } else {
      await session.once();
      context.signal.throwIfAborted();
    }
  } finally {
    checker?.[Symbol.dispose]();
  }
}

/** Resolves the targets to node names up front, because the leader changes with every rollout. */
async function namesOf(
  cluster: Cluster,
  component: Component | undefined,
  targets: readonly string[],
): Promise<readonly string[] | undefined> {
  if (targets.length === 0) return undefined;
  if (component?.renewal.by === 'cluster') {
    throw new UsageError(`${component.name} does not run on a node; omit the node names`);
  }
  const names: string[] = [];
  for (const target of severalNodes(targets)) names.push((await findNode(cluster, target)).name);
  return [...new Set(names)];
}

async function watchUntilInterrupted(
  session: Session,
  tree: string,
  flags: DevFlags,
  context: Context,
): Promise<void> {
  const run = async (): Promise<void> => {
    try {
      await session.once();
    } catch (error) {
      if (context.signal.aborted) return;
      await reportError(error, context, { form: flags.output, verbose: flags.verbose === true });
    }
  };
  const coalescer = new Coalescer({ clock: systemClock, quietMs, run });
  const watching = watchSources(sourceFolders(tree), () => coalescer.poke());
  if (flags.quiet !== true)
    tell(context, `watching ${tree}/packages/*/src; press Ctrl-C to stop\n`);
  coalescer.poke();
  await new Promise<void>((resolve) => {
    if (context.signal.aborted) resolve();
    context.signal.addEventListener('abort', () => resolve(), { once: true });
  });
  watching.close();
  await coalescer.close();
}

type SessionOptions = {
  readonly cluster: Cluster;
  readonly component: Component;
  readonly tree: string;
  readonly nodes: readonly string[] | undefined;
  readonly checker: TypeChecker | undefined;
  readonly flags: DevFlags;
  readonly form: ResultForm;
  readonly context: Context;
};

class Session {
  readonly #options: SessionOptions;

  constructor(options: SessionOptions) {
    this.#options = options;
  }

  /** Builds the component and rolls it out. If a type check runs concurrently, its result is reported last. */
  once(): Promise<void> {
    return withinTime(this.#options, (signal) => this.#once(signal));
  }

  async #once(signal: AbortSignal): Promise<void> {
    const { cluster, component, tree, nodes, checker, flags, form, context } = this.#options;
    const begun = performance.now();
    const progress = progressOf(flags, context, `corral dev ${component.name}`);
    try {
      checker?.cancel();
      progress.on({ kind: 'step', name: 'build', state: 'started' });
      const built = await buildComponent(component, tree);
      progress.on({ kind: 'step', name: 'build', state: 'done', ms: built.ms, text: told(built) });
      const types = checker?.check();
      const report = await cluster.dev({
        component: component.name,
        text: built.text,
        nodes,
        onProgress: progress.on,
        signal,
      });
      const total = Math.round(performance.now() - begun);
      if (form === 'table') show(context, summary(report, total, built));
      // In watch mode, the next change does not wait for this type check.
      const telling = types === undefined ? undefined : tellTypes(types, flags, context, signal);
      const typed = flags.watch === true ? undefined : await telling;
      await this.#print({ ...report, built, total, typed });
    } finally {
      progress.close();
    }
  }

  async #print(
    done: RollReport & {
      readonly built: BuiltCode;
      readonly total: number;
      readonly typed: TypeReport | undefined;
    },
  ): Promise<void> {
    const { form, context, cluster } = this.#options;
    if (form !== 'json' && form !== 'yaml') return;
    const { built, total, typed, ms, ...report } = done;
    const timings = { build: built.ms, roll: ms, total };
    const types = typed ?? null;
    await printObject(context, form, {
      schema: 1,
      cluster: cluster.name,
      ...report,
      timings,
      types,
    });
  }
}

/**
 * Applies `--timeout` to one rollout. With `--watch`, it applies to each rollout separately. Throws
 * ClusterError E_TIMEOUT.
 */
function withinTime(
  options: Pick<SessionOptions, 'cluster' | 'flags' | 'context'>,
  work: (signal: AbortSignal) => Promise<void>,
): Promise<void> {
  const { cluster, flags, context } = options;
  return bounded(
    {
      context,
      timeout: flags.timeout,
      what: 'corral dev',
      undoing:
        'The node in progress was either updated or rolled back; the remaining nodes are unchanged',
      cluster: () => cluster,
    },
    work,
  );
}

function told({ hash, text, modules }: BuiltCode): string {
  return `${hash} · ${modules} modules, ${Math.round(text.length / 1024)} KiB`;
}

/**
 * Waits for the type check, which may outlast the rollout, and prints its result. Prints nothing if
 * a later check canceled this one.
 */
async function tellTypes(
  check: Promise<TypeReport>,
  flags: DevFlags,
  context: Context,
  signal: AbortSignal,
): Promise<TypeReport> {
  const progress = progressOf(flags, context, 'types');
  const begun = performance.now();
  // In watch mode, leave the progress line to the current build or rollout.
  if (flags.watch !== true) progress.on({ kind: 'step', name: 'types', state: 'started' });
  const typed = await Promise.race([check, interrupted(signal)]);
  if (typed.state !== 'canceled') {
    const ms = Math.round(performance.now() - begun);
    progress.on({ kind: 'step', name: 'types', state: 'done', ms, text: describeTypes(typed) });
  }
  const problems = typed.state === 'checked' ? typed.problems.slice(0, problemsShown) : [];
  for (const problem of problems) progress.on({ kind: 'warning', text: showProblem(problem) });
  progress.close();
  return typed;
}

function describeTypes(typed: TypeReport): string {
  switch (typed.state) {
    case 'canceled':
      return 'check canceled';
    case 'failed':
      return `not checked: ${typed.why}`;
    case 'checked': {
      const count = typed.problems.length;
      if (count === 0) return 'no errors';
      return `${count} ${count === 1 ? 'error' : 'errors'}; the code was deployed anyway`;
    }
    default:
      return typed satisfies never;
  }
}

function interrupted(signal: AbortSignal): Promise<TypeReport> {
  return new Promise((resolve) => {
    const end = (): void => resolve({ state: 'canceled' });
    if (signal.aborted) end();
    signal.addEventListener('abort', end, { once: true });
  });
}

function summary(report: RollReport, totalMs: number, built: BuiltCode): string {
  const { component, nodes } = report;
  const changed = nodes.filter((node) => node.was !== node.now);
  const code = `${component} ${built.hash}`;
  if (nodes.length === 0) return `no node runs ${component}\n`;
  if (changed.length === 0) return `no change: ${code} is already on ${listed(nodes)}\n`;
  const isClient = findComponent(component).renewal.by === 'nothing';
  const how = isClient ? 'is installed on' : 'is live on';
  return `${code} ${how} ${listed(changed)} · ${seconds(totalMs)}, build ${seconds(built.ms)}\n`;
}

async function reset(
  word: string | undefined,
  targets: readonly string[],
  flags: DevFlags,
  form: ResultForm,
  context: Context,
): Promise<void> {
  if (flags.watch === true) throw new UsageError('--reset and --watch cannot be used together');
  const named = word === undefined ? undefined : componentOf(word);
  const rest = word === undefined || named !== undefined ? targets : [word, ...targets];
  const cluster = await openCluster(undefined, flags, context);
  const progress = progressOf(flags, context, 'corral dev --reset');
  const reports: RollReport[] = [];
  await withinTime({ cluster, flags, context }, async (signal) => {
    const chosen = named === undefined ? components.filter(isOnNodes(rest)) : [named];
    const nodes = await namesOf(cluster, named, rest);
    for (const [i, component] of chosen.entries()) {
      const later = chosen.slice(i + 1).filter(({ renewal }) => renewal.by === 'boot');
      const report = await cluster.dev({
        component: component.name,
        text: undefined,
        nodes,
        bootLater: await nodesWith(cluster, later),
        onProgress: progress.on,
        signal,
      });
      reports.push({ ...report, nodes: report.nodes.filter((node) => node.was !== null) });
    }
  }).finally(() => progress.close());
  const done = reports.filter((report) => report.nodes.length > 0);
  if (form !== 'table') {
    return printObject(context, form, { schema: 1, cluster: cluster.name, reset: done });
  }
  for (const { component, nodes, ms } of done) {
    show(context, `restored the installed ${component} on ${listed(nodes)} · ${seconds(ms)}\n`);
  }
  if (done.length === 0) show(context, 'nothing to reset: all nodes run the installed code\n');
}

/** Returns a filter that excludes the components that do not run on a node, if any nodes are named. */
function isOnNodes(targets: readonly string[]): (component: Component) => boolean {
  return ({ renewal }) => renewal.by !== 'cluster' || targets.length === 0;
}

/** Returns the running nodes that have development code for any of `candidates`. */
async function nodesWith(cluster: Cluster, some: readonly Component[]): Promise<readonly string[]> {
  const { nodes } = await cluster.status({ units: false });
  const has = ({ dev }: { readonly dev: Readonly<Record<string, unknown>> }): boolean =>
    some.some(({ program }) => program in dev);
  return nodes.filter((node) => node.state === 'running' && has(node)).map(({ name }) => name);
}

function listed(nodes: RollReport['nodes']): string {
  return nodes.map(({ node }) => node).join(' ');
}

function seconds(ms: number): string {
  return `${(ms / 1000).toFixed(ms < 1000 ? 2 : 1)} s`;
}
