// The state of one service in systemd's terms, with a human-readable reason. (systemd.service(5))
import type { Clock } from '@corral/kit';
import type { ActiveState } from '../manager/unit-manager.js';
import type { ServiceResult } from './restart-policy.js';

/**
 * A unit's state as the supervisor reports it. The state names are systemd's, plus `skipped` for a
 * unit that the supervisor cannot run.
 */
export type UnitState = {
  readonly name: string;
  readonly state: 'active' | 'inactive' | 'activating' | 'failed' | 'skipped';
  /**
   * Refines `state`. `done` is an inactive oneshot that completed and was not stopped. `restarting`
   * is an activating service that failed and is waiting for its next start (systemd's sub-state
   * auto-restart).
   */
  readonly detail?: 'done' | 'restarting' | undefined;
  readonly reason: string | undefined;
  readonly pid: number | undefined;
  /** The ignored settings in the unit's files, each with its location. Absent if there are none. */
  readonly warnings?: readonly string[];
};

type StateChange = {
  readonly result?: ServiceResult;
  readonly reason?: string | undefined;
  /** The service completed, as opposed to being stopped. systemd does not distinguish the two. */
  readonly isDone?: boolean;
};

/** `isSummaryChanged` is true if the state that `corral status` shows has changed too. */
export type OnServiceChange = (isSummaryChanged: boolean) => void;

export class ServiceState {
  active: ActiveState = 'inactive';
  sub = 'dead';
  /** The result of the last run. */
  result: ServiceResult = 'success';
  reason: string | undefined;
  /** When the unit entered its active state, in milliseconds since the Unix epoch. */
  since: number | undefined;
  /** The simplified state that `corral status` shows. It has no value for a stop in progress. */
  summary: Exclude<UnitState['state'], 'skipped'> = 'inactive';
  #isDone = false;
  readonly #clock: Clock;
  readonly #onChange: OnServiceChange;

  constructor(clock: Clock, reason: string | undefined, onChange: OnServiceChange) {
    this.#clock = clock;
    this.reason = reason;
    this.#onChange = onChange;
  }

  get detail(): UnitState['detail'] {
    if (this.sub === 'auto-restart') return 'restarting';
    return this.#isDone ? 'done' : undefined;
  }

  /** Fields omitted from `change` keep their values, except `isDone`. */
  set(active: ActiveState, sub: string, change: StateChange = {}): void {
    const isUnchanged = active === this.active && sub === this.sub;
    if (active !== this.active) this.since = this.#clock.wallTime();
    this.active = active;
    this.sub = sub;
    this.result = change.result ?? this.result;
    if ('reason' in change) this.reason = change.reason;
    this.#isDone = change.isDone === true;
    const previousSummary = this.summary;
    this.summary = summaryByActiveState[active] ?? previousSummary;
    if (!isUnchanged) this.#onChange(this.summary !== previousSummary);
  }
}

/** Undefined means that the unit keeps its previous summary, as it does while stopping. */
const summaryByActiveState: Readonly<Record<ActiveState, ServiceState['summary'] | undefined>> = {
  active: 'active',
  inactive: 'inactive',
  activating: 'activating',
  failed: 'failed',
  reloading: 'active',
  deactivating: undefined,
  maintenance: undefined,
};
