// The dependencies that are passed to locksmithctl's commands.
import type { Prng } from '@corral/kit';
import type { ConnectDependencies } from '../connect.js';
import type { RebootLock } from '../reboot-lock.js';

export type Io = ConnectDependencies & {
  readonly stdout: (text: string) => void;
  readonly prng: Prng;
  readonly signal: AbortSignal;
  readonly isRoot: boolean;
  readonly statusFile: string;
  /** Returns this machine's ID, or undefined if it has none. */
  readonly machineId: () => string | undefined;
  /** Runs a program with inherited stdio and resolves to its exit code. Rejects if it cannot be started. */
  readonly runProgram: (args: readonly string[]) => Promise<number>;
};

export type CommandContext = Io & {
  readonly lock: RebootLock;
  readonly group: string;
  readonly args: readonly string[];
};
