// Machines are reached with the ssh program, so that the user's configuration, keys and known hosts count.
import { dialMapFrom, dialVariable, homeFrom } from '@corral/kit';
import type { Flags } from './command-line.js';
import type { Context } from './context.js';

/** Gives the exit code; 1 where ssh would reach another machine than the node. */
export function runSsh(
  { flags, environment, stderr, runProgram }: Context,
  host: string,
  ...more: readonly [words: readonly string[], options?: readonly string[]]
): Promise<number> {
  const dial = environment[dialVariable];
  const sharesMachine = host === homeFrom(dial) || dialMapFrom(dial)(host) !== host;
  if (!sharesMachine) return runProgram(sshWords(flags, host, ...more));
  const why = 'process nodes have no sshd';
  stderr(
    `${why}, so ssh to ${host} would reach the host instead. Use corral shell or corral exec\n`,
  );
  return Promise.resolve(1);
}

/**
 * A command line of ssh. `options` stand before the host; the words behind it go to the shell there.
 */
function sshWords(
  flags: Flags,
  host: string,
  words: readonly string[] = [],
  options: readonly string[] = [],
): readonly string[] {
  const user = flags.text('ssh-username');
  const tunnel = flags.text('tunnel');
  const port = flags.text('ssh-port');
  return [
    'ssh',
    ...common(flags),
    ...(port === '' || port === '22' ? [] : ['-p', port]),
    ...(tunnel === '' ? [] : ['-J', `${user}@${tunnel}`]),
    ...options,
    '--',
    host,
    ...words,
  ];
}

/** Forwards a unix socket of ours to `target`, a socket or HOST:PORT that the host of --tunnel reaches. */
export function tunnelWords(flags: Flags, socketPath: string, target: string): readonly string[] {
  const [, host = '', port] = /^(.*?)(?::(\d+))?$/.exec(flags.text('tunnel')) ?? [];
  const forward = ['-N', '-o', 'ExitOnForwardFailure=yes', '-L', `${socketPath}:${target}`];
  return [
    'ssh',
    ...common(flags),
    ...(port === undefined ? [] : ['-p', port]),
    ...forward,
    '--',
    host,
  ];
}

function common(flags: Flags): readonly string[] {
  const knownHosts = flags.text('known-hosts-file');
  return [
    '-o',
    `ConnectTimeout=${Math.ceil(flags.number('ssh-timeout'))}`,
    ...(knownHosts === '' ? [] : ['-o', `UserKnownHostsFile=${knownHosts}`]),
    ...(flags.isOn('strict-host-key-checking') ? [] : ['-o', 'StrictHostKeyChecking=no']),
    '-l',
    flags.text('ssh-username'),
  ];
}

/** A word as a shell takes it unchanged. */
export function quoted(word: string): string {
  return /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", String.raw`'\''`)}'`;
}
