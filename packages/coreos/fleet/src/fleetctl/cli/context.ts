// The I/O and the context that fleetctl commands receive.
import type { Readable, Writable } from 'node:stream';
import type { Clock } from '@corral/kit';
import type { Flags } from './command-line.js';
import type { FleetDriver } from '../drivers/driver.js';

export type BackgroundProcess = {
  /** Rejects if the program cannot be started. */
  readonly exitCode: Promise<number>;
  readonly stop: () => void;
};

/** Runs commands on the cluster's machines. Every method resolves to the exit code. */
export interface MachineRunner {
  /** Runs a program on the machine, without standard input. */
  run(machineId: string, argv: readonly string[]): Promise<number>;
  /** Runs `line` in the machine's shell. An empty line starts a login shell. */
  shell(machineId: string, line: string): Promise<number>;
}

export type Io = {
  readonly stdout: (text: string) => void;
  readonly stderr: (text: string) => void;
  /** Standard input and output as byte streams. */
  readonly input: Readable;
  readonly output: Writable;
  readonly environment: Readonly<Record<string, string | undefined>>;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  /**
   * Runs a program that inherits this process's input and output. Resolves to the exit code, and
   * rejects if the program cannot be started.
   */
  readonly runProgram: (argv: readonly string[]) => Promise<number>;
  /** Starts a program in the background, without input or output. */
  readonly startProgram: (argv: readonly string[]) => BackgroundProcess;
  /** Returns the ID of the local machine, or undefined if it has none. */
  readonly machineId: () => string | undefined;
  /** If set, commands run on machines through this runner instead of ssh. */
  readonly reach?: MachineRunner | undefined;
};

export type CommandContext = Io & {
  readonly command: string;
  readonly flags: Flags;
  readonly args: readonly string[];
  readonly fleet: FleetDriver;
};

export type CommandHandler = (context: CommandContext) => Promise<number>;
