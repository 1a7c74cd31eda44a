// The process of a command: its output, the programs that it runs, and the words it was given.
import { spawn } from 'node:child_process';
import { constants } from 'node:os';
import { dirname } from 'node:path';
import { errorMessage, hasRawBytes, ownWords, rawTextBytes, startableWords } from '@corral/kit';
import type { Io, ProgramOptions } from './io.js';
import { foundProgram } from './store-program.js';

export type OwnProcess = Pick<Io, 'stdout' | 'stderr' | 'runProgram'> & {
  /** Undefined where the command line is not what it was, which has been said; `advice` says what to do. */
  readonly givenWords: (how: string) => readonly string[] | undefined;
};

export function ownProcess({
  argv: [, started = ''],
  env,
}: Pick<NodeJS.Process, 'argv' | 'env'>): OwnProcess {
  const stderr = (text: string): void => void process.stderr.write(rawTextBytes(text));
  return {
    stdout: (text) =>
      void process.stdout.write(typeof text === 'string' ? rawTextBytes(text) : text),
    stderr,
    runProgram(words, options) {
      const [name = '', ...rest] = words;
      // In the image of the store, what was started lies elsewhere than the programs.
      const found = foundProgram(name, dirname(started), import.meta.dirname);
      return runProgram([...found, ...rest], env, options);
    },
    givenWords(how) {
      try {
        return ownWords();
      } catch (error) {
        stderr(`Error: ${errorMessage(error)}. ${how}\n`);
        return undefined;
      }
    },
  };
}

function runProgram(
  words: readonly string[],
  env: NodeJS.ProcessEnv,
  { variables = {}, background = false }: ProgramOptions,
): Promise<number> {
  // Like words, variables may have bytes that Node does not pass on: then "env" sets them.
  const raw = Object.entries(variables).filter(([, value]) => hasRawBytes(value));
  const setting = raw.length === 0 ? [] : ['env', ...raw.map((one) => one.join('='))];
  const [program = '', ...more] = startableWords([...setting, ...words]);
  return new Promise((resolve, reject) => {
    const child = spawn(program, more, {
      stdio: ['ignore', 'inherit', 'inherit'],
      env: { ...env, ...variables },
    });
    if (background) child.unref();
    child.once('error', reject);
    child.once('exit', (code, signal) => {
      resolve(code ?? -constants.signals[signal ?? 'SIGKILL']);
    });
  });
}

/** Ends the process as if it had not heard of the signal: who started it sees by which one it ended. */
export function endBy(signal: NodeJS.Signals): void {
  process.removeAllListeners(signal);
  process.kill(process.pid, signal);
}
