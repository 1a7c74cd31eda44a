// Adapts the supervisor to the `UnitManager` interface, with the same names, files and states as
// systemd.
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { errorFields, tryOrUndefined } from '@corral/kit';
import { disableUnit, enableUnit } from '../files/enable.js';
import { resolveAlias } from '../files/load.js';
import { resolveInRoot } from '../files/root-paths.js';
import { expandSpecifiers } from '../files/specifiers.js';
import { UnitError, parseBoolean } from '../files/unit-file.js';
import { checkUnitName } from '../files/unit-name.js';
import { formatStates, notFoundStatus } from '../manager/unit-manager.js';
import type { UnitManager, UnitSetup, UnitStatus } from '../manager/unit-manager.js';
import type { UnitLoadInfo } from './inspect.js';
import { getNodeUnitLoadInfo } from './start-plan.js';
import type { NodeOptions } from './start-transaction.js';
import type { UnitTable } from './unit-table.js';

/**
 * The operations that are delegated to the supervisor. Unlike those of `UnitManager`, these `start`
 * and `stop` methods wait for completion.
 */
type SupervisorCommands = Pick<UnitSetup, 'command'> & {
  start(name: string): Promise<unknown>;
  stop(name: string): Promise<void>;
};

export class SupervisedUnits implements UnitManager {
  readonly #supervisor: SupervisorCommands;
  readonly #node: NodeOptions;
  readonly #units: UnitTable;

  constructor(supervisor: SupervisorCommands, node: NodeOptions, units: UnitTable) {
    this.#supervisor = supervisor;
    this.#node = node;
    this.#units = units;
  }

