// Describes a program's flags. One table per program drives the parsing of the command line, the
// environment and the configuration file, as well as the help text.

export type FlagKind =
  | 'text'
  /** A non-negative integer. */
  | 'number'
  | 'integer'
  | 'boolean'
  /** In Go's syntax, such as 5s or 1h30m. */
  | 'duration'
  | 'urls'
  | 'choice'
  /** A list of feature gates, each set to true or false. */
  | 'features';

export type Flag = {
  readonly name: string;
  readonly kind: FlagKind;
  /** The default value, as it would be written on the command line. */
  readonly fallback: string;
  readonly help: string;
  readonly group: string;
  /** The flag's name in an older version, which is also accepted. */
  readonly formerly?: string;
  readonly choices?: readonly string[];
  /** For the kind `features`: throws if the value is invalid. */
  readonly check?: (value: string) => unknown;
  /** If set, the flag is unsupported for this reason. Any value other than the default is an error. */
  readonly missing?: string;
  /**
   * If set, the flag has no effect for this reason. A value other than the default is accepted, and
   * the reason is logged.
   */
  readonly idle?: string;
};

export type ProgramSpec = {
  readonly name: 'etcd' | 'etcd2' | 'etcd-proxy';
  /** The version of the etcd server that the program imitates. */
  readonly version: string;
  /** The etcd version to imitate where the behavior of 2.3 and 3.6 differs. */
  readonly defaults: '2.3' | '3.6';
  readonly flags: readonly Flag[];
  /** Flags of older versions that abort startup. */
  readonly refused: readonly string[];
  /** Flags of older versions that only cause a warning. */
  readonly ignored: readonly string[];
  /** Maps the address flags of older versions to their replacements. */
  readonly legacyAddresses: ReadonlyMap<string, string>;
};

/** Returns the environment variable for a flag: `ETCD_MY_FLAG` for `--my-flag`. */
export function flagToEnvVar(name: string): string {
  return `ETCD_${name.toUpperCase().replaceAll('-', '_')}`;
}

/** The usage text that follows an error about a flag. */
export function usageText({ name }: ProgramSpec): string {
  return `usage: ${name} [flags]
       start an etcd ${name === 'etcd-proxy' ? 'proxy' : 'server'}

       ${name} --version
       show the version

       ${name} -h | --help
       show all flags`;
}

export function helpText(program: ProgramSpec): string {
  const lines = [usageText(program), ''];
  let group = '';
  for (const flag of program.flags) {
    if (flag.group !== group) {
      group = flag.group;
      lines.push(`${group} flags:`, '');
    }
    const defaultText = flag.fallback === '' ? "''" : `'${flag.fallback}'`;
    const unsupportedNote = flag.missing === undefined ? '' : ` [${flag.missing}]`;
    const noEffectNote = flag.idle === undefined ? '' : ` [no effect: ${flag.idle}]`;
    const names = [flag.name, flag.formerly].filter((name) => name !== undefined);
    const spellings = names.map((name) => `--${name}`).join(', ');
    lines.push(
      `    ${spellings} ${defaultText}`,
      `        ${flag.help}${unsupportedNote}${noEffectNote}.`,
    );
  }
  return `${lines.join('\n')}\n`;
}
