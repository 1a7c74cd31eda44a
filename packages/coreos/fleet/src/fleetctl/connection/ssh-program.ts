// Builds and runs ssh command lines. Using the ssh program means that the user's configuration,
// keys and known hosts apply.
import { createDialMap, dialVariable, parseNodeAddress } from '@corral/kit';
import type { Flags } from '../cli/command-line.js';
import type { CommandContext } from '../cli/context.js';

/**
 * Runs ssh and resolves to its exit code. If `host` is a Corral node that runs as local processes,
 * ssh would log in to the computer that hosts the node. In that case, prints an error and resolves
 * to 1.
 */
export function runSsh(
  { flags, environment, stderr, runProgram }: CommandContext,
  host: string,
  ...sshArgs: readonly [remoteArgs: readonly string[], options?: readonly string[]]
): Promise<number> {
  const dial = environment[dialVariable];
  const isProcessNode = host === parseNodeAddress(dial) || createDialMap(dial)(host) !== host;
  if (!isProcessNode) return runProgram(sshCommand(flags, host, ...sshArgs));
  const reason = 'process nodes have no sshd';
  stderr(
    `${reason}, so ssh to ${host} would reach the host instead. Use corral shell or corral exec\n`,
  );
  return Promise.resolve(1);
}

/** `options` precede the host, and `remoteArgs` go to the remote shell. */
function sshCommand(
  flags: Flags,
  host: string,
  remoteArgs: readonly string[] = [],
  options: readonly string[] = [],
): readonly string[] {
  const user = flags.text('ssh-username');
  const tunnel = flags.text('tunnel');
  const port = flags.text('ssh-port');
  return [
    'ssh',
    ...commonOptions(flags),
    ...(port === '' || port === '22' ? [] : ['-p', port]),
    ...(tunnel === '' ? [] : ['-J', `${user}@${tunnel}`]),
    ...options,
    '--',
    host,
    ...remoteArgs,
  ];
}

/**
 * Builds the ssh command that forwards the local `socketPath` to `target`, which is a socket or
 * HOST:PORT as seen from the --tunnel host.
 */
export function tunnelCommand(flags: Flags, socketPath: string, target: string): readonly string[] {
  const [, host = '', port] = /^(.*?)(?::(\d+))?$/.exec(flags.text('tunnel')) ?? [];
  // ssh splits the argument of -L at each unescaped colon.
  const localEnd = socketPath.replace(/[\\:]/g, '\\$&');
  const forward = ['-N', '-o', 'ExitOnForwardFailure=yes', '-L', `${localEnd}:${target}`];
  return [
    'ssh',
    ...commonOptions(flags),
    ...(port === undefined ? [] : ['-p', port]),
    ...forward,
    '--',
    host,
  ];
}

function commonOptions(flags: Flags): readonly string[] {
  const knownHosts = flags.text('known-hosts-file');
  return [
    '-o',
    `ConnectTimeout=${Math.ceil(flags.number('ssh-timeout'))}`,
    ...(knownHosts === '' ? [] : ['-o', `UserKnownHostsFile=${quoteOptionValue(knownHosts)}`]),
    ...(flags.isOn('strict-host-key-checking') ? [] : ['-o', 'StrictHostKeyChecking=no']),
    '-l',
    flags.text('ssh-username'),
  ];
}

/** ssh splits an unquoted value at spaces, into a list of files. */
function quoteOptionValue(value: string): string {
  return /[\s"']/.test(value) ? `"${value.replaceAll('"', '\\"')}"` : value;
}
