// Explains a slow boot step: it names the nodes and units that the step waits for, and shows the
// log of each unit that crashes. A unit that hangs may be waiting for a crashing one on another node.
import { escapeControls } from '@corral/kit';
import type { Clock } from '@corral/kit';
import { isUserService } from '../../model/reach/user-programs.js';
import type { NodeHandle, NodeUnitInfo } from '../../model/runtime/runtime.js';
import { formatNodeRanges } from '../../model/status/node-names.js';

type BootMonitorOptions = {
  readonly clock: Clock;
  readonly nodes: {
    readonly starting: readonly NodeHandle[];
    readonly started: readonly NodeHandle[];
  };
  readonly warn: (text: string) => void;
};

const pollIntervalMs = 4_000;
/** A query runs a program on the node, so each poll covers only this many starting and started nodes. */
const queriedNodesMax = 6;
const logLineCount = 10;

export class BootMonitor {
  readonly #options: BootMonitorOptions;
  readonly #reportedUnits = new Set<string>();

  constructor(options: BootMonitorOptions) {
    this.#options = options;
  }

  /** Polls until the result is disposed. `goal` is what the step waits for, unless a unit is still starting. */
  watch(goal: () => string, onProgress: (progress: string) => void): Disposable {
    const { clock, nodes } = this.#options;
    const stopped = new AbortController();
    const { signal } = stopped;
    const poll = async (): Promise<void> => {
      for (;;) {
        const startedCount = nodes.started.length;
        await clock.sleep(pollIntervalMs, { signal });
        // Queries would only slow down a boot in which nodes keep coming up.
        const startingUnits =
          nodes.started.length > startedCount ? [] : await this.#inspectNodes(signal);
        signal.throwIfAborted();
        onProgress(`waiting for ${startingUnits.join(', ') || goal()}`);
      }
    };
    // The loop rejects when the step has ended.
    poll().catch(() => undefined);
    return { [Symbol.dispose]: () => stopped.abort() };
  }

  /** Reports the crashes, and returns texts such as "db.service on w1 w2" for the units that delay their nodes. */
  async #inspectNodes(signal: AbortSignal): Promise<readonly string[]> {
    const { nodes } = this.#options;
    const starting = nodes.starting
      .filter(({ isLoadingImages }) => isLoadingImages !== true)
      .slice(0, queriedNodesMax);
    const hostsByUnit = new Map<string, string[]>();
    for (const node of [...starting, ...nodes.started.slice(-queriedNodesMax)]) {
      signal.throwIfAborted();
      const { units } = await node.inspect().catch(() => ({ units: [] }));
      for (const unit of units.filter(({ name }) => isUserService(name))) {
        if (hasCrashed(unit)) await this.#reportCrash(node, unit, signal);
        if (unit.state === 'activating' && unit.detail === undefined && starting.includes(node))
          hostsByUnit.getOrInsert(unit.name, []).push(node.plan.name);
      }
    }
    return [...hostsByUnit].map(([unit, hosts]) => `${unit} on ${formatNodeRanges(hosts)}`);
  }

  async #reportCrash(node: NodeHandle, unit: NodeUnitInfo, signal: AbortSignal): Promise<void> {
    if (this.#reportedUnits.has(unit.name)) return;
    const log = await node.lastLogLines(logLineCount, unit.name).catch(() => []);
    signal.throwIfAborted();
    this.#reportedUnits.add(unit.name);
    const problem = unit.state === 'failed' ? 'has failed' : 'has exited and is restarted';
    const headline = `${unit.name} ${problem} on ${node.plan.name}${log.length > 0 ? ':' : ''}`;
    this.#options.warn([headline, ...log].map((line) => escapeControls(line)).join('\n    '));
  }
}

function hasCrashed({ state, detail, restarts = 0 }: NodeUnitInfo): boolean {
  return state === 'failed' || detail === 'restarting' || restarts > 0;
}
