// What the engine needs from the system under test: etcd on Corral's nodes, an external etcd, or a service.
import type { FaultReach, FaultRecord, FaultSpec } from '../faults.js';
import type { Clients } from '../workload/traffic.js';
import type { Layout } from './layout.js';
import type { Effect, Round } from './schedule.js';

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

/** A fault that keeps `nodes` from the others. */
export type Isolation = {
  readonly nodes: readonly string[];
  /** The `group` of the fault's round. */
  readonly group?: readonly string[] | undefined;
  readonly since: number;
  /** Whether the nodes cannot respond at all, unlike in a partition, where clients still reach them. */
  readonly areDown: boolean;
};

export interface FaultInjector {
  inject(
    spec: FaultSpec,
    options: {
      readonly forMs: number;
      readonly onReach: (reach: FaultReach) => void;
      readonly allowMisses?: boolean;
    },
  ): Promise<FaultRecord | undefined>;
  heal(faults: readonly FaultRecord[]): Promise<unknown>;
}

/** Injects faults, and observes their effects. The engine polls the functions that return a boolean. */
export interface NodeControl extends FaultInjector {
  /** Whether another node has visibly taken over from the isolated ones, and has taken writes since the fault. */
  isReplaced(isolation: Isolation): Promise<boolean>;
  /** Returns why the wait for an effect of the fault has become pointless, if it has. */
  explainFutileWait?(effect: Effect, isolation: Isolation): string | undefined;
  /** Whether the node's program runs, although it may not be ready. `isHealed` is true once its healing has ended. */
  isUp(node: string, isHealed: boolean): Promise<boolean>;
  /** Returns a test of whether a node has every write that has been acknowledged by now. */
  createCatchUpTest(): Promise<(node: string) => Promise<boolean>>;
}

export interface Target {
  readonly layout: Layout;
  /** Absent if only the steps can inject faults. */
  readonly control?: NodeControl;
  readonly clients: Clients;
  /** Set if the target is known to have no primary, so that no round can miss it. */
  readonly hasNoPrimary?: boolean;
  /** Since when, in its last recovery, the target's programs have all run, and no request has failed. */
  readonly steadySince?: number;
  readonly steps?: Readonly<Record<string, NamedStep>>;
  /**
   * Returns the primary among the `replicas` of a target that is ready, those of all their shards, or none if that
   * cannot be observed.
   */
  findPrimaries(replicas: readonly string[]): Promise<readonly string[]>;
  /** Rejects with `ClusterError` E_TIMEOUT if the target does not recover from the round that `after` describes. */
  waitUntilReady(after: string): Promise<unknown>;
  /** Called before each round. Rejects like `waitUntilReady` if the recovery from the previous one has not lasted. */
  confirmRecovery?(next: Round): Promise<void>;
  /** Whether a program of the target has exited since `time`, although no fault has ended it. */
  hasExitedSince?(time: number): boolean;
  /** Checks the writes that have been acknowledged so far, and returns true for a confirmed anomaly. */
  hasAnomaly(onProgress?: (progress: string) => void): Promise<boolean>;
}
