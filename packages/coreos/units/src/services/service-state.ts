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
   * Adds detail to `state`:
   * - `done`: an inactive oneshot service that ran to completion instead of being stopped.
   * - `restarting`: an activating service that is waiting to be restarted (systemd's auto-restart).
   */
  readonly detail?: 'done' | 'restarting' | undefined;
  readonly reason: string | undefined;
  readonly pid: number | undefined;
  /** How often Restart= has restarted the service since it was last started on request (systemd's NRestarts). */
  readonly restarts?: number;
  /** The duration of the current run. Set only for a running service that has restarted. */
  readonly uptimeMs?: number;
  /** Set for a service that is active only because of RemainAfterExit=. */
  readonly hasExited?: boolean;
  /** Warnings about ignored settings in the unit's files, each with its location. Absent if there are none. */
  readonly warnings?: readonly string[];
};

type StateChange = {
  readonly result?: ServiceResult;
  readonly reason?: string | undefined;
  /** Whether the service ran to completion instead of being stopped. systemd does not distinguish the two. */
  readonly isDone?: boolean;
};

/**
 * Called when a service's active state or sub-state changes. `isSummaryChanged` is true if the
 * simplified state in `corral status` changed too.
 */
export type OnServiceChange = (isSummaryChanged: boolean) => void;

export class ServiceState {
  active: ActiveState = 'inactive';
  sub = 'dead';
  result: ServiceResult = 'success';
  reason: string | undefined;
  /** When `active` last changed, in milliseconds since the Unix epoch. */
  since: number | undefined;
  /** The simplified state that `corral status` shows. It keeps its previous value while the unit is stopping. */
  summary: Exclude<UnitState['state'], 'skipped'> = 'inactive';
  #isDone = false;
  #restarts = 0;
  #startedAtMs = 0;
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

  get runInfo(): Pick<UnitState, 'hasExited' | 'restarts' | 'uptimeMs'> {
    const restarts = this.#restarts;
    if (this.sub === 'exited') return { restarts, hasExited: true };
    if (restarts === 0 || this.summary !== 'active') return { restarts };
    return { restarts, uptimeMs: this.#clock.now() - this.#startedAtMs };
  }

  /** Updates the state. An omitted `result` or `reason` keeps its value, and an omitted `isDone` is false. */
  set(active: ActiveState, sub: string, change: StateChange = {}): void {
    const isUnchanged = active === this.active && sub === this.sub;
    if (active !== this.active) this.since = this.#clock.wallTime();
    if (this.sub === 'auto-restart' && active === 'activating' && !isUnchanged) {
      this.#restarts += 1;
      this.#startedAtMs = this.#clock.now();
    }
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

/** Maps each active state to its summary. Undefined means that the unit keeps its previous summary. */
const summaryByActiveState: Readonly<Record<ActiveState, ServiceState['summary'] | undefined>> = {
  active: 'active',
  inactive: 'inactive',
  activating: 'activating',
  failed: 'failed',
  reloading: 'active',
  deactivating: undefined,
  maintenance: undefined,
};
