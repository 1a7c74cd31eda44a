// Builds the selected components, rolls them out, and prints the result.
import type { Cluster, CodeRolloutReport, DevOptions } from '@corral/cluster';
import { buildComponent } from '@corral/cluster/dev';
import type { BuiltCode, Component, TypeChecker, TypeReport } from '@corral/cluster/dev';
import { runsOn } from '@corral/cluster';
import { hasErrorCode, systemClock } from '@corral/kit';
import type { Context } from '../../context/context.js';
import { printOut } from '../../context/context.js';
import { printObject } from '../../render/objects.js';
import type { ResultFormat } from '../../options/output-format.js';
import { createProgress } from '../../options/options.js';
import { Backlog, hasQuorum } from './backlog.js';
import { withRolloutTimeout } from './options.js';
import type { DevFlags } from './options.js';
import { describeBuild, formatSummary } from './summary.js';
import { reportTypeCheck } from './type-report.js';

const attachInstructions =
  'Chrome: open chrome://inspect. VS Code: run "Attach to corral dev". Both try port 9229 by default\n';
const leadershipWarning =
  'a leader that stops at a breakpoint loses its leadership. To debug a leader, boot a cluster with --central 1';

type DevSessionOptions = {
  readonly cluster: Cluster;
  /** The name of the selection, for the progress output. */
  readonly name: string;
  /** One component, or a client and its daemon. */
  readonly components: readonly Component[];
  readonly tree: string;
  readonly nodes: readonly string[] | undefined;
  readonly checker: TypeChecker | undefined;
  readonly flags: DevFlags;
  readonly format: ResultFormat;
  readonly context: Context;
};

type Progress = ReturnType<typeof createProgress>;

export class DevSession {
  readonly #options: DevSessionOptions;
  #inspectorsText = '';
  /** The code that was last started with `--inspect-brk`. */
  #debuggedText: string | undefined;
  #backlog = new Backlog([]);

  constructor(options: DevSessionOptions) {
    this.#options = options;
  }

  /** Builds the components and rolls them out. The type check, if any, runs concurrently. */
  deploy(): Promise<void> {
    return withRolloutTimeout(this.#options, (signal) => this.#deploy(signal));
  }

  /** Rolls out the last build that did not fail to the nodes that missed it and are back. */
  async catchUp(): Promise<void> {
    const backlog = this.#backlog;
    if (backlog.isEmpty) return;
    // Ignore an error, because the cluster may be restarting, and the caller tries again.
    const status = await this.#options.cluster.status().catch(() => undefined);
    const nodes = status === undefined ? [] : backlog.takeReturnedNodes(status, systemClock.now());
    if (nodes.length === 0) return;
    await withRolloutTimeout(this.#options, (signal) => this.#deploy(signal, nodes));
  }

  /** With `returnedNodes`, rolls out the backlog's code to those nodes instead of building. */
  async #deploy(signal: AbortSignal, returnedNodes?: readonly string[]): Promise<void> {
    const { name, flags, format, context } = this.#options;
    const nodes = returnedNodes ?? this.#options.nodes;
    const checker = returnedNodes === undefined ? this.#options.checker : undefined;
    const previousBacklog = this.#backlog;
    const startedAt = performance.now();
    const elapsedMs = (): number => Math.round(performance.now() - startedAt);
    const progress = createProgress(flags, context, `corral dev ${name}`);
    try {
      checker?.cancel();
      if (returnedNodes === undefined) this.#backlog = new Backlog(await this.#build(progress));
      const { builds } = this.#backlog;
      const typeCheck = checker?.check();
      const reports: CodeRolloutReport[] = [];
      // Start with the daemon, which comes last, so that its client stays unchanged if it is rolled back.
      for (const built of builds.toReversed()) {
        const debugging = this.#chooseDebugging(built, returnedNodes !== undefined);
        const report = await this.#rollOut(built, { nodes, ...debugging, signal }, progress);
        if (debugging.inspectBrk) this.#debuggedText = built.text;
        reports.unshift(report);
        for (const { node } of report.skipped) this.#backlog.add(node, built.component);
        if (format === 'table' && (nodes === undefined || report.nodes.length > 0))
          printOut(context, formatSummary(report, elapsedMs(), built, debugging.inspectBrk));
        await this.#announceInspectors(report, progress);
      }
      const totalMs = elapsedMs();
      // In watch mode, do not wait for the type check, so that it does not delay the next rebuild.
      const reportingTypes =
        typeCheck === undefined ? undefined : reportTypeCheck(typeCheck, flags, context, signal);
      const typeReport = flags.watch === true ? undefined : await reportingTypes;
      await this.#print({ builds, reports, totalMs, typeReport });
    } catch (error) {
      // Do not give code that was rolled back to the nodes that return later.
      if (hasErrorCode(error, 'E_DEV_WORSE')) this.#backlog = previousBacklog;
      else if (returnedNodes !== undefined || this.#backlog !== previousBacklog)
        await this.#postponeIfDown(nodes);
      throw error;
    } finally {
      progress.close();
    }
  }

  /** Adds the nodes of a failed rollout to the backlog, if a node that is down may have caused the failure. */
  async #postponeIfDown(names: readonly string[] | undefined): Promise<void> {
    const { cluster, components, flags, context } = this.#options;
    if (flags.watch !== true || context.signal.aborted) return;
    const status = await cluster.status({ units: false }).catch(() => undefined);
    if (status === undefined) return;
    const nodes = status.nodes.filter(({ name }) => names?.includes(name) ?? true);
    if (hasQuorum(status) && nodes.every(({ state }) => state === 'running')) return;
    for (const { name } of nodes)
      for (const component of components) this.#backlog.add(name, component);
  }

  async #build(progress: Progress): Promise<readonly BuiltCode[]> {
    const { components, tree } = this.#options;
    const builds: BuiltCode[] = [];
    progress.on({ kind: 'step', name: 'build', state: 'started' });
    for (const component of components) builds.push(await buildComponent(component, tree));
    const text = builds.map(describeBuild).join('; ');
    progress.on({ kind: 'step', name: 'build', state: 'done', ms: sumMs(builds), text });
    return builds;
  }

