// The interface through which the daemon breaks a node's disk, power and wall clock. These faults
// apply to Corral's own programs on the node, and to the disks from `--disk`.
import type { DamageMode, FileDamage } from '@corral/check/internal/faults';
import type { Observation } from '@corral/kit/internal';

/** The combined effect of a node's active disk and clock faults. */
export type MachineRule = {
  /** How long each sync takes, including each write to a file that was opened with O_DSYNC. */
  readonly syncDelayMs: number;
  /** The error with which the disk fails. */
  readonly diskError: 'ENOSPC' | 'EIO' | undefined;
  /** Added to the wall clock. The monotonic clock is not affected. */
  readonly clockOffsetMs: number;
};

export const healthyMachineRule: MachineRule = {
  syncDelayMs: 0,
  diskError: undefined,
  clockOffsetMs: 0,
};

/** What a power loss did to the writes that had not been synced. Changes to directories are not counted. */
export type PowerLossResult = {
  readonly keptWrites: number;
  readonly tornWrites: number;
  readonly lostWrites: number;
};

/** The bytes of file data that were unsynced in a power loss, by the path of each disk from `--disk`. */
export type UnsyncedBytes = ReadonlyMap<string, Observation<number>>;

/** What the disk faults and power losses of a node apply to. */
export type DiskCoverage = {
  /** The paths from `--disk`. The faults reach every program that uses them. */
  readonly disks: readonly string[];
  /** How they reach the data of the node's etcd. `none` is a real etcd whose data is on no disk. */
  readonly store: 'simulated' | 'disk' | 'none';
};

export type CorruptionRequest = {
  /** An absolute glob in the node. Undefined stands for all files on its disks. */
  readonly files: string | undefined;
  readonly mode: DamageMode;
  readonly seed: number;
};

export type DamagedFile = Pick<FileDamage, 'path' | 'offset'>;

/** Why no file of a node can be damaged at the moment. */
export type CorruptionObstacle = 'not-mounted' | 'failed-disk' | 'no-match' | 'old-image';

export interface MachineFaultControl {
  getDiskCoverage(): Promise<DiskCoverage>;
  /** Whether an older release created the node, so that it cannot enter containers that do not run as root. */
  isOutdated?(): Promise<boolean>;
  /** Returns why the node's disks cannot have this effect. */
  checkRule?(effect: Partial<MachineRule>): Promise<string | undefined>;
  /** Replaces `NodeHandle.kill` in a power loss. It also discards what was not synced to the node's disks. */
  cutPower?(): Promise<UnsyncedBytes>;
  /** Returns why `corrupt` would fail for this glob, without disturbing the node. */
  findCorruptionObstacle?(files: string | undefined): Promise<CorruptionObstacle | undefined>;
  /** Replaces `NodeHandle.kill` in a `corrupt` fault. The node is killed even if no file can be damaged. */
  corrupt?(request: CorruptionRequest): Promise<DamagedFile | CorruptionObstacle>;
  /** Fills the space that programs have freed on the node's disks since the rule made them full. */
  refillDisks?(): Promise<void>;
  /** Whether a disk still fails although the rule no longer says so. */
  needsReboot?(): Promise<boolean>;
  /** Returns why these faults cannot be simulated, for example on a node that an older release started. */
  findUnsupportedReason(): Promise<string | undefined>;
  /**
   * Resolves when the running programs have confirmed the rule. A node that is down or paused applies it before its
   * programs continue. The rule lasts across restarts of the programs and of the node. Throws ClusterError E_FAILED.
   */
  setRule(rule: MachineRule): Promise<void>;
  /**
   * Drops or tears what the node's programs had not synced, as chosen by `seed`. Call it after `NodeHandle.kill`, and
   * before the node starts again.
   */
  loseUnsyncedData(seed: number): Promise<PowerLossResult>;
}
