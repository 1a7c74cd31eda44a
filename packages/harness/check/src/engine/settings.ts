// Chooses the settings of a check from its seed, as the simulator does. Small limits make rare code paths common,
// but any fixed value would hide some of them.
import { choose, seededPrng } from '@corral/kit';
import type { CheckSettings } from './schedule.js';

export type MemberSettings = Pick<CheckSettings, 'snapshotCount' | 'retainedEntries'> &
  Partial<Pick<CheckSettings, 'progressIntervalMs' | 'longLogSnapshotCount'>>;

/**
 * The member that takes few snapshots. It restarts from a long log, with all the repairs that a snapshot would hide.
 * As the leader, it can still repair a follower that is far behind.
 */
export const longLogMember = 'n2';

/** The members' settings for a schedule that records none, as those of 0.3.0. */
export const fixedMemberSettings: MemberSettings = { snapshotCount: 100, retainedEntries: 1_000 };

/** The clients' settings without a choice. The values are small, because an existing cluster may limit them. */
export const fixedClientSettings = { valueBytesMax: 32, batchSizeMax: 8, bulkKeysMax: 0 } as const;

export function chooseSettings(seed: number): CheckSettings {
  const prng = seededPrng(seed).fork('settings');
  return {
    snapshotCount: choose(prng, [40, 100, 250]),
    // With fewer entries, a snapshot would replace a conflicting log after every fault, and no leader would have
    // to repair one.
    retainedEntries: choose(prng, [2_000, 3_500, 5_000]),
    progressIntervalMs: choose(prng, [100, 250, 500]),
    retainedRevisions: choose(prng, [300, 1_000, 2_000]),
    // With larger values, the state would outgrow the size up to which a member honors `snapshotCount`.
    valueBytesMax: 1_024 * choose(prng, [24, 48, 96]),
    batchSizeMax: choose(prng, [4, 10, 24]),
    bulkKeysMax: choose(prng, [800, 1_200, 1_800]),
    longLogSnapshotCount: choose(prng, [10_000, 30_000, 100_000]),
  };
}
