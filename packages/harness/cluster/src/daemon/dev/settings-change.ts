// The `NodeChange` that gives one component new `--set` options, and restarts its unit.
import { ClusterError } from '@corral/kit';
import type { NodeSettings } from '../../model/plan/cluster-plan.js';
import type { NodeHandle } from '../../model/runtime/runtime.js';
import type { Setting } from '../../model/store-settings/component-options.js';
import { readNodeSetting, withSettings } from '../../model/store-settings/requested-settings.js';
import { storeUnit } from '../../model/store-settings/store-unit.js';
import type { NodeChange } from '../rollout/node-change.js';
import { defaultMinHealthyMs, storeMinHealthyMs } from './code-change.js';
import { findUnit } from '../../model/installation/components.js';
import type { Component } from '../../model/installation/components.js';

type SavePlan = (node: NodeHandle) => Promise<void>;

export class SettingsChange implements NodeChange {
  readonly title: string;
  readonly noun = 'configuration';
  readonly errorCode = 'E_DEV_WORSE';
  readonly version: string;
  readonly unit: string | undefined;
  readonly minHealthyMs: number;
  /**
   * Saves a node's new settings in the plan. This is the last step, so that the rollout can be repeated if
   * the daemon is killed before it.
   */
  readonly finish: SavePlan;
  readonly #component: Component;
  readonly #settings: readonly Setting[];
  /** The settings that each node had before the change, by node name. `undo` restores them. */
  readonly #previousSettings = new Map<string, NodeSettings>();

  constructor(component: Component, settings: readonly Setting[], savePlan: SavePlan) {
    this.#component = component;
    this.#settings = settings;
    this.finish = savePlan;
    this.version = describeSettings(settings);
    this.title = this.version;
    this.unit = findUnit(component);
    this.minHealthyMs = this.unit === storeUnit ? storeMinHealthyMs : defaultMinHealthyMs;
  }

  skipReason(): undefined {
    return undefined;
  }

  getVersion({ plan }: NodeHandle): string {
    return describeSettings(this.#settings.map(([name]) => [name, readNodeSetting(plan, name)]));
  }

  isAppliedTo({ plan }: NodeHandle): boolean {
    return this.#settings.every(([name, value]) => readNodeSetting(plan, name) === value);
  }

  async apply(node: NodeHandle): Promise<undefined> {
    const { name, environment, options = {} } = node.plan;
    this.#previousSettings.set(name, { environment, options });
    await this.install(node);
    await this.#restart(node);
  }

  hasRestarted(name: string): boolean {
    return this.#previousSettings.has(name);
  }

  /** Changes the node's settings without a restart. */
  async install(node: NodeHandle): Promise<void> {
    if (node.applySettings === undefined)
      throw new ClusterError(
        'E_FAILED',
        'this runtime cannot change the settings of a running cluster',
      );
    const { environment, options } = withSettings(node.plan, Object.fromEntries(this.#settings));
    await node.applySettings({ environment, options });
  }

  async undo(node: NodeHandle): Promise<void> {
    await node.applySettings?.(this.#previousSettings.get(node.plan.name) ?? node.plan);
    await this.#restart(node);
  }

  async #restart(node: NodeHandle): Promise<void> {
    const { renewal } = this.#component;
    if (renewal.by === 'unit') await node.restartUnit(renewal.unit, renewal.end);
  }
}

export function describeSettings(settings: readonly Setting[]): string {
  return settings.map(([name, value]) => `${name}=${value || '(default)'}`).join(' ');
}
