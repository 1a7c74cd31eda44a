// Connects a command to the current process: its output streams, its child programs and its arguments.
import { spawn } from 'node:child_process';
import { constants } from 'node:os';
import { dirname } from 'node:path';
import {
  encodeRawText,
  errorMessage,
  hasRawBytes,
  normalizeSpawnError,
  readRawArgs,
  toSpawnableArgs,
} from '@corral/kit';
import type { Io, ProgramOptions } from './io.js';
import { resolveProgram } from './etcd2-executable.js';

type ProcessIo = Pick<Io, 'stdout' | 'stderr' | 'runProgram'> & {
  /**
   * Returns the command-line arguments. If they cannot be recovered exactly, prints an error
   * followed by `advice` and returns undefined.
   */
  readonly readArgs: (advice: string) => readonly string[] | undefined;
};

export function createProcessIo({
  argv: [, scriptPath = ''],
  env,
}: Pick<NodeJS.Process, 'argv' | 'env'>): ProcessIo {
  const stderr = (text: string): void => void process.stderr.write(encodeRawText(text));
  return {
    stdout: (text) =>
      void process.stdout.write(typeof text === 'string' ? encodeRawText(text) : text),
    stderr,
    runProgram(argv, options) {
      const [name = '', ...rest] = argv;
      // Search this module's directory too, because the store's container image keeps the entry
      // script apart from the executables.
      const command = resolveProgram(name, dirname(scriptPath), import.meta.dirname);
      return runProgram([...command, ...rest], env, options);
    },
    readArgs(advice) {
      try {
        return readRawArgs();
      } catch (error) {
        stderr(`Error: ${errorMessage(error)}. ${advice}\n`);
        return undefined;
      }
    },
  };
}

function runProgram(
  argv: readonly string[],
  env: NodeJS.ProcessEnv,
  { variables = {}, background = false }: ProgramOptions,
): Promise<number> {
  // Node cannot pass a variable that is not valid UTF-8 to a child process, so set such variables
  // with the `env` command.
  const rawVariables = Object.entries(variables).filter(([, value]) => hasRawBytes(value));
  const envPrefix =
    rawVariables.length === 0 ? [] : ['env', ...rawVariables.map((variable) => variable.join('='))];
  const [program = '', ...args] = toSpawnableArgs([...envPrefix, ...argv]);
  return new Promise((resolve, reject) => {
    const child = spawn(program, args, {
      stdio: ['ignore', 'inherit', 'inherit'],
      env: { ...env, ...variables },
    });
    if (background) child.unref();
    child.once('error', (error) => reject(normalizeSpawnError(error, { env })));
    child.once('exit', (code, signal) => {
      resolve(code ?? -constants.signals[signal ?? 'SIGKILL']);
    });
  });
}

/** Terminates the process with the signal's default action, so that the parent sees which signal ended it. */
export function exitBySignal(signal: NodeJS.Signals): void {
  process.removeAllListeners(signal);
  process.kill(process.pid, signal);
}
