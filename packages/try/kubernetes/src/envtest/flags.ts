// Parses an API server's command line, whose flags have the form `--name=value` or `--name value`.

/** Returns the value of the flag's last occurrence. Use this only for flags that take a value. */
export function getFlagValue(args: readonly string[], name: string): string | undefined {
  const index = args.findLastIndex((arg) => arg === `--${name}` || arg.startsWith(`--${name}=`));
  const arg = args[index];
  return arg === `--${name}` ? args[index + 1] : arg?.slice(name.length + 3);
}

export function removeFlags(args: readonly string[], names: readonly string[]): readonly string[] {
  const isRemoved = (arg = ''): boolean => names.some((name) => arg === `--${name}`);
  return args.filter((arg, i) => !isRemoved(arg.split('=')[0]) && !isRemoved(args[i - 1]));
}

export type Flag = { readonly name: string; readonly value: string | undefined };

/** Parses the arguments into flags. Returns undefined if an argument is not a long flag, `-v` or a flag's value. */
export function parseFlags(args: readonly string[]): readonly Flag[] | undefined {
  const flags: { name: string; value: string | undefined }[] = [];
  for (const arg of args.filter((arg) => arg !== '')) {
    const [, name, value] = /^-(?:-|(?=v\b))([^=]+)(?:=(.*))?$/s.exec(arg) ?? [];
    const last = flags.at(-1);
    if (name !== undefined) flags.push({ name, value });
    else if (last === undefined || last.value !== undefined || arg.startsWith('-'))
      return undefined;
    else last.value = arg;
  }
  return flags;
}
