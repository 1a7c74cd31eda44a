// What a check of an application needs from the origin of its requests: the user's client program, or probes.
import type { History } from '@corral/history-checker';
import type { ClusterError } from '@corral/kit';
import type { Gap } from '../report/facts.js';
import type { CheckResult } from '../report/report.js';
import type { ServiceWorkload } from '../workload/service-workload.js';
import type { UnitFailure } from './checked-service.js';
import type { ClientErrors } from './client-errors.js';
import type { ClientPool } from './client-pool.js';
import type { ClientWorkload } from './client-workload.js';
import type { ServiceLayout } from './project.js';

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
  /** The service's layout, with the nodes to which the requests go as its `clientNodes`. */
  readonly layout: ServiceLayout;
  /** What the setup waits for. */
  readonly firstSuccess: string;
  readonly errors?: Pick<ClientErrors, 'listRepeated'>;
  /** Aborts with a `ContractError` if the user's client violates the protocol. */
  readonly broken?: AbortSignal;
  readonly crashes?: ClientPool['crashes'];
  /** Set while the source itself may be the reason why its requests fail. It continues with ", or …". */
  readonly doubt: string | undefined;
  /** Waits until the application responds. Throws `ClusterError` E_TIMEOUT if it never does. */
  prepare(signal: AbortSignal): Promise<PreparedWorkload>;
  /** Turns a timeout of the setup into an error that says what to do. */
  explainStartTimeout(cause: unknown, unitFailure: UnitFailure | undefined): ClusterError;
  /** Says what works before the first fault. */
  describeBaseline(writers: readonly string[], primaries: readonly string[]): string;
  evaluate(history: History): CheckResult;
}
