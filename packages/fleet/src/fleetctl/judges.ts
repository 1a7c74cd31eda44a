// Decides when a unit counts as started, stopped, unloaded or gone. In fleet, "launched" only means
// that a start was requested, so these checks also consider the state that systemd reports.
import type { Clock } from '@corral/kit';
import type { UnitState } from '../model/snapshot.js';
import type { UnitView } from '../model/views.js';
import type { Context } from './context.js';
import { MachineNames } from './machine-names.js';
import { done } from './waiting.js';
import type { Judge, Seen, Verdict } from './waiting.js';

/**
 * How long an unchanged state is considered possibly stale. Machines report once per second, so a
 * request takes a while to show.
 */
const settlingMs = 3_000;
/** The systemd active states of a running unit. */
export const running = ['active', 'reloading'];
const changing = ['activating', 'deactivating', 'maintenance'];

export class Judges {
  readonly #fleet: Context['fleet'];
  readonly #names: MachineNames;
  readonly #clock: Clock;
  readonly #stdout: (text: string) => void;
  /** The active state of each unit before its start was requested. */
  readonly #before = new Map<string, string | undefined>();
  /** The current active state of each launched unit, and when it was first observed. */
  readonly #since = new Map<string, { readonly state: string; readonly at: number }>();

  constructor({ fleet, clock, stdout }: Pick<Context, 'fleet' | 'clock' | 'stdout'>) {
    this.#fleet = fleet;
    this.#names = new MachineNames(fleet);
    this.#clock = clock;
    this.#stdout = stdout;
  }

  /**
   * Records a unit's state before it is started, so that `isStarted` does not mistake an old
   * failure for a new one.
   */
  remember(name: string, state: UnitState | undefined): void {
    this.#before.set(name, state?.activeState);
  }

  readonly isStarted: Judge = async (name, seen) => {
    const { unit } = seen;
    if (unit === undefined) return gone;
    if (unit.targetState !== 'launched')
      return { kind: 'failed', why: 'was stopped in the meantime' };
    if (unit.currentState !== 'launched') return this.#unplaced(unit);
    if (!this.#since.has(name)) await this.#tell(unit);
    const state = stateOf(seen);
    const steadyMs = this.#steadyMs(name, state?.activeState ?? '');
    const place = await this.#placeOf(unit);
    if (state === undefined) return waiting(`has no state on ${place} yet`);
    const { activeState, subState, loadState, hash } = state;
    const shown = `${activeState} (${subState})`;
    if (hash !== '' && hash !== unit.file.hash)
      return waiting(`still has its old unit file on ${place}`);
    if (running.includes(activeState) && loadState === 'loaded') return done;
    if (changing.includes(activeState)) return waiting(`is ${shown} on ${place}`);
    const isNew = activeState === 'failed' && this.#before.get(name) !== 'failed';
    if (!isNew && steadyMs < settlingMs) return waiting(`is still ${shown} on ${place}`);
    if (isOneshot(unit) && activeState === 'inactive' && loadState === 'loaded') return done;
    const what = loadState === 'loaded' ? `is ${shown}` : `cannot be loaded (${loadState})`;
    return { kind: 'failed', why: `${what} on ${place}. See fleetctl status ${name}` };
  };

  /** Done when the unit is no longer running. It stays loaded on its machine. */
  readonly isStopped: Judge = async (name, seen) => {
    const { unit } = seen;
    if (unit === undefined) return gone;
    const state = stateOf(seen);
    const place = await this.#placeOf(unit);
    if (unit.currentState === 'launched') return waiting(`is still launched on ${place}`);
    if (state !== undefined && [...running, ...changing].includes(state.activeState)) {
      return waiting(`is ${state.activeState} (${state.subState}) on ${place}`);
    }
    this.remember(name, state);
    await this.#tell(unit);
    return done;
  };

  readonly isLoaded: Judge = async (name, seen) => {
    const { unit } = seen;
    if (unit?.currentState === 'inactive') return this.#unplaced(unit);
    return this.isStopped(name, seen);
  };

  readonly isUnloaded: Judge = async (_name, { unit }) => {
    if (unit === undefined) return gone;
    if (unit.currentState !== 'inactive')
      return waiting(`is still on ${await this.#placeOf(unit)}`);
    await this.#tell(unit);
    return done;
  };

  /** Done when no machine reports a state for the destroyed unit any more. */
  readonly isGone: Judge = async (_name, { states }) => {
    const [state] = states;
    if (state === undefined) return done;
    return waiting(`is still on ${await this.#names.of(state.machineId)}`);
  };

  #steadyMs(name: string, state: string): number {
    const now = this.#clock.now();
    if (this.#since.get(name)?.state !== state) this.#since.set(name, { state, at: now });
    return now - (this.#since.get(name)?.at ?? now);
  }

  async #unplaced({ name, machineId }: UnitView): Promise<Verdict> {
    if (machineId === undefined) {
      const why = (await this.#fleet.explain(name))?.summary;
      return waiting(
        `has no machine: ${why ?? 'no machine matches, or no fleetd is scheduling units'}`,
      );
    }
    return waiting(`has not been loaded by ${await this.#names.of(machineId)} yet`);
  }

  async #tell(unit: UnitView): Promise<void> {
    // An inactive unit may still have a machine, because the engine unschedules it a moment later.
    const isOff = unit.currentState === 'inactive' || unit.machineId === undefined;
    const place = isOff ? '' : ` on ${await this.#placeOf(unit)}`;
    this.#stdout(`Unit ${unit.name} ${unit.currentState}${place}\n`);
  }

  async #placeOf({ machineId }: UnitView): Promise<string> {
    return machineId === undefined ? 'no machine' : this.#names.of(machineId);
  }
}

const gone: Verdict = { kind: 'failed', why: 'was destroyed in the meantime' };

function waiting(why: string): Verdict {
  return { kind: 'waiting', why };
}

function stateOf({ unit, states }: Seen): UnitState | undefined {
  return states.find(({ machineId }) => machineId === unit?.machineId);
}

function isOneshot({ file }: UnitView): boolean {
  return file.options.some(({ name, value }) => name === 'Type' && value === 'oneshot');
}
