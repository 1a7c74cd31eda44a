// The parts of a program's command line. One table for each program reads the command line, the
// environment and the configuration file, and prints the help.

export type FlagKind =
  | 'text'
  /** Not below 0. */
  | 'number'
  | 'integer'
  | 'boolean'
  /** As Go writes them: 5s, 1h30m. */
  | 'duration'
  | 'urls'
  | 'choice'
  /** Names with true or false. */
  | 'features';

export type Flag = {
  readonly name: string;
  readonly kind: FlagKind;
  /** As it would be written on the command line. */
  readonly fallback: string;
  readonly help: string;
  readonly group: string;
  /** Its name in an older version, which is taken, too. */
  readonly formerly?: string;
  readonly choices?: readonly string[];
  /** For the kind `features`: throws if the value is invalid. */
  readonly check?: (value: string) => unknown;
  /** Why it makes no sense here: giving it another value than its default is an error. */
  readonly missing?: string;
  /** Why it changes nothing here: another value than its default is taken, and the log says this. */
  readonly idle?: string;
};

export type Program = {
  readonly name: 'etcd' | 'etcd2' | 'etcd-proxy';
  /** That of the server which it stands for. */
  readonly version: string;
  /** The etcd whose behavior clients see where 2.3 and 3.6 differ. */
  readonly defaults: '2.3' | '3.6';
  readonly flags: readonly Flag[];
  /** Flags of older versions that end the start, and those that are ignored with a warning. */
  readonly refused: readonly string[];
  readonly ignored: readonly string[];
  /** Flags of older versions that stand for a newer one. */
  readonly legacyAddresses: ReadonlyMap<string, string>;
};

/** `--my-flag` has the variable `ETCD_MY_FLAG`. */
export function variableOf(name: string): string {
  return `ETCD_${name.toUpperCase().replaceAll('-', '_')}`;
}

/** The text behind a message about a wrong flag. */
export function usageText({ name }: Program): string {
  return `usage: ${name} [flags]
       start an etcd ${name === 'etcd-proxy' ? 'proxy' : 'server'}

       ${name} --version
       show the version

       ${name} -h | --help
       show all flags`;
}

/** Every flag with its default and meaning. */
export function helpText(program: Program): string {
  const lines = [usageText(program), ''];
  let group = '';
  for (const one of program.flags) {
    if (one.group !== group) {
      group = one.group;
      lines.push(`${group} flags:`, '');
    }
    const fallback = one.fallback === '' ? "''" : `'${one.fallback}'`;
    const missing = one.missing === undefined ? '' : ` [${one.missing}]`;
    const idle = one.idle === undefined ? '' : ` [no effect: ${one.idle}]`;
    const names = [one.name, one.formerly].filter((name) => name !== undefined);
    const words = names.map((name) => `--${name}`).join(', ');
    lines.push(`    ${words} ${fallback}`, `        ${one.help}${missing}${idle}.`);
  }
  return `${lines.join('\n')}\n`;
}
