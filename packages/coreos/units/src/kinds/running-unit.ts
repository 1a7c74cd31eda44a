// The interface through which the supervisor controls a started unit of any type.
import type { JobResult, Trigger } from '../manager/unit-manager.js';
import type { InheritedSocket } from '../services/command-builder.js';
import type { ServiceProcesses } from '../services/service-processes.js';
import type { ServiceState } from '../services/service-state.js';

export interface RunningUnit {
  readonly state: ServiceState;
  /** The main process's ID on the host. */
  readonly pid: number | undefined;
  /** The main process's ID inside the node. */
  readonly namespacePid: number | undefined;
  /** A service's processes. The service reacts to these signals as to those of any other sender. */
  readonly processes?: Pick<ServiceProcesses, 'list' | 'signalAll'>;
  /** True while a stop is in progress. A new start waits for it to finish. */
  readonly isStopping: boolean;
  /** The unit that this one starts when its event occurs. */
  readonly trigger?: Trigger | undefined;
  /** The sockets to pass to the triggered service. */
  readonly passedSockets?: readonly InheritedSocket[] | undefined;
  /** Resolves once the unit has become active, or has failed to. */
  start(): Promise<JobResult>;
  stop(): Promise<void>;
  /** Stops the unit immediately, without restarting it. */
  kill(): Promise<void>;
  reload(): Promise<JobResult>;
  resetFailed(): void;
  /** Pauses or resumes the unit together with its node. */
  signal(signal: 'SIGSTOP' | 'SIGCONT'): void;
}
