// What a check of an application needs from the origin of its requests: the user's client program, or probes.
import type { TimelineEvent } from '@corral/history-checker';
import type { ClusterError } from '@corral/kit';
import type { Gap } from '../report/facts.js';
import type { ServiceWorkload } from '../workload/service-workload.js';
import type { ClientErrors } from './client-errors.js';
import type { PublishedAddresses } from './client-pool.js';
import type { ClientWorkload } from './client-workload.js';
import type { UnitFailure } from './problem-monitor.js';
import type { FaultableService } from './service-target.js';

export interface CheckedService extends FaultableService {
  readonly addresses: PublishedAddresses;
  /** How long the service gets to pass its setup to the kernel, before `syncDisks`. Default: 0. */
  readonly flushMs?: number;
  /** Each node's own IP address. */
  readonly nodeAddresses: Readonly<Record<string, string>>;
  /** Describes the units that have failed or are being restarted, if one of the service's is among them. */
  findUnitFailure(): Promise<UnitFailure | undefined>;
  /** Returns the cluster's events so far. */
  readonly listMarks?: () => readonly TimelineEvent[];
  /** Writes all cached data to the disks of the service's nodes. */
  syncDisks(): Promise<unknown>;
  workload(options: ClientWorkload['calls']): ServiceWorkload;
}

export type SourceOptions = {
  readonly seed: number;
  readonly clients: number;
  readonly rate: number;
  /** The limit for each request. */
  readonly timeoutMs: number;
  /** The limit for each step of the setup, including its retries. */
  readonly withinMs: number;
};

export type PreparedWorkload = Pick<ClientWorkload, 'hasNoPrimary' | 'testRead'> & {
  /** It has not been started. */
  readonly workload: ServiceWorkload;
  /** What the workload cannot show. */
  readonly gaps: readonly Gap[];
};

export interface WorkloadSource extends AsyncDisposable {
  /** The nodes to which the requests go. */
  readonly nodes: readonly string[];
  readonly errors?: Pick<ClientErrors, 'listRepeated'>;
  /** Aborts with a `ContractError` if the user's client violates the protocol. */
  readonly broken?: AbortSignal;
  /** How many processes of the user's client have ended by themselves, and whether they still do. */
  readonly crashes?: { readonly count: number; readonly isOngoing: boolean };
  /** Waits until the application responds. Throws `ClusterError` E_TIMEOUT if it never does. */
  prepare(signal: AbortSignal): Promise<PreparedWorkload>;
  /** Turns a timeout of the setup into an error that says what to do. */
  explainStartTimeout(cause: unknown, unitFailure: UnitFailure | undefined): ClusterError;
}
