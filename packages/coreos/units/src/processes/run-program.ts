// Runs a program on this machine to completion.
import { execFile } from 'node:child_process';
import { normalizeSpawnError } from '@corral/kit';

export type ProgramResult = {
  /** 127 if the program does not exist. */
  readonly code: number;
  readonly output: string;
};

/** Runs a program to completion, with `input` on its stdin. The output combines stdout and stderr. */
export type ProgramRunner = (
  program: string,
  args: readonly string[],
  options?: { readonly input?: string },
) => Promise<ProgramResult>;

/** Large enough for `systemctl show` of all units. */
const outputBytesMax = 64 * 1024 * 1024;

export const runProgram: ProgramRunner = (program, args, options = {}) =>
  new Promise((resolve) => {
    const limits = { maxBuffer: outputBytesMax };
    const child = execFile(program, args, limits, (error, stdout, stderr) => {
      const code = error === null ? 0 : typeof error.code === 'number' ? error.code : 127;
      const output = `${stdout}${stderr}`;
      resolve({
        code,
        output: output === '' && error !== null ? normalizeSpawnError(error).message : output,
      });
    });
    // It is not an error if the program exits without reading its input.
    child.stdin?.on('error', () => undefined);
    child.stdin?.end(options.input ?? '');
  });

/** Returns the last non-empty line of a failed program's output, which gives the reason. */
export function lastLine(output: string): string {
  const lines = output.split('\n').filter((line) => line.trim() !== '');
  return lines.at(-1)?.trim() ?? 'no reason given';
}
