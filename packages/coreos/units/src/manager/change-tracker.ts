// Finds the units whose states have changed, by comparing systemd's list of units with the states
// that a listener was last told.
import { formatStates, notFoundStatus } from './unit-manager.js';
import type { UnitStatus } from './unit-manager.js';

type StateSource = {
  /** Maps each unit in systemd's memory to its `formatStates`. This is much cheaper than `states`. */
  readonly list: () => Promise<ReadonlyMap<string, string>>;
  readonly states: (names: readonly string[]) => Promise<readonly UnitStatus[]>;
};

/** The original fleet polls systemd at the same interval. */
export const pollIntervalMs = 1_000;
const notFoundState = formatStates(notFoundStatus(''));

export class ChangeTracker {
  readonly #source: StateSource;
  readonly #isWanted: (name: string) => boolean;
  readonly #lastStates = new Map<string, string>();

  constructor(source: StateSource, isWanted: (name: string) => boolean = () => true) {
    this.#source = source;
    this.#isWanted = isWanted;
  }

  /** Returns the changes since the last successful call. Calls must not overlap. */
  async findChanges(options: { readonly mayFilesDiffer: boolean }): Promise<readonly UnitStatus[]> {
    const listed = await this.#source.list();
    for (const name of this.#lastStates.keys())
      if (!this.#isWanted(name)) this.#lastStates.delete(name);
    const names = [...listed.keys()].filter(
      (name) => this.#isWanted(name) && listed.get(name) !== this.#lastStates.get(name),
    );
    // Query unlisted units by name, because systemd drops stopped units from the list. Skip a unit that is
    // already known to be stopped, unless its file may have changed.
    for (const [name, state] of this.#lastStates) {
      if (listed.has(name) || state === notFoundState) continue;
      if (options.mayFilesDiffer || !state.endsWith(' inactive dead')) names.push(name);
    }
    const changes = (await this.#source.states(names)).filter(
      (unit) => formatStates(unit) !== this.#lastStates.get(unit.name),
    );
    for (const unit of changes) this.#lastStates.set(unit.name, formatStates(unit));
    return changes;
  }
}
