// The interface through which the daemon breaks a node's disk, power and wall clock. These faults
// apply to Corral's own programs on the node, and to the disks from `--disk`.
import type { DamageMode, FileDamage } from '@corral/check/faults';
import type { Observation } from '@corral/kit';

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

/** For each disk from `--disk`, by path, how many bytes of file data were not yet synced at a power loss. */
export type UnsyncedBytes = ReadonlyMap<string, Observation<number>>;

/** What the disk faults and power losses of a node apply to. */
export type DiskCoverage = {
  /** The paths from `--disk`. The faults reach every program that uses them. */
  readonly disks: readonly string[];
  /**
   * How the faults affect the data of the node's etcd: by simulation, or through the disk that holds the data.
   * `none` means that the node runs a real etcd whose data is on none of `disks`.
   */
  readonly store: 'simulated' | 'disk' | 'none';
};

export type CorruptionRequest = {
  /**
   * An absolute glob that selects the node's files that may be damaged. Undefined selects all files on its
   * disks.
   */
  readonly files: string | undefined;
  readonly mode: DamageMode;
  readonly seed: number;
};

export type DamagedFile = Pick<FileDamage, 'path' | 'offset'>;

/** Why no file of a node can be damaged at the moment. */
export type CorruptionObstacle = 'not-mounted' | 'failed-disk' | 'no-match' | 'old-image';

export interface MachineFaultControl {
  getDiskCoverage(): Promise<DiskCoverage>;
  /** Whether the etcd unit of a cluster with Corral's store runs, or last ran, something else. */
  runsOtherProgram?(): Promise<boolean>;
  /**
   * Whether an older release created the node. Such a node cannot enter containers that do not run as root, so
   * it cannot reset their connections.
   */
  isOutdated?(): Promise<boolean>;
  /** Returns why `effect` cannot be applied to the node's disks, or undefined if it can. */
  checkRule?(effect: Partial<MachineRule>): Promise<string | undefined>;
  /**
   * Kills the node, and discards what was not synced to its disks. A power loss calls this instead of
   * `NodeHandle.kill`.
   */
  cutPower?(): Promise<UnsyncedBytes>;
  /** Returns those of the node's `paths` on shared disks below which a container has written. */
  listWritten?(paths: readonly string[]): Promise<readonly string[]>;
  /** Returns why `corrupt` would fail for this glob, without disturbing the node. */
  findCorruptionObstacle?(files: string | undefined): Promise<CorruptionObstacle | undefined>;
  /**
   * Kills the node and damages a file. A `corrupt` fault calls this instead of `NodeHandle.kill`. The node is
   * killed even if no file can be damaged.
   */
  corrupt?(request: CorruptionRequest): Promise<DamagedFile | CorruptionObstacle>;
  /** During a full-disk fault, fills any space that programs have freed on the node's disks in the meantime. */
  refillDisks?(): Promise<void>;
  /**
   * Whether the node must reboot, because a disk still fails although its fault has been removed from the
   * rule.
   */
  needsReboot?(): Promise<boolean>;
  /**
   * Returns why disk, power and clock faults cannot be simulated, for example on a node that an older release
   * started. Returns undefined if they can.
   */
  findUnsupportedReason(): Promise<string | undefined>;
  /**
   * Applies the node's disk and clock faults. Resolves when the running programs have confirmed the rule. A
   * node that is down or paused applies it before its programs continue. The rule lasts across restarts of the
   * programs and of the node. Throws ClusterError E_FAILED.
   */
  setRule(rule: MachineRule): Promise<void>;
  /**
   * Drops or tears what the node's programs had not synced, as chosen by `seed`. Call it after `NodeHandle.kill`, and
   * before the node starts again.
   */
  loseUnsyncedData(seed: number): Promise<PowerLossResult>;
}
