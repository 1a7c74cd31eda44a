// How one service is, in systemd's words, with the reason in words for people. (systemd.service(5))
import type { Clock } from '@corral/kit';
import type { ActiveState } from '../manager/unit-manager.js';
import type { Result } from './restart-policy.js';

/** How a unit is, as the supervisor tells it. The words are systemd's, and `skipped` for what it cannot run. */
export type UnitState = {
  readonly name: string;
  readonly state: 'active' | 'inactive' | 'activating' | 'failed' | 'skipped';
  /**
   * What the state leaves open: an inactive oneshot did its work and was not stopped; an activating
   * service failed and waits for its next start (systemd's sub-state auto-restart).
   */
  readonly detail?: 'done' | 'restarting' | undefined;
  readonly reason: string | undefined;
  readonly pid: number | undefined;
  /** What its files say and what does not count, each with its place; absent where all counts. */
  readonly warnings?: readonly string[];
};

type Change = {
  readonly result?: Result;
  readonly reason?: string | undefined;
  /** It did its work and was not stopped, which systemd does not tell from a stop. */
  readonly isDone?: boolean;
};

/** `isSummaryChanged`: the word that `corral status` has for it is another one, too. */
export type OnServiceChange = (isNews: boolean) => void;

export class ServiceState {
  active: ActiveState = 'inactive';
  sub = 'dead';
  /** How it ended the last time. */
  result: Result = 'success';
  reason: string | undefined;
  /** When the active state began, in milliseconds since the Unix epoch. */
  since: number | undefined;
  /** A stop that goes on has no word of its own. */
  word: Exclude<UnitState['state'], 'skipped'> = 'inactive';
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

  /** What `change` leaves out stays as it is, but for `isDone`. */
  set(active: ActiveState, sub: string, change: Change = {}): void {
    const isSame = active === this.active && sub === this.sub;
    if (active !== this.active) this.since = this.#clock.wallTime();
    this.active = active;
    this.sub = sub;
    this.result = change.result ?? this.result;
    if ('reason' in change) this.reason = change.reason;
    this.#isDone = change.isDone === true;
    const before = this.word;
    this.word = words[active] ?? before;
    if (!isSame) this.#onChange(this.word !== before);
  }
}

/** By active state; a unit that stops keeps the word that it had. */
const words: Readonly<Record<ActiveState, ServiceState['word'] | undefined>> = {
  active: 'active',
  inactive: 'inactive',
  activating: 'activating',
  failed: 'failed',
  reloading: 'active',
  deactivating: undefined,
  maintenance: undefined,
};