  /** Unit files are read at every start, so this only notifies listeners that load states may have changed. */
  daemonReload(): Promise<void> {
    for (const name of this.#units.names()) this.#units.notify(name);
    return Promise.resolve();
  }

  enable(unit: string, options: { readonly runtime: boolean }): Promise<void> {
    return promiseTry(() => {
      checkUnitName(unit);
      const result = enableUnit(this.#node.root, unit, options);
      if (result.kind === 'skipped') throw new UnitError('E_UNIT_FILE', result.reason);
    });
  }

  command(command: string, unit: string): Promise<string> {
    return promiseTry(() => {
      if (/start/.test(command)) this.#checkManualAllowed('RefuseManualStart', unit);
      if (command === 'stop' || command === 'restart')
        this.#checkManualAllowed('RefuseManualStop', unit);
      return this.#supervisor.command(command, unit);
    });
  }

  async load(unit: string, text: string): Promise<void> {
    const hostPath = this.#unitFilePath(unit);
    mkdirSync(dirname(hostPath), { recursive: true });
    rmSync(hostPath, { force: true });
    writeFileSync(hostPath, text);
    try {
      await this.enable(unit, { runtime: true });
    } catch (error) {
      rmSync(hostPath);
      throw error;
    }
    this.#units.notify(unit);
  }

  async unload(unit: string): Promise<void> {
    const hostPath = this.#unitFilePath(unit);
    await this.#supervisor.stop(unit);
    disableUnit(this.#node.root, unit, { runtime: true });
    rmSync(hostPath, { force: true });
    this.#units.forget(unit);
    this.#units.notify(unit);
  }

  start(unit: string): Promise<void> {
    return promiseTry(() => {
      checkUnitName(unit);
      const loadInfo = getNodeUnitLoadInfo(this.#node, unit);
      if (loadInfo.loadState !== 'loaded') {
        throw new UnitError('E_UNIT_START', describeLoadFailure(unit, loadInfo));
      }
      this.#checkManualAllowed('RefuseManualStart', unit);
      this.#runInBackground(unit, this.#supervisor.start(unit));
    });
  }

  stop(unit: string): Promise<void> {
    return promiseTry(() => {
      checkUnitName(unit);
      this.#checkManualAllowed('RefuseManualStop', unit);
      this.#runInBackground(unit, this.#supervisor.stop(unit));
    });
  }

  states(units?: readonly string[]): Promise<readonly UnitStatus[]> {
    return promiseTry(() => {
      units?.forEach(checkUnitName);
      // Validate only the names that the caller passed. The unit table may hold invalid names from
      // a cloud-config or a link, which must still be listed.
      return (units ?? this.#units.names()).map((unit) =>
        this.#getStatus(resolveAlias(this.#node.root, unit)),
      );
    });
  }

  onChange(listener: (unit: UnitStatus) => void): () => void {
    const lastStates = new Map<string, string>();
    const notify = (name: string): void => {
      const status = this.#getStatus(name);
      const states = formatStates(status);
      if (lastStates.get(name) === states) return;
      lastStates.set(name, states);
      listener(status);
    };
    const unsubscribe = this.#units.onChange(notify);
    let isUnsubscribed = false;
    queueMicrotask(() => {
      for (const name of isUnsubscribed ? [] : this.#units.names()) notify(name);
    });
    return () => {
      isUnsubscribed = true;
      unsubscribe();
    };
  }

  /** Throws if the unit sets `option`, which allows it to be started or stopped only as a dependency. */
  #checkManualAllowed(option: 'RefuseManualStart' | 'RefuseManualStop', name: string): void {
    const { unit } = getNodeUnitLoadInfo(this.#node, name);
    if (parseBoolean(unit?.get('Unit', option)) !== true) return;
    const reason = `unit ${name} may be requested by dependency only`;
    throw new UnitError(
      'E_UNIT_START',
      `Operation refused, ${reason} (it is configured to refuse manual start/stop).`,
    );
  }

  #getStatus(name: string): UnitStatus {
    const running = this.#units.started.get(name)?.running;
    const load = (): UnitLoadInfo => getNodeUnitLoadInfo(this.#node, name);
    // Assume that a started unit is loaded if its file cannot be read, so that it can report state changes
    // even when no file descriptor is free.
    const loadInfo: UnitLoadInfo =
      running === undefined ? load() : (tryOrUndefined(load) ?? { loadState: 'loaded' });
    const baseStatus: UnitStatus = {
      ...notFoundStatus(name),
      loadState: loadInfo.loadState,
      reason: this.#units.rejectionOf(name)?.reason ?? running?.state.reason ?? loadInfo.reason,
      description: this.#getDescription(name, loadInfo),
      fragmentPath: loadInfo.path,
    };
    if (running === undefined) {
      return name.endsWith('.target') && loadInfo.path === undefined
        ? { ...baseStatus, activeState: 'active', subState: 'active' }
        : baseStatus;
    }
    const { active, sub, result, since } = running.state;
    const { namespacePid: mainPid, trigger } = running;
    return { ...baseStatus, activeState: active, subState: sub, result, since, mainPid, trigger };
  }

  #getDescription(name: string, { unit }: UnitLoadInfo): string {
    const text = unit?.get('Unit', 'Description') ?? name;
    try {
      return expandSpecifiers(text, { ...this.#node.mapping.specifiers, unit: name }, name);
    } catch {
      return text;
    }
  }

  #unitFilePath(unit: string): string {
    checkUnitName(unit);
    return resolveInRoot(this.#node.root, `/run/fleet/units/${unit}`, { followLast: false });
  }

  /** Nothing awaits the job, so its failure is only logged. */
  #runInBackground(unit: string, job: Promise<unknown>): void {
    job.catch((error: unknown) => {
      const { error: reason, ...fields } = errorFields(error);
      this.#node.logger.error('job failed', { unit, reason, ...fields });
    });
  }
}

/** Explains why a unit could not be loaded, in systemctl's wording. */
function describeLoadFailure(unit: string, { loadState, reason }: UnitLoadInfo): string {
  if (loadState === 'not-found') return `Unit ${unit} not found.`;
  if (loadState === 'masked') return `Unit ${unit} is masked.`;
  return `Unit ${unit} has a bad unit file setting: ${reason ?? loadState}`;
}

/** Runs `operation` and returns its result as a promise, so that a synchronous exception becomes a rejection. */
function promiseTry<T>(operation: () => T | Promise<T>): Promise<T> {
  return new Promise((resolve) => {
    resolve(operation());
  });
}
