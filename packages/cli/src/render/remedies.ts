// Adapts an error's remedies to the `corral run` or `corral try` command line that caused it. The
// cluster package writes its remedies for `corral up`, and the search does not know the flags.
import { ClusterError, shellQuote, uncheckedRemedy } from '@corral/kit';
import { formatBootFlags, formatClientFlags } from '@corral/test-environment/internal';
import type { BootFlags } from '@corral/test-environment/internal';

export type CommandLine = {
  readonly name: 'run' | 'try';
  readonly flags: BootFlags & { readonly list?: string; readonly fault?: readonly string[] };
  readonly command: readonly string[];
};

/** Matches a corrected boot of the temporary cluster: its variables, its options and a comment. */
const upPattern = /^((?:\w+=\S+ )?)corral up (?:run|try)-[\da-f]{6}(.*?)((?: {2}# .*)?)$/s;
const runPattern = /corral run(?: --kubernetes)?(.*) -- COMMAND$/;
const tlsSettingPattern = /^--set ((cert|key|(trusted-)?ca)-file=|\S+-client-urls=https:)/;

/** Returns other errors than ClusterError unchanged. */
export function adaptRemedies(error: unknown, commandLine: CommandLine): unknown {
  if (!(error instanceof ClusterError)) return error;
  const remedies = error.remedies.map((remedy) => adaptRemedy(remedy, error.message, commandLine));
  return error.withRemedies([...new Set(remedies)].map(uncheckedRemedy));
}

/** Rewrites the commands in an error of `corral fault` as options of `corral run`, whose cluster is about to be removed. */
export function adaptFaultAdvice(text: string): string {
  return text
    .replaceAll('corral up OTHER-NAME ', '')
    .replace(
      /corral fault (.+?) +-n run-[\da-f]{6}/g,
      (_, fault: string) => `--fault ${shellQuote(fault)}`,
    );
}

function adaptRemedy(
  remedy: string,
  message: string,
  { name, flags, command }: CommandLine,
): string {
  const quotedCommand = command.map(shellQuote).join(' ');
  if (remedy.endsWith(' cloud-config')) {
    if (!message.startsWith('--set ')) return 'free the port, or use --runtime docker';
    return tlsSettingPattern.test(message) && flags.kubernetes !== true
      ? 'use --tls-cert FILE --tls-key FILE instead, to serve your own certificate'
      : `omit it: corral ${name} does not support this setting`;
  }
  if (remedy.startsWith('corral up --runtime ')) return remedy.replace('corral up ', '');
  const [, variables, upOptions = '', comment] = upPattern.exec(remedy) ?? [];
  // Only `corral up` can keep a cluster that failed to boot, so that its logs can be read.
  if (variables !== undefined && !upOptions.includes('--keep-on-failure')) {
    const options = [
      ...formatClientFlags(flags),
      ...(flags.list === undefined ? [] : [`--list ${shellQuote(flags.list)}`]),
      ...(flags.fault ?? []).map((fault) => `--fault ${shellQuote(fault)}`),
    ];
    // The cluster's own ports may differ from those that the user passed.
    const clusterOptions = upOptions.replace(/ --(port \d+|workers 0)\b/g, '');
    return `${variables}${[`corral ${name}${clusterOptions}`, ...options].join(' ')} -- ${quotedCommand}${comment}`;
  }
  return remedy.replace(runPattern, (_, extraOptions: string) => {
    const start = ['corral run', ...formatBootFlags(flags)].join(' ');
    // With `--list`, the command is a template that `corral run` cannot fill in.
    return `${start}${extraOptions} -- ${flags.list === undefined ? quotedCommand : 'COMMAND'}`;
  });
}
