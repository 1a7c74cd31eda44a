// Rewrites the advice of an error from the boot of a check's temporary cluster. That advice is worded for
// `corral up`, which has many more flags than `corral check run`.
import type { ClusterSpec } from '@corral/cluster';
import { listUpOptions } from '@corral/cluster';
import { omitEqualOptions, optionList, toArguments } from '@corral/cluster/options';
import { ClusterError, attachSuggestions, uncheckedRemedy } from '@corral/kit';
import type { BootCommand, Remedy, Suggestion } from '@corral/kit';

type FailedBoot = {
  /** Undefined if the error came before the spec was complete. */
  readonly spec?: ClusterSpec;
  /** Whether the cluster comes from a cluster file, in which the user can set further options. */
  readonly hasFile: boolean;
};

const upOptions = optionList.filter(({ help }) => help.check === undefined);
const upCommandPattern = /^corral up (?:OTHER-NAME )?(?=--)/;

/** Drops the remedies that a check cannot follow. Returns any other error than a ClusterError unchanged. */
export function adaptBootRemedies(error: unknown, boot: FailedBoot): unknown {
  if (!(error instanceof ClusterError)) return error;
  return error.withRemedies(
    attachSuggestions(error).flatMap((remedy) => adaptRemedy(remedy, boot) ?? []),
  );
}

function adaptRemedy(remedy: Remedy | Suggestion, boot: FailedBoot): Remedy | undefined {
  if (typeof remedy === 'string') return adaptText(remedy, boot);
  if (remedy.kind === 'boot') return adaptCommand(remedy, boot);
  return remedy.kind === 'advice' ? adaptText(remedy.temporary, boot) : undefined;
}

function adaptText(remedy: Remedy, { hasFile }: FailedBoot): Remedy | undefined {
  const text = remedy.replace(upCommandPattern, 'add ');
  if (text.includes('corral up')) return undefined;
  // The flags of another command are its own.
  if (/^(corral|docker|sudo) /.test(text)) return remedy;
  const options = upOptions.filter(({ flag }) => new RegExp(`--${flag}(?![\\w-])`).test(text));
  if (options.length === 0) return uncheckedRemedy(text);
  if (!hasFile || options.some(({ key }) => key === undefined)) return undefined;
  const withKeys = options.reduce(
    (result, { flag }) => result.replace(`--${flag}`, `"${flag}"`),
    text,
  );
  return uncheckedRemedy(`${withKeys} (in the cluster file)`);
}

/** Says how the suggested cluster differs from the one that failed. */
function adaptCommand(
  { options, extraArgs, prefix = '', suffix = '' }: BootCommand,
  { spec, hasFile }: FailedBoot,
): Remedy | undefined {
  if (spec === undefined || extraArgs.length > 0) return undefined;
  const current = listUpOptions(spec);
  const changes = omitEqualOptions(options, current);
  const steps = prefix === '' ? [] : [`set ${prefix.trim()}`];
  for (const { flag, key, help } of optionList) {
    const values = changes[flag];
    const isRemoved = options[flag]?.[0] === undefined && current[flag]?.[0] !== undefined;
    if (values?.[0] === undefined && !isRemoved) continue;
    if (help.check !== undefined)
      steps.push(isRemoved ? `omit --${flag}` : `use ${toArguments({ [flag]: values }).join(' ')}`);
    else if (!hasFile || key === undefined) return undefined;
    else if (isRemoved) steps.push(`remove "${flag}" from the cluster file`);
    else steps.push(`set "${flag}" to ${values?.join(', ')} in the cluster file`);
  }
  return steps.length === 0 ? undefined : uncheckedRemedy(`${steps.join(', and ')}${suffix}`);
}
