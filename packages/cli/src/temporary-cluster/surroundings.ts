// Surroundings stand between the command of `corral run` and its cluster.
import type { ClusterError } from '@corral/kit';
import type { Additions } from './environment.js';

/** Whether the command has used the cluster; `own-etcd`: it has not, but has started a server itself. */
export type Reach = 'reached' | 'unreached' | 'own-etcd';

export interface Surroundings extends Additions {
  /** Absent where the command needs no address of the cluster. */
  readonly reach?: () => Promise<Reach>;
  /** In place of `checkUsage` where no fault can block a connection: the error for a command that has sent no request. */
  readonly bypassed?: () => ClusterError | undefined;
  /** Before the next run: all is as after the start. */
  reset(): Promise<unknown>;
  close(): Promise<void>;
}
