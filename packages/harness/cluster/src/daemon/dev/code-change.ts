// The `NodeChange` that deploys new code for one program.
import { ClusterError } from '@corral/kit';
import type { Clock } from '@corral/kit';
import type { NodeChange, Version } from '../rollout/node-change.js';
import type { DiscoveryHandle, NodeHandle, NodeState } from '../../model/runtime/runtime.js';
import type { NodeStatus } from '../../model/status/status.js';
import { storeUnit } from '../../model/store-settings/store-unit.js';
import {
  parseCodeHash,
  readCode,
  removeCode,
  writeCode,
} from '../../model/installation/code-files.js';
import { waitingStatus, withInspector } from '../../model/installation/inspector-code.js';
import { runsOn } from '../../model/installation/components.js';
import type { Component } from '../../model/installation/components.js';
import { isStoreWaitingForDebugger, startForDebugger } from './start-for-debugger.js';

/** How long etcd must stay healthy after a restart, to catch code that crashes on its first heartbeats. */
export const storeMinHealthyMs = 100;
/**
 * How long a program other than etcd must keep running after a restart. This is longer, because
 * staying alive is its only health check.
 */
export const defaultMinHealthyMs = 1_000;
/** The unit that runs coreos-cloudinit on a container node. */
const cloudinitUnit = 'user-cloudinit@var-lib-coreos\\x2dinstall-user_data.service';

export type CodeChangeOptions = {
  readonly component: Component;
  /** The code, as returned by `addHashAndSourceMap`. Undefined removes the code that was deployed earlier. */
  readonly text: string | undefined;
  /** Whether the program opens an inspector. */
  readonly inspect?: boolean | undefined;
  /** Whether the restarted program waits for a debugger before it runs. Requires `inspect`. */
  readonly inspectBrk?: boolean | undefined;
  /** Nodes that are about to boot anyway, and are therefore not restarted. */
  readonly bootLater?: readonly string[] | undefined;
  /** The nodes that would not run the code, each with the reason. */
  readonly skipReasons?: ReadonlyMap<string, string>;
};

export class CodeChange implements NodeChange {
  readonly title: string;
  readonly noun = 'code';
  readonly errorCode = 'E_DEV_WORSE';
  readonly version: Version;
  readonly role: Component['role'];
  readonly unit: string | undefined;
  readonly bootUnit: string | undefined;
  readonly minHealthyMs: number;
  readonly leavesUnitDown: boolean;
  readonly #options: CodeChangeOptions;
  readonly #clock: Clock;
  /** The code that each node had before the change, by node name. `undo` restores it. */
  readonly #previousCode = new Map<string, string | undefined>();

  constructor(options: CodeChangeOptions, clock: Clock) {
    const { component, text } = options;
    this.#options = options;
    this.#clock = clock;
    this.leavesUnitDown = options.inspectBrk === true;
    this.version = toCodeVersion(text);
    this.title = `${component.replacement?.name ?? component.name} ${this.version ?? 'the installed code'}`;
    this.role = component.role;
    this.unit = findWatchedUnit(component);
    this.bootUnit = component.renewal.by === 'boot' ? cloudinitUnit : undefined;
    this.minHealthyMs = this.unit === storeUnit ? storeMinHealthyMs : defaultMinHealthyMs;
  }

  skipReason(node: NodeStatus): string | undefined {
    const { component, skipReasons } = this.#options;
    return runsOn(component, node)
      ? skipReasons?.get(node.name)
      : `does not run ${component.program}`;
  }

  /** A member that waits for a debugger may be the reason for a missing quorum, and its restart ends the wait. */
  mayRestoreQuorum(node: NodeStatus): boolean {
    return this.unit === storeUnit && isStoreWaitingForDebugger(node);
  }

  getVersion({ devDir }: NodeHandle): Version {
    return toCodeVersion(readCode(devDir, this.#options.component.program));
  }

  /**
   * Whether the node already has this code. Compares the whole text, because a new comment changes the source
   * map but not the hash. A program that is to wait for a debugger always needs a restart.
   */
  isAppliedTo(node: NodeHandle): boolean {
    const options = this.#options;
    if (options.inspectBrk === true) return false;
    return readCode(node.devDir, options.component.program) === prepareCode(node, options);
  }

  async apply(
    node: NodeHandle,
    state: NodeState,
    units: NodeStatus['units'],
  ): Promise<string | undefined> {
    const { component, bootLater = [], inspectBrk = false } = this.#options;
    const { inspectorAccess: access } = node;
    const text = prepareCode(node, this.#options);
    this.#previousCode.set(node.plan.name, readCode(node.devDir, component.program));
    await this.#install(node, text);
    if (state !== 'running') return state;
    if (component.renewal.by === 'nothing' || !runsOn(component, { units }))
      return `applies at the next start of ${component.program}`;
    if (bootLater.includes(node.plan.name)) return 'applies at the next boot';
    if (!inspectBrk || text === undefined || access === undefined) {
      await this.#restart(node);
      return undefined;
    }
    await startForDebugger({
      program: component.program,
      text,
      access,
      install: (code) => this.#install(node, code),
      start: () => this.#restart(node),
      clock: this.#clock,
    });
    return waitingStatus;
  }

  async undo(node: NodeHandle): Promise<void> {
    await this.#install(node, this.#previousCode.get(node.plan.name));
    await this.#restart(node);
  }

  async #install(node: NodeHandle, text: string | undefined): Promise<void> {
    const { program } = this.#options.component;
    if (text === undefined) removeCode(node.devDir, program);
    else writeCode(node.devDir, program, text);
    await node.syncDevDir?.();
  }

  async #restart(node: NodeHandle): Promise<void> {
    const { renewal: reloadStrategy } = this.#options.component;
    if (reloadStrategy.by === 'unit')
      await node.restartUnit(reloadStrategy.unit, reloadStrategy.end);
    if (reloadStrategy.by !== 'boot') return;
    await node.stop();
    await node.start();
  }
}

/** Returns the text to write for a node or the discovery service. Throws ClusterError E_FAILED. */
export function prepareCode(
  { inspectorAccess }: Pick<DiscoveryHandle, 'inspectorAccess'>,
  { component, text, inspect }: CodeChangeOptions,
): string | undefined {
  if (text === undefined || inspect !== true) return text;
  if (inspectorAccess === undefined)
    throw new ClusterError('E_FAILED', 'this runtime cannot open an inspector');
  return withInspector(text, inspectorAccess.host, component.program);
}

export function toCodeVersion(text: string | undefined): Version {
  return text === undefined ? null : (parseCodeHash(text) ?? 'unknown');
}

/** Returns the unit whose health shows whether a restart succeeded. */
function findWatchedUnit({ renewal: reloadStrategy }: Component): string | undefined {
  if (reloadStrategy.by === 'unit') return reloadStrategy.unit;
  return reloadStrategy.by === 'boot' ? storeUnit : undefined;
}