  /**
   * Applies `--inspect` and `--inspect-brk` to the daemon, and not to its client. With `--watch`, a save that
   * leaves the daemon's code unchanged does not make it wait again.
   */
  #chooseDebugging(
    { component, text }: BuiltCode,
    isCatchUp: boolean,
  ): { readonly inspect: boolean; readonly inspectBrk: boolean } {
    const { components, flags } = this.#options;
    const { inspect = false, inspectBrk = false } = component === components.at(-1) ? flags : {};
    const needsRestart = isCatchUp || text !== this.#debuggedText;
    return { inspect: inspect || inspectBrk, inspectBrk: inspectBrk && needsRestart };
  }

  async #rollOut(
    { component, text }: BuiltCode,
    {
      nodes,
      ...options
    }: Pick<DevOptions, 'inspect' | 'inspectBrk' | 'signal'> & {
      readonly nodes: readonly string[] | undefined;
    },
    progress: Progress,
  ): Promise<CodeRolloutReport> {
    const { cluster } = this.#options;
    const skipped = nodes === undefined ? [] : await this.#findNodesToSkip(component, nodes);
    for (const { node, why } of skipped)
      progress.on({ kind: 'warning', text: `${node} ${why}: skipped` });
    const report = await cluster.dev({
      component: component.role === 'worker' ? 'proxy' : component.name,
      isReplacement: component.replacement !== undefined,
      text,
      nodes: nodes?.filter((name) => !skipped.some(({ node }) => node === name)),
      onProgress: progress.on,
      ...options,
    });
    return { ...report, skipped: [...skipped, ...report.skipped] };
  }

  /**
   * Returns the named nodes to leave out, because the rollout would reject them. A node that does not run a
   * daemon still gets the daemon's client. With `--watch`, a node that is down does not hold up the others.
   */
  async #findNodesToSkip(
    component: Component,
    names: readonly string[],
  ): Promise<CodeRolloutReport['skipped']> {
    const { cluster, components, flags } = this.#options;
    const [isOptional, skipsDownNodes] = [component !== components[0], flags.watch === true];
    if (!isOptional && !skipsDownNodes) return [];
    const { nodes } = await cluster.status({ units: isOptional });
    return nodes.flatMap(({ name, state, units }) => {
      if (!names.includes(name)) return [];
      if (state !== 'running') return skipsDownNodes ? [{ node: name, why: `is ${state}` }] : [];
      if (!isOptional || runsOn(component, { units })) return [];
      return [{ node: name, why: `does not run ${component.program}` }];
    });
  }

  /**
   * Prints the addresses to which a debugger can attach. With `--watch`, prints the addresses again only if
   * they have changed.
   */
  async #announceInspectors(
    { component, inspectors = [] }: CodeRolloutReport,
    progress: Progress,
  ): Promise<void> {
    const { cluster, format, context } = this.#options;
    const text = inspectors
      .map(({ node, address }) => `the inspector of ${node} listens on ${address}\n`)
      .join('');
    if (text === '' || text === this.#inspectorsText) return;
    this.#inspectorsText = text;
    if (format === 'table') printOut(context, `${text}${attachInstructions}`);
    if (component !== 'kv-raft') return;
    const { nodes } = await cluster.status({ units: false });
    const members = nodes.filter(({ raft }) => raft !== null).map(({ name }) => name);
    if (members.length > 1 && inspectors.some(({ node }) => members.includes(node)))
      progress.on({ kind: 'warning', text: leadershipWarning });
  }

  /** Prints one document, which describes the first component. Any further components are under `others`. */
  async #print(result: {
    readonly builds: readonly BuiltCode[];
    readonly reports: readonly CodeRolloutReport[];
    readonly totalMs: number;
    readonly typeReport: TypeReport | undefined;
  }): Promise<void> {
    const { format, context, cluster } = this.#options;
    if (format !== 'json' && format !== 'yaml') return;
    const { builds, reports, totalMs, typeReport } = result;
    const [first, ...others] = reports.map(({ ms: _ms, ...report }) => report);
    const inspectors = reports.at(-1)?.inspectors;
    await printObject(context, format, {
      schema: 1,
      cluster: cluster.name,
      ...first,
      ...(inspectors && { inspectors }),
      ...(others.length > 0 && { others }),
      timings: { build: sumMs(builds), roll: sumMs(reports), total: totalMs },
      types: typeReport ?? null,
    });
  }
}

function sumMs(steps: readonly { readonly ms: number }[]): number {
  return steps.reduce((sum, { ms }) => sum + ms, 0);
}
