// An in-memory `UnitManager`. Starts and stops succeed immediately, and tests simulate other
// changes with `set`.
import { UnitError } from '../files/unit-file.js';
import { checkUnitName } from '../files/unit-name.js';
import { formatStates, notFoundStatus } from '../manager/unit-manager.js';
import type { UnitManager, UnitStatus } from '../manager/unit-manager.js';

export class FakeUnits implements UnitManager {
  /** The calls in order, such as "load UNIT", "start UNIT" and "daemon-reload". */
  readonly calls: string[] = [];
  readonly files = new Map<string, string>();
  /** The contents of the unit files as of the last `daemonReload`. */
  readonly #loadedTexts = new Map<string, string>();
  readonly #units = new Map<string, UnitStatus>();
  readonly #listeners = new Set<(unit: UnitStatus) => void>();
  #nextPid = 1000;

  /** Simulates a spontaneous change of a unit, such as its program exiting. */
  set(unit: string, change: Partial<UnitStatus>): void {
    const previousStates = formatStates(this.#getStatus(unit));
    const status = { ...this.#getStatus(unit), ...change };
    this.#units.set(unit, status);
    if (formatStates(status) === previousStates) return;
    for (const listener of [...this.#listeners]) listener(status);
  }

  /** Returns the text that the unit would run with if it were started now. */
  textOf(unit: string): string | undefined {
    return this.#loadedTexts.get(unit);
  }

  daemonReload(): Promise<void> {
    this.calls.push('daemon-reload');
    for (const unit of [...this.#loadedTexts.keys()]) {
      if (this.files.has(unit)) continue;
      this.#loadedTexts.delete(unit);
      this.set(unit, { loadState: 'not-found', fragmentPath: undefined });
    }
    for (const [unit, text] of this.files) {
      if (this.#loadedTexts.get(unit) === text) continue;
      this.#loadedTexts.set(unit, text);
      this.set(unit, { loadState: 'loaded', fragmentPath: `/run/fleet/units/${unit}` });
    }
    return Promise.resolve();
  }

  enable(unit: string): Promise<void> {
    return this.#call('enable', unit, () => undefined);
  }

  async command(command: string, unit: string): Promise<string> {
    if (command === 'stop' || command === 'reset-failed') await this.stop(unit);
    else await this.start(unit);
    return this.#getStatus(unit).activeState === 'failed' ? 'failed' : 'done';
  }

  load(unit: string, text: string): Promise<void> {
    return this.#call('load', unit, () => void this.files.set(unit, text));
  }

  unload(unit: string): Promise<void> {
    return this.#call('unload', unit, () => {
      this.files.delete(unit);
      this.#markStopped(unit);
    });
  }

  start(unit: string): Promise<void> {
    return this.#call('start', unit, () => {
      if (!this.#loadedTexts.has(unit)) {
        throw new UnitError('E_UNIT_START', `Unit ${unit} not found.`);
      }
      if (this.#getStatus(unit).activeState === 'active') return;
      const mainPid = this.#nextPid++;
      this.set(unit, { activeState: 'active', subState: 'running', result: 'success', mainPid });
    });
  }

  stop(unit: string): Promise<void> {
    return this.#call('stop', unit, () => this.#markStopped(unit));
  }

  states(units: readonly string[] = [...this.#units.keys()]): Promise<readonly UnitStatus[]> {
    return new Promise((resolve) => {
      units.forEach(checkUnitName);
      resolve(units.map((unit) => this.#getStatus(unit)));
    });
  }

  onChange(listener: (unit: UnitStatus) => void): () => void {
    this.#listeners.add(listener);
    queueMicrotask(() => {
      for (const status of this.#listeners.has(listener) ? this.#units.values() : []) {
        listener(status);
      }
    });
    return () => void this.#listeners.delete(listener);
  }

  #call(verb: string, unit: string, operation: () => void): Promise<void> {
    return new Promise((resolve) => {
      checkUnitName(unit);
      this.calls.push(`${verb} ${unit}`);
      operation();
      resolve();
    });
  }

  #getStatus(unit: string): UnitStatus {
    return this.#units.get(unit) ?? notFoundStatus(unit);
  }

  #markStopped(unit: string): void {
    if (this.#getStatus(unit).activeState === 'inactive') return;
    this.set(unit, { activeState: 'inactive', subState: 'dead', mainPid: undefined });
  }
}
