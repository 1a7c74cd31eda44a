// An in-memory `UnitManager`. Starts and stops succeed immediately, and tests simulate other
// changes with `set`.
import { UnitError } from '../files/unit-file.js';
import { checkUnitName } from '../files/unit-name.js';
import { stateWords, unknownUnit } from '../manager/unit-manager.js';
import type { UnitManager, UnitStatus } from '../manager/unit-manager.js';

export class FakeUnits implements UnitManager {
  /** The calls in order, such as "load UNIT", "start UNIT" and "daemon-reload". */
  readonly calls: string[] = [];
  /** The contents of the unit files, by unit name. */
  readonly files = new Map<string, string>();
  /** The contents as of the last `daemonReload`. */
  readonly #known = new Map<string, string>();
  readonly #units = new Map<string, UnitStatus>();
  readonly #listeners = new Set<(unit: UnitStatus) => void>();
  #pid = 1000;

  /** Simulates a spontaneous change of a unit, such as its program exiting. */
  set(unit: string, change: Partial<UnitStatus>): void {
    const before = stateWords(this.#statusOf(unit));
    const status = { ...this.#statusOf(unit), ...change };
    this.#units.set(unit, status);
    if (stateWords(status) === before) return;
    for (const listener of [...this.#listeners]) listener(status);
  }

  /** Returns the text that the unit would run with if it were started now. */
  textOf(unit: string): string | undefined {
    return this.#known.get(unit);
  }

  daemonReload(): Promise<void> {
    this.calls.push('daemon-reload');
    for (const unit of [...this.#known.keys()]) {
      if (this.files.has(unit)) continue;
      this.#known.delete(unit);
      this.set(unit, { loadState: 'not-found', fragmentPath: undefined });
    }
    for (const [unit, text] of this.files) {
      if (this.#known.get(unit) === text) continue;
      this.#known.set(unit, text);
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
    return this.#statusOf(unit).activeState === 'failed' ? 'failed' : 'done';
  }

  load(unit: string, text: string): Promise<void> {
    return this.#call('load', unit, () => void this.files.set(unit, text));
  }

  unload(unit: string): Promise<void> {
    return this.#call('unload', unit, () => {
      this.files.delete(unit);
      this.#down(unit);
    });
  }

  start(unit: string): Promise<void> {
    return this.#call('start', unit, () => {
      if (!this.#known.has(unit)) {
        throw new UnitError('E_UNIT_START', `Unit ${unit} not found.`);
      }
      if (this.#statusOf(unit).activeState === 'active') return;
      const mainPid = this.#pid++;
      this.set(unit, { activeState: 'active', subState: 'running', result: 'success', mainPid });
    });
  }

  stop(unit: string): Promise<void> {
    return this.#call('stop', unit, () => this.#down(unit));
  }

  states(units: readonly string[] = [...this.#units.keys()]): Promise<readonly UnitStatus[]> {
    return new Promise((resolve) => {
      units.forEach(checkUnitName);
      resolve(units.map((unit) => this.#statusOf(unit)));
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

  #call(verb: string, unit: string, carryOut: () => void): Promise<void> {
    return new Promise((resolve) => {
      checkUnitName(unit);
      this.calls.push(`${verb} ${unit}`);
      carryOut();
      resolve();
    });
  }

  #statusOf(unit: string): UnitStatus {
    return this.#units.get(unit) ?? unknownUnit(unit);
  }

  #down(unit: string): void {
    if (this.#statusOf(unit).activeState === 'inactive') return;
    this.set(unit, { activeState: 'inactive', subState: 'dead', mainPid: undefined });
  }
}
