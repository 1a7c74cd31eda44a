// Parses an API server's command line, whose flags have the form `--name=value` or `--name value`.

/** Returns the value of the flag's last occurrence. Only for flags that take a value. */
export function valueOf(words: readonly string[], name: string): string | undefined {
  const at = words.findLastIndex((word) => word === `--${name}` || word.startsWith(`--${name}=`));
  const word = words[at];
  return word === `--${name}` ? words[at + 1] : word?.slice(name.length + 3);
}

export function without(words: readonly string[], names: readonly string[]): readonly string[] {
  const isNamed = (word = ''): boolean => names.some((name) => word === `--${name}`);
  return words.filter((word, i) => !isNamed(word.split('=')[0]) && !isNamed(words[i - 1]));
}

export type Flag = { readonly name: string; readonly value: string | undefined };

/** Returns the flags in order, or undefined if an argument is neither a long flag nor a flag's value. */
export function flagsOf(words: readonly string[]): readonly Flag[] | undefined {
  const flags: { name: string; value: string | undefined }[] = [];
  for (const word of words.filter((one) => one !== '')) {
    const [, name, value] = /^-(?:-|(?=v\b))([^=]+)(?:=(.*))?$/s.exec(word) ?? [];
    const last = flags.at(-1);
    if (name !== undefined) flags.push({ name, value });
    else if (last === undefined || last.value !== undefined || word.startsWith('-'))
      return undefined;
    else last.value = word;
  }
  return flags;
}
