// Describes the failure of a program that `lock` or `watch` ran, using the same messages as Go's
// os/exec.
import { errorMessage, systemErrorCode } from '@corral/kit';

/** Go's signal descriptions, indexed by signal number. */
const signalDescriptions = [
  '',
  'hangup',
  'interrupt',
  'quit',
  'illegal instruction',
  'trace/breakpoint trap',
  'aborted',
  'bus error',
  'floating point exception',
  'killed',
  'user defined signal 1',
  'segmentation fault',
  'user defined signal 2',
  'broken pipe',
  'alarm clock',
  'terminated',
];

/** Describes a nonzero result of `Io.runProgram`: an exit code, or the negated number of a signal. */
export function formatExitStatus(code: number): string {
  return code > 0
    ? `exit status ${code}`
    : `signal: ${signalDescriptions[-code] ?? `signal ${-code}`}`;
}

export function formatExecError(program: string, error: unknown): string {
  const code = systemErrorCode(error);
  if (code === 'ENOENT' && !program.includes('/')) {
    return `exec: "${program}": executable file not found in $PATH`;
  }
  const reasons = new Map([
    ['ENOENT', 'no such file or directory'],
    ['EACCES', 'permission denied'],
  ]);
  return `fork/exec ${program}: ${reasons.get(code ?? '') ?? errorMessage(error)}`;
}
