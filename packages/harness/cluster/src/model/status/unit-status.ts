// Maps a unit's systemd state to the state that `corral status` shows, for all runtimes. The three
// states `active`, `failed` and `skipped` are a public contract, and `reason` carries systemd's
// finer distinctions. Does no I/O.
import type { NodeUnitInfo } from '../runtime/runtime.js';

export type UnitStatus = {
  readonly name: string;
  /**
   * `active`: the unit is running or has completed. `failed`: it broke. `skipped`: it is not
   * running, but that is not an error.
   */
  readonly state: 'active' | 'failed' | 'skipped';
  /** Explains the state. Always present for `failed` and `skipped`. */
  readonly reason?: string;
  /** Warnings about settings in the unit's files that have no effect. Omitted if there are none. */
  readonly warnings?: readonly string[];
};

/**
 * A completed oneshot unit counts as active. A unit that has crashed counts as failed while it
 * waits to be restarted. A unit that is stopped, starting or stopping counts as skipped.
 */
export function toUnitStatus({ name, state, detail, reason, warnings }: NodeUnitInfo): UnitStatus {
  const withState = (
    mappedState: UnitStatus['state'],
    explanation: string | undefined,
  ): UnitStatus => ({
    name,
    state: mappedState,
    ...(explanation === undefined ? {} : { reason: explanation }),
    ...(warnings === undefined ? {} : { warnings }),
  });
  switch (state) {
    case 'active':
      return withState('active', reason);
    case 'reloading':
    case 'refreshing':
      return withState('active', reason ?? state);
    case 'failed':
      return withState('failed', reason ?? 'it failed');
    case 'skipped':
      return withState('skipped', reason ?? 'it cannot run here');
    case 'activating':
      return detail === 'restarting'
        ? withState('failed', reason ?? 'it exited and is being restarted')
        : withState('skipped', reason === undefined ? 'starting' : `starting: ${reason}`);
    case 'deactivating':
      return withState('skipped', 'stopping');
    case 'inactive':
      return detail === 'done'
        ? withState('active', 'completed')
        : withState('skipped', reason ?? 'stopped');
    default:
      return withState('skipped', reason ?? state);
  }
}
