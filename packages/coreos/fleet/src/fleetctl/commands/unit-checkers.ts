// Decides when a unit counts as started, stopped, unloaded or gone. In fleet, "launched" only means
// that a start was requested, so these checks also consider the state that systemd reports.
import type { Clock } from '@corral/kit';
import type { UnitState } from '../../model/snapshot.js';
import type { UnitView } from '../../model/views.js';
import type { CommandContext } from '../cli/context.js';
import { MachineNameResolver } from './machine-name-resolver.js';
import { doneResult } from './wait-for-units.js';
import type { UnitChecker, UnitObservation, CheckResult } from './wait-for-units.js';

/**
 * How long an unwanted state must last before it counts as the result of a start or a stop.
 * Machines report once per second, so the effect of a command shows up with a delay.
 */
const settleTimeMs = 3_000;
export const runningStates = ['active', 'reloading'];
const transitionalStates = ['activating', 'deactivating', 'maintenance'];

export class UnitCheckers {
  readonly #fleet: CommandContext['fleet'];
  readonly #flags: CommandContext['flags'];
  readonly #names: MachineNameResolver;
  readonly #clock: Clock;
  readonly #stdout: (text: string) => void;
  /** The active state of each unit before its start was requested. */
  readonly #stateBeforeStart = new Map<string, string | undefined>();
  /** The current active state of each launched unit, and when it was first observed. */
  readonly #stateSince = new Map<string, { readonly state: string; readonly observedAt: number }>();

  constructor({ fleet, flags, clock, stdout }: CommandContext) {
    this.#flags = flags;
    this.#fleet = fleet;
    this.#names = new MachineNameResolver(fleet);
    this.#clock = clock;
    this.#stdout = stdout;
  }

  /**
   * Records a unit's state before it is started, so that `checkStarted` does not mistake an old
   * failure for a new one.
   */
  recordStateBeforeStart(name: string, state: UnitState | undefined): void {
    this.#stateBeforeStart.set(name, state?.activeState);
  }

