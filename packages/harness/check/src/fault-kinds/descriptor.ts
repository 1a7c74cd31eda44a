// Defines what describes a kind of fault: its parameters, their validation, its wording, and its
// effect in terms of a mechanism that the daemon implements. `P` is the type of the parameters, as
// they appear in the fault's JSON.
import type { FaultParameter } from './parameters.js';

type Descriptor<P> = {
  /** The description in `corral fault --help`. */
  readonly help: string;
  /** The past participle for messages, as in "n2 was killed". */
  readonly past: string;
  readonly parameters: { readonly [Name in keyof P]-?: FaultParameter };
  /** The dashboard's buttons. `inputs` lists the parameters that the user can edit. */
  readonly buttons?: readonly {
    readonly label: string;
    readonly values: P;
    readonly inputs?: readonly (keyof P & string)[];
  }[];
  /** If set, process nodes do not support the fault, and this is the reason that the user sees. */
  readonly notOnProcesses?: string;
  /** Validates the combination of parameters. `nameOf` returns a parameter's flag or JSON field. */
  findProblem?(values: Partial<P>, nameOf: (name: keyof P & string) => string): string | undefined;
  /** Chooses the parameters during a check, from a number between 0 and 1. */
  chooseValues?(degree: number): P;
  /** The severity for display, such as "80 ms", most important first. */
  listAmounts?(values: P): readonly string[];
  /** The text after the target in a label, as in "n1 → n3 loses 30%". Default: `past`. */
  formatLabel?(values: P): string;
};

export type NodeFaultDescriptor<P = unknown> = Descriptor<P> & {
  readonly target: 'node';
  /** The method of the node's handle that takes it down. Healing the fault starts the node. */
  readonly action?: 'kill' | 'pause' | 'stop';
  /** Whether the target `discovery` stops the discovery service. */
  readonly acceptsDiscovery?: true;
  /** The description of `--unit`, if the fault can hit one unit instead of its node. */
  readonly unitHelp?: string;
  /** Whether unsynced writes are lost after `action`, as chosen by the parameter `seed`. */
  readonly losesUnsyncedData?: true;
  /** Set if the node's member stays available. */
  readonly keepsServing?: true;
  /** What a fault without an `action` adds to the rule of the node's disk and clock. */
  machineRule?(values: P): MachineEffect;
  /** A sentence about the injection. Default: "n2 was killed", from `past`. */
  formatInjection?(nodes: string, values: P): string;
  /** A sentence about the healing, which must stay true if a similar fault remains active. Default: "n2 is back". */
  formatHealing?(nodes: string): string;
};

export type MachineEffect = {
  readonly syncDelayMs?: number;
  readonly diskError?: 'ENOSPC' | 'EIO' | undefined;
  readonly clockOffsetMs?: number;
};

export type LinkFaultDescriptor<P = unknown> = Descriptor<P> & {
  readonly target: 'link';
  /**
   * Whether the fault blocks all traffic on its links, and so can isolate a node. After injecting
   * such a fault, Corral verifies that nothing gets through.
   */
  readonly blocks?: true;
  readonly resetsConnections?: true;
  /** Harmless values with which a check finds out whether the host supports the fault. */
  readonly probeValues?: P;
  /** What the fault adds to the rule of its links. A fault without a rule is over at once. */
  linkRule?(values: P): LinkEffect;
  /** What `corral fault` prints after the link. `texts` are the flags' values. Default: `past`. */
  formatReport?(texts: { readonly [Name in keyof P]?: string }): string;
};

export type LinkEffect = {
  readonly cut?: true;
  readonly refuse?: true;
  readonly delayMs?: number;
  readonly jitterMs?: number;
  readonly bytesPerSecond?: number | undefined;
  readonly lossRatio?: number;
};

export type ClusterFaultDescriptor = {
  readonly target: 'cluster';
  /** The arguments of `corral fault`. */
  readonly command: readonly string[];
  /** What the fault affects. */
  readonly where: string;
  /** The label in a check's timeline. */
  readonly mark: string;
  /** The event's title. */
  readonly title: string;
  /** The message for the injection. */
  readonly story: string;
  /** The message for the healing. */
  readonly healed: string;
};
