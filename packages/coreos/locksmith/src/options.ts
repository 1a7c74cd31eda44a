// Parses the options that locksmithctl and locksmithd share. Flags use Go's syntax and override
// environment variables. The names match locksmith 0.6. No I/O.
import { goFlagsMessage, parseGoBoolean, parseGoFlags } from '@corral/kit';

type Option = {
  readonly name: string;
  readonly kind: 'text' | 'list' | 'switch';
  readonly usage: string;
};

export const options: readonly Option[] = [
  {
    name: 'endpoint',
    kind: 'list',
    usage: 'URLs of etcd (default http://127.0.0.1:2379,http://127.0.0.1:4001)',
  },
  { name: 'group', kind: 'text', usage: 'use the lock of this group of machines' },
  {
    name: 'etcd-cafile',
    kind: 'text',
    usage: 'CA certificates for verifying servers (PEM)',
  },
  { name: 'etcd-certfile', kind: 'text', usage: 'client certificate (PEM)' },
  { name: 'etcd-keyfile', kind: 'text', usage: 'private key of the client certificate (PEM)' },
  { name: 'etcd-username', kind: 'text', usage: 'etcd user name' },
  { name: 'etcd-password', kind: 'text', usage: 'etcd password' },
  { name: 'debug', kind: 'switch', usage: 'print every request to stderr' },
  { name: 'version', kind: 'switch', usage: 'print the version' },
];

type VariablePrefix = 'LOCKSMITHCTL' | 'LOCKSMITHD';

/** The values of the options that are set and not empty. */
export type Options = ReadonlyMap<string, string>;

const flags = new Map(
  options.map(({ name, kind }) => [name, { boolean: kind === 'switch', repeats: kind === 'list' }]),
);

export function readOptions(
  args: readonly string[],
  environment: Readonly<Record<string, string | undefined>>,
  prefix: VariablePrefix,
):
  | { readonly kind: 'parsed'; readonly options: Options; readonly rest: readonly string[] }
  | { readonly kind: 'help' }
  | { readonly kind: 'invalid'; readonly problem: string } {
  const parsed = parseGoFlags(args, flags);
  if (!parsed.ok) {
    const { problem } = parsed;
    if (problem.kind === 'help') return { kind: 'help' };
    return { kind: 'invalid', problem: goFlagsMessage(problem) };
  }
  const values = new Map<string, string>();
  for (const option of options) {
    const { name, kind } = option;
    const variable = hasVariable(option, prefix) ? environment[variableName(option, prefix)] : '';
    const value = parsed.flags.values.get(name) ?? (variable || undefined);
    if (value === undefined) continue;
    if (kind !== 'switch') {
      if (value !== '') values.set(name, value);
      continue;
    }
    const isEnabled = parseGoBoolean(value);
    if (isEnabled === undefined) {
      const problem = `invalid boolean value ${JSON.stringify(value)} for -${name}`;
      return { kind: 'invalid', problem };
    }
    if (isEnabled) values.set(name, 'true');
  }
  return { kind: 'parsed', options: values, rest: parsed.flags.rest };
}

/**
 * Returns one row of the help text per option. A row holds the flag, and its description followed
 * by its environment variable.
 */
export function optionHelpRows(prefix: VariablePrefix): readonly (readonly [string, string])[] {
  return options.map((option) => {
    const { name, kind, usage } = option;
    const variable = kind === 'switch' ? '' : ` [${variableName(option, prefix)}]`;
    return [`-${name}${kind === 'switch' ? '' : ' TEXT'}`, `${usage}${variable}`];
  });
}

/** Whether the program also reads the option from a variable. locksmithctl's switches have none. */
export function hasVariable({ name, kind }: Option, prefix: VariablePrefix): boolean {
  return kind !== 'switch' || (prefix === 'LOCKSMITHD' && name !== 'version');
}

function variableName({ name }: Option, prefix: VariablePrefix): string {
  return `${prefix}_${name.toUpperCase().replaceAll('-', '_')}`;
}