  readonly checkStarted: UnitChecker = async (name, observation) => {
    const { unit } = observation;
    if (unit === undefined) return destroyedResult;
    if (unit.targetState !== 'launched')
      return { kind: 'failed', reason: 'was stopped in the meantime' };
    if (unit.currentState !== 'launched') return this.#unplacedResult(unit);
    if (!this.#stateSince.has(name)) await this.#printState(unit);
    const state = findCurrentState(observation);
    const timeInStateMs = this.#timeInStateMs(name, state?.activeState ?? '');
    const machine = await this.#describeMachine(unit);
    if (state === undefined) return waitingResult(`has no state on ${machine} yet`);
    const { activeState, subState, loadState, hash } = state;
    const stateText = `${activeState} (${subState})`;
    if (hash !== '' && hash !== unit.file.hash)
      return waitingResult(`still has its old unit file on ${machine}`);
    if (runningStates.includes(activeState) && loadState === 'loaded') return doneResult;
    if (transitionalStates.includes(activeState))
      return waitingResult(`is ${stateText} on ${machine}`);
    const isNewFailure = activeState === 'failed' && this.#stateBeforeStart.get(name) !== 'failed';
    if (!isNewFailure && timeInStateMs < settleTimeMs)
      return waitingResult(`is still ${stateText} on ${machine}`);
    if (isOneshot(unit) && activeState === 'inactive' && loadState === 'loaded') return doneResult;
    const problem = loadState === 'loaded' ? `is ${stateText}` : `cannot be loaded (${loadState})`;
    return { kind: 'failed', reason: `${problem} on ${machine}. See fleetctl status ${name}` };
  };

  /** Checks that the unit is no longer running. It stays loaded on its machine. */
  readonly checkStopped: UnitChecker = async (name, observation) => {
    const { unit } = observation;
    if (unit === undefined) return destroyedResult;
    const state = findCurrentState(observation);
    const machine = await this.#describeMachine(unit);
    if (unit.currentState === 'launched') return waitingResult(`is still launched on ${machine}`);
    if (
      state !== undefined &&
      [...runningStates, ...transitionalStates].includes(state.activeState)
    ) {
      return waitingResult(`is ${state.activeState} (${state.subState}) on ${machine}`);
    }
    this.recordStateBeforeStart(name, state);
    await this.#printState(unit);
    return doneResult;
  };

  /**
   * Checks a unit whose target state was "loaded" before the stop. systemd may have started it as a
   * dependency, and agents stop only the units that they launched.
   */
  readonly checkAlreadyStopped: UnitChecker = async (name, { unit, states }) => {
    const state = states.find(({ activeState }) => !['inactive', 'failed'].includes(activeState));
    if (unit === undefined || state === undefined) return doneResult;
    const machine = await this.#names.format(state.machineId);
    const reason = `is still ${state.activeState} (${state.subState}) on ${machine}`;
    const isStopping = unit.currentState === 'launched' || state.activeState === 'deactivating';
    if (isStopping) return this.#flags.isOn('no-block') ? doneResult : waitingResult(reason);
    if (this.#timeInStateMs(name, 'running') < settleTimeMs) return waitingResult(reason);
    return {
      kind: 'failed',
      reason:
        `${reason}, although fleet has not launched it. Another unit may have started it with Wants= ` +
        `or Requires=. To stop it, run fleetctl start ${name}, then fleetctl stop ${name}`,
    };
  };

  readonly checkLoaded: UnitChecker = async (name, observation) => {
    const { unit } = observation;
    if (unit?.currentState === 'inactive') return this.#unplacedResult(unit);
    return this.checkStopped(name, observation);
  };

  readonly checkUnloaded: UnitChecker = async (_name, { unit }) => {
    if (unit === undefined) return destroyedResult;
    if (unit.currentState !== 'inactive')
      return waitingResult(`is still on ${await this.#describeMachine(unit)}`);
    await this.#printState(unit);
    return doneResult;
  };

  /** Checks that no machine still reports a state for a destroyed unit. */
  readonly checkGone: UnitChecker = async (_name, { states }) => {
    const [state] = states;
    if (state === undefined) return doneResult;
    return waitingResult(`is still on ${await this.#names.format(state.machineId)}`);
  };

  #timeInStateMs(name: string, state: string): number {
    const now = this.#clock.now();
    if (this.#stateSince.get(name)?.state !== state)
      this.#stateSince.set(name, { state, observedAt: now });
    return now - (this.#stateSince.get(name)?.observedAt ?? now);
  }

  async #unplacedResult({ name, machineId }: UnitView): Promise<CheckResult> {
    if (machineId === undefined) {
      const reason = (await this.#fleet.explain(name))?.summary;
      return waitingResult(
        `has no machine: ${reason ?? 'no machine matches, or no fleetd is scheduling units'}`,
      );
    }
    return waitingResult(`has not been loaded by ${await this.#names.format(machineId)} yet`);
  }

  async #printState(unit: UnitView): Promise<void> {
    // Omit the machine of an inactive unit. It may still be set, because the engine unschedules the
    // unit a moment later.
    const isUnplaced = unit.currentState === 'inactive' || unit.machineId === undefined;
    const machineSuffix = isUnplaced ? '' : ` on ${await this.#describeMachine(unit)}`;
    this.#stdout(`Unit ${unit.name} ${unit.currentState}${machineSuffix}\n`);
  }

  async #describeMachine({ machineId }: UnitView): Promise<string> {
    return machineId === undefined ? 'no machine' : this.#names.format(machineId);
  }
}

const destroyedResult: CheckResult = { kind: 'failed', reason: 'was destroyed in the meantime' };

function waitingResult(reason: string): CheckResult {
  return { kind: 'waiting', reason };
}

function findCurrentState({ unit, states }: UnitObservation): UnitState | undefined {
  return states.find(({ machineId }) => machineId === unit?.machineId);
}

function isOneshot({ file }: UnitView): boolean {
  return file.options.some(({ name, value }) => name === 'Type' && value === 'oneshot');
}
