// The types of fault descriptors. A descriptor defines one kind of fault: its parameters, their validation,
// its messages, and which of the daemon's mechanisms it uses. `P` is the type of the parameters, as they
// appear in the fault's JSON.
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
  /**
   * Returns an error message if the combination of parameters is invalid. `nameOf` returns a parameter's flag
   * or JSON field, for use in that message.
   */
  findProblem?(values: Partial<P>, nameOf: (name: keyof P & string) => string): string | undefined;
  /**
   * Chooses the fault's parameters when a check injects it. `degree` is a number between 0 and 1 from the
   * check's schedule.
   */
  chooseValues?(degree: number): P;
  /** Returns texts that show the fault's severity, such as "80 ms", with the most important first. */
  listAmounts?(values: P): readonly string[];
  /**
   * Returns the text that follows the target in a label, such as "loses 30%" in "n1 → n3 loses 30%". Default:
   * the `past` field.
   */
  formatLabel?(values: P): string;
};

export type NodeFaultDescriptor<P = unknown> = Descriptor<P> & {
  readonly target: 'node';
  /** The method that the daemon calls on the node to take it down. Healing the fault starts the node again. */
  readonly action?: 'kill' | 'pause' | 'stop';
  /** Set if the fault accepts `discovery` in place of a node name, which stops the discovery service. */
  readonly acceptsDiscovery?: true;
  /** The description of `--unit`, if the fault can hit one unit instead of its node. */
  readonly unitHelp?: string;
  /** Set if the node loses unsynced writes after `action`. The fault's `seed` parameter chooses which writes. */
  readonly losesUnsyncedData?: true;
  /** Set if the node's etcd member keeps serving clients during the fault. */
  readonly keepsServing?: true;
  /** Returns the fault's effect on the node's disk and clock. Only for faults without an `action`. */
  machineRule?(values: P): MachineEffect;
  /** Returns the message that reports the injection. The default is built from `past`, as in "n2 was killed". */
  formatInjection?(nodes: string, values: P): string;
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
  /** Harmless parameter values. A check injects the fault with them to find out whether the host supports it. */
  readonly probeValues?: P;
  /**
   * Returns the fault's lasting effect on the traffic of its links. A fault without this method, such as
   * `reset`, is instantaneous.
   */
  linkRule?(values: P): LinkEffect;
  /**
   * Returns the text that `corral fault` prints after the link's name. `texts` are the values of the flags.
   * Default: the `past` field.
   */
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
  /** The arguments of `corral fault` that inject this fault. */
  readonly command: readonly string[];
  /** A text that names what the fault affects, such as "all central nodes". */
  readonly where: string;
  /** The label in a check's timeline. */
  readonly mark: string;
  /** The title of the event that reports the fault. */
  readonly title: string;
  /** The message shown when the fault is injected. */
  readonly story: string;
};
