// Builds a component, rolls it out, and prints the result.
import type { Cluster, CodeRolloutReport } from '@corral/cluster';
import { buildComponent } from '@corral/cluster/dev';
import type { BuiltCode, Component, TypeChecker, TypeReport } from '@corral/cluster/dev';
import type { Context } from '../../context/context.js';
import { printOut } from '../../context/context.js';
import { printObject } from '../../render/objects.js';
import type { ResultFormat } from '../../options/output-format.js';
import { createProgress } from '../../options/options.js';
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
  readonly component: Component;
  readonly tree: string;
  readonly nodes: readonly string[] | undefined;
  readonly checker: TypeChecker | undefined;
  readonly flags: DevFlags;
  readonly format: ResultFormat;
  readonly context: Context;
};

export class DevSession {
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
