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
const settleTimeMs = 3_000;
/** The systemd active states of a running unit. */
export const running = ['active', 'reloading'];
const transitionalStates = ['activating', 'deactivating', 'maintenance'];

export class Judges {
  readonly #fleet: Context['fleet'];
  readonly #names: MachineNames;
  readonly #clock: Clock;
  readonly #stdout: (text: string) => void;
  /** The active state of each unit before its start was requested. */
  readonly #stateBeforeStart = new Map<string, string | undefined>();
  /** The current active state of each launched unit, and when it was first observed. */
  readonly #stateSince = new Map<string, { readonly state: string; readonly at: number }>();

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
    this.#stateBeforeStart.set(name, state?.activeState);
  }

  readonly isStarted: Judge = async (name, observation) => {
    const { unit } = observation;
    if (unit === undefined) return destroyedVerdict;
    if (unit.targetState !== 'launched')
      return { kind: 'failed', why: 'was stopped in the meantime' };
    if (unit.currentState !== 'launched') return this.#unplacedVerdict(unit);
    if (!this.#stateSince.has(name)) await this.#printState(unit);
    const state = findCurrentState(observation);
    const timeInStateMs = this.#timeInStateMs(name, state?.activeState ?? '');
    const machine = await this.#describeMachine(unit);
    if (state === undefined) return waiting(`has no state on ${machine} yet`);
    const { activeState, subState, loadState, hash } = state;
    const stateText = `${activeState} (${subState})`;
    if (hash !== '' && hash !== unit.file.hash)
      return waiting(`still has its old unit file on ${machine}`);
    if (running.includes(activeState) && loadState === 'loaded') return done;
    if (transitionalStates.includes(activeState)) return waiting(`is ${stateText} on ${machine}`);
    const isNewFailure = activeState === 'failed' && this.#stateBeforeStart.get(name) !== 'failed';
    if (!isNewFailure && timeInStateMs < settleTimeMs)
      return waiting(`is still ${stateText} on ${machine}`);
    if (isOneshot(unit) && activeState === 'inactive' && loadState === 'loaded') return done;
    const problem = loadState === 'loaded' ? `is ${stateText}` : `cannot be loaded (${loadState})`;
    return { kind: 'failed', why: `${problem} on ${machine}. See fleetctl status ${name}` };
  };

  /** Done when the unit is no longer running. It stays loaded on its machine. */
  readonly isStopped: Judge = async (name, observation) => {
    const { unit } = observation;
    if (unit === undefined) return destroyedVerdict;
    const state = findCurrentState(observation);
    const machine = await this.#describeMachine(unit);
    if (unit.currentState === 'launched') return waiting(`is still launched on ${machine}`);
    if (state !== undefined && [...running, ...transitionalStates].includes(state.activeState)) {
      return waiting(`is ${state.activeState} (${state.subState}) on ${machine}`);
    }
    this.remember(name, state);
    await this.#printState(unit);
    return done;
  };

  readonly isLoaded: Judge = async (name, observation) => {
    const { unit } = observation;
    if (unit?.currentState === 'inactive') return this.#unplacedVerdict(unit);
    return this.isStopped(name, observation);
  };

  readonly isUnloaded: Judge = async (_name, { unit }) => {
    if (unit === undefined) return destroyedVerdict;
    if (unit.currentState !== 'inactive')
      return waiting(`is still on ${await this.#describeMachine(unit)}`);
    await this.#printState(unit);
    return done;
  };

  /** Done when no machine reports a state for the destroyed unit any more. */
  readonly isGone: Judge = async (_name, { states }) => {
    const [state] = states;
    if (state === undefined) return done;
    return waiting(`is still on ${await this.#names.of(state.machineId)}`);
  };

  #timeInStateMs(name: string, state: string): number {
    const now = this.#clock.now();
    if (this.#stateSince.get(name)?.state !== state) this.#stateSince.set(name, { state, at: now });
    return now - (this.#stateSince.get(name)?.at ?? now);
  }

  async #unplacedVerdict({ name, machineId }: UnitView): Promise<Verdict> {
    if (machineId === undefined) {
      const reason = (await this.#fleet.explain(name))?.summary;
      return waiting(
        `has no machine: ${reason ?? 'no machine matches, or no fleetd is scheduling units'}`,
      );
    }
    return waiting(`has not been loaded by ${await this.#names.of(machineId)} yet`);
  }

  async #printState(unit: UnitView): Promise<void> {
    // An inactive unit may still have a machine, because the engine unschedules it a moment later.
    const isUnplaced = unit.currentState === 'inactive' || unit.machineId === undefined;
    const machineSuffix = isUnplaced ? '' : ` on ${await this.#describeMachine(unit)}`;
    this.#stdout(`Unit ${unit.name} ${unit.currentState}${machineSuffix}\n`);
  }

  async #describeMachine({ machineId }: UnitView): Promise<string> {
    return machineId === undefined ? 'no machine' : this.#names.of(machineId);
  }
}

const destroyedVerdict: Verdict = { kind: 'failed', why: 'was destroyed in the meantime' };

function waiting(reason: string): Verdict {
  return { kind: 'waiting', why: reason };
}

function findCurrentState({ unit, states }: Seen): UnitState | undefined {
  return states.find(({ machineId }) => machineId === unit?.machineId);
}

function isOneshot({ file }: UnitView): boolean {
  return file.options.some(({ name, value }) => name === 'Type' && value === 'oneshot');
}
