// Rewrites the commands that an error suggests, so that they match the user's `corral run` or `corral try`
// command line. The packages that throw these errors cannot do that: the cluster package suggests
// `corral up`, and the fault search does not know the user's flags.
import { omitEqualOptions, optionList } from '@corral/cluster/options';
import { ClusterError, shellQuote, uncheckedRemedy } from '@corral/kit';
import type { RejectedOption, Remedy, Suggestion } from '@corral/kit';
import { formatBootFlags } from '@corral/test-environment';
import type { BootFlags } from '@corral/test-environment';

type CommandLine = {
  readonly name: 'run' | 'try';
  readonly flags: BootFlags & { readonly list?: string; readonly fault?: readonly string[] };
  readonly command: readonly string[];
};

const tlsSettingPattern = /^((cert|key|(trusted-)?ca)-file=|\S+-client-urls=https:)/;

/** Rewrites the suggestions of a ClusterError for `commandLine`. Returns any other error unchanged. */
export function adaptRemedies(error: unknown, commandLine: CommandLine): unknown {
  if (!(error instanceof ClusterError)) return error;
  return error.mapSuggestions((suggestion) =>
    adaptSuggestion(suggestion, error.option, commandLine),
  );
}

function adaptSuggestion(
  suggestion: Suggestion,
  rejectedOption: RejectedOption | undefined,
  { name, flags, command }: CommandLine,
): Remedy | undefined {
  if (suggestion.kind === 'advice') {
    const isTlsSetting =
      rejectedOption?.flag === 'set' && tlsSettingPattern.test(rejectedOption.value);
    return isTlsSetting && flags.kubernetes !== true
      ? 'use --tls-cert FILE --tls-key FILE instead, to serve your own certificate'
      : suggestion.temporary;
  }
  const { prefix = '', extraArgs } = suggestion;
  const testCommand = command.map(shellQuote).join(' ');
  if (suggestion.kind === 'rerun') {
    // With `--list`, suggest the placeholder COMMAND, because the test command is then a template that
    // `corral run` cannot fill in.
    const args = [
      ...formatBootFlags(flags),
      ...extraArgs,
      '--',
      flags.list === undefined ? testCommand : 'COMMAND',
    ];
    return uncheckedRemedy(`${prefix}corral run ${args.join(' ')}`);
  }
  if (extraArgs.length > 0) return suggestion.text;
  const options = omitEqualOptions(
    suggestion.options,
    flags.config === undefined ? { workers: ['0'] } : {},
  );
  const needsOtherFlag = optionList.some(
    ({ flag, help }) => options[flag]?.[0] !== undefined && !(name in help),
  );
  if (needsOtherFlag) return undefined;
  const args = [
    ...formatBootFlags(flags, options),
    ...(flags.list === undefined ? [] : [`--list ${shellQuote(flags.list)}`]),
    ...(flags.fault ?? []).map((fault) => `--fault ${shellQuote(fault)}`),
  ];
  return uncheckedRemedy(
    `${prefix}${['corral', name, ...args, '--', testCommand].join(' ')}${suggestion.suffix ?? ''}`,
  );
}
