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
