// What the engine needs from the system under test: etcd on Corral's nodes, an external etcd, or a service.
import type { FaultReach, FaultRecord, FaultSpec } from '../faults.js';
import type { Layout } from './layout.js';
import type { Round } from './schedule.js';

/** How long a target may take to recover from a round. The limit is high, because container nodes have to boot. */
export const recoveryTimeoutMs = 60_000;

/** A script that injects and heals its own faults. `missed` says why its situation did not arise. */
export type NamedStep = (
  round: Round,
  context: {
    readonly deadline: number;
    /** Sleeps, but ends early if the run does. */
    readonly hold: (ms: number) => Promise<void>;
  },
) => Promise<{ readonly text: string; readonly missed?: string | undefined }>;

export interface FaultInjector {
  inject(
    spec: FaultSpec,
    options: { readonly forMs: number; readonly onReach: (reach: FaultReach) => void },
  ): Promise<FaultRecord | undefined>;
  heal(faults: readonly FaultRecord[]): Promise<unknown>;
}

export interface Target {
  readonly layout: Layout;
  /** Absent if only the steps can inject faults. */
  readonly injector?: FaultInjector;
  readonly steps?: Readonly<Record<string, NamedStep>>;
  /** Returns the primary of a target that is ready, or undefined if that cannot be observed. */
  findPrimary(): Promise<string | undefined>;
  /** Rejects with `ClusterError` E_TIMEOUT if the target does not recover from the round that `after` describes. */
  waitUntilReady(after: string): Promise<unknown>;
}
