// The command line of an API server, as `--name=value` or `--name value`.

/** The last value of a flag that has one. */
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

/** In their order. Undefined where a word is neither a long flag nor the value of one. */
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
