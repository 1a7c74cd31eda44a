// What a check of an application needs from the cluster that runs it.
import type { TimelineEvent } from '@corral/history-checker';
import type { ClusterError } from '@corral/kit';
import type { FaultInjector } from '../engine/target.js';
import type { Note } from '../report/facts.js';
import type { RegisterWorkloadOptions, SetWorkloadOptions } from '../workload/service-options.js';
import type { ServiceWorkload } from '../workload/service-workload.js';
import type { ServiceLayout } from './project.js';

/** What a check finds out about the containers of a Compose project. The units of a cloud-config have none of this. */
export interface ContainerObserver {
  /** Returns the nodes whose programs have turned out to be one-shot jobs, by completing. */
  listJobs(): Promise<readonly string[]>;
  /** Returns the nodes on which a service has written to a volume. */
  listDataNodes(): Promise<readonly string[]>;
  /** Returns the sets of nodes that lose power together, because they share written data. */
  listPowerSets(): Promise<readonly (readonly string[])[]>;
  /** Returns the nodes to which another container is connected, or has been in the last minute. */
  listServerNodes(): Promise<readonly string[]>;
  /** Throws ClusterError E_DISK_LOW if a disk is full without a fault, which is then the likely cause of a failure. */
  requireRoom(): Promise<void>;
  /** Called when the service has recovered from a round. */
  endRound(): void;
  /**
   * Ends the restart delays of the containers that have kept exiting in this round, and returns whether there are any.
   * Docker's delay grows to a minute, so a recovery that has timed out then deserves one more wait.
   */
  skipRestartDelays(): Promise<boolean>;
  /**
   * Describes the containers that were healthy before the first fault, and are still unhealthy after `withinMs`. Without
   * `isThorough`, it ignores those whose status has yet to show a failed health check.
   */
  findUnhealthy(
    withinMs: number,
    signal?: AbortSignal,
    isThorough?: boolean,
  ): Promise<readonly string[]>;
  /** Returns what a report has to say about the containers, and about how the cluster differs from their description. */
  listNotes(): readonly Note[];
}

/** The part of a cluster that a schedule needs. */
export interface FaultableService extends FaultInjector, ContainerObserver {
  readonly layout: ServiceLayout;
  /** The nodes that may run any unit of the user, selected or not. */
  readonly userNodes: readonly string[];
  /** All units of the user, selected or not. */
  readonly userUnits: readonly string[];
  /** Returns the share of a core that a busy process gets now. */
  measureCpuShare(): number;
  /** Returns the exits on the node that no fault caused, since the last call. */
  readExits(node: string): Promise<readonly UnitExit[]>;
  /** Returns what points to the service that has broken since `since`. */
  findClues(since: number): Promise<readonly string[]>;
  /**
   * Starts the node's units if they are down, and waits until they stay up. Describes those that do not. Rejects with
   * `ServiceDownError` if one is down, and must not be started.
   */
  restoreUnit(node: string, withinMs: number, signal?: AbortSignal): Promise<string | undefined>;
}

/** A service to which the check also sends the requests. */
export interface CheckedService extends FaultableService {
  readonly addresses: PublishedAddresses;
  /** How long the service gets to pass its setup to the kernel, before `syncDisks`. */
  readonly flushMs: number;
  /** Each node's own IP address. */
  readonly nodeAddresses: Readonly<Record<string, string>>;
  /** Describes the units that have failed or are being restarted, if one of the service's is among them. */
  findUnitFailure(): Promise<UnitFailure | undefined>;
  /** Returns the cluster's events so far. */
  readonly listMarks: () => readonly TimelineEvent[];
  /** Writes all cached data to the disks of the service's nodes. */
  syncDisks(): Promise<unknown>;
  workload(options: SetWorkloadOptions | RegisterWorkloadOptions): ServiceWorkload;
}

/** The host's `address:port` for each published port of each node. */
export type PublishedAddresses = Readonly<Record<string, Readonly<Record<number, string>>>>;

export type UnitExit = {
  readonly unit: string;
  readonly node: string;
  /** In the time of `systemClock.now()`. */
  readonly at: number;
  /** Such as `code=exited, status=1/FAILURE`. */
  readonly status: string;
};

export type UnitFailure = {
  /** The units that have failed or are being restarted. */
  readonly units: readonly string[];
  /** Such as "db.service does not stay up on w1". */
  readonly text: string;
  readonly log: readonly string[];
  /** Whether systemd no longer restarts the unit. */
  readonly hasGivenUp: boolean;
  /** The error for a check that cannot start because of this failure. */
  readonly error: ClusterError;
};

/** A service has exited by itself, and nothing will start it again. */
export class ServiceDownError extends Error {
  readonly node: string;

  constructor(node: string, message: string) {
    super(message);
    this.node = node;
  }
}
