// Runs the system programs that configure the machine's network.
import { execFile } from 'node:child_process';
import {
  errorMessage,
  normalizeSpawnError,
  sharedNetworkReason,
  systemErrorCode,
} from '@corral/kit';
import { FlannelError } from '../errors.js';

/**
 * Runs a program with `input` as the lines of its standard input, and resolves to its output.
 * Throws `FlannelError` E_PROGRAM with its error output if it fails, or E_NO_PROGRAM if it is not
 * installed.
 */
export type ProgramRunner = (argv: readonly string[], input?: readonly string[]) => Promise<string>;

const packageByProgram: Readonly<Record<string, string>> = {
  ip: 'iproute2',
  bridge: 'iproute2',
  'iptables-save': 'iptables',
  'iptables-restore': 'iptables',
};

/** Timeout for each program, so that one that hangs cannot block later updates. */
const timeoutMs = 20_000;

export const runProgram: ProgramRunner = ([name = '', ...args], input = []) =>
  new Promise((resolve, reject) => {
    const options = { timeout: timeoutMs, maxBuffer: 2 ** 28 };
    const child = execFile(name, args, options, (error, stdout, stderr) => {
      if (error === null) resolve(stdout);
      else if (systemErrorCode(normalizeSpawnError(error)) === 'ENOENT')
        reject(missingProgramError(name, error));
      else {
        const message = stderr.trim() || errorMessage(error);
        reject(new FlannelError('E_PROGRAM', message, { cause: error }));
      }
    });
    // The program may exit before it has read all its input.
    child.stdin?.on('error', () => undefined);
    child.stdin?.end(input.map((line) => `${line}\n`).join(''));
  });

export function isMissingProgram(error: unknown): boolean {
  return error instanceof FlannelError && error.code === 'E_NO_PROGRAM';
}

/**
 * A runner that always fails. It is used for nodes that run as local processes, which share the
 * host's network and must not change it.
 */
export const rejectingRunner: ProgramRunner = () => {
  const reason = `${sharedNetworkReason}, so flanneld does not change its routes`;
  const advice = 'Write "Backend":{"Type":"alloc"}, or run the nodes as containers';
  return Promise.reject(new FlannelError('E_BACKEND', `${reason}. ${advice}`));
};

function missingProgramError(name: string, cause: unknown): FlannelError {
  const message = `${name} was not found. Install ${packageByProgram[name] ?? name}`;
  return new FlannelError('E_NO_PROGRAM', message, { cause });
}
