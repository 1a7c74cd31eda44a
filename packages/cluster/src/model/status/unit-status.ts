// Maps a unit's systemd state to the state that `corral status` shows, for all runtimes. The three
// states `active`, `failed` and `skipped` are a public contract, and `reason` carries systemd's
// finer distinctions. Pure.
import type { UnitFacts } from '../runtime/runtime.js';

export type UnitStatus = {
  readonly name: string;
  /**
   * `active`: the unit is running or has completed. `failed`: it broke. `skipped`: it is not
   * running, but that is not an error.
   */
  readonly state: 'active' | 'failed' | 'skipped';
  /** Always present, unless the unit is simply active. */
  readonly reason?: string;
  /** Warnings about settings in the unit's files that have no effect. Omitted if there are none. */
  readonly warnings?: readonly string[];
};

/**
 * A completed oneshot unit counts as active. A unit that has crashed counts as failed while it
 * waits to be restarted. A unit that is stopped, starting or stopping counts as skipped.
 */
export function unitStatus({ name, state, detail, reason, warnings }: UnitFacts): UnitStatus {
  const as = (word: UnitStatus['state'], why: string | undefined): UnitStatus => ({
    name,
    state: word,
    ...(why === undefined ? {} : { reason: why }),
    ...(warnings === undefined ? {} : { warnings }),
  });
  switch (state) {
    case 'active':
      return as('active', reason);
    case 'reloading':
    case 'refreshing':
      return as('active', reason ?? state);
    case 'failed':
      return as('failed', reason ?? 'it failed');
    case 'skipped':
      return as('skipped', reason ?? 'it cannot run here');
    case 'activating':
      return detail === 'restarting'
        ? as('failed', reason ?? 'it exited and is being restarted')
        : as('skipped', reason === undefined ? 'starting' : `starting: ${reason}`);
    case 'deactivating':
      return as('skipped', 'stopping');
    case 'inactive':
      return detail === 'done' ? as('active', 'completed') : as('skipped', reason ?? 'stopped');
    default:
      return as('skipped', reason ?? state);
  }
}
