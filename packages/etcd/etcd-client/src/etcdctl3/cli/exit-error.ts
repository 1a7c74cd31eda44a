// The exit codes of failed v3 commands, and the error that carries them.
import { CodedError } from '@corral/kit';

/** The exit codes of etcdctl. (etcdctl/ctlv3/command/error.go) */
export const exitCodes = {
  error: 1,
  badConnection: 2,
  invalidInput: 3,
  badFeature: 4,
  interrupted: 5,
  badArguments: 128,
} as const;

/** Ends the program with an exit code. If the message is empty, nothing is printed. */
export class ExitError extends CodedError<'E_ETCDCTL3_EXIT'> {
  readonly exitCode: number;

  constructor(exit: keyof typeof exitCodes | number, message = '') {
    super('E_ETCDCTL3_EXIT', message);
    this.exitCode = typeof exit === 'number' ? exit : exitCodes[exit];
  }
}

export function badArguments(message: string): ExitError {
  return new ExitError('badArguments', message);
}
