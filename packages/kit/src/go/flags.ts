// Parses command lines like Go's "flag" package, as etcd2 and coreos-cloudinit do. A flag has one
// or two dashes, and is written "-f v" or "-f=v". A boolean is written "-f" or "-f=false", and
// never takes a separate argument. Flags end at "--" or at the first argument that is not a flag.

/** A parsed command line: the flag values in order of appearance, and the arguments after the flags. */
type GoFlags = {
  readonly values: ReadonlyMap<string, string>;
  readonly rest: readonly string[];
};

type GoFlagsProblem =
  | { readonly kind: 'unknown'; readonly flag: string }
  | { readonly kind: 'missing-value'; readonly flag: string }
  | { readonly kind: 'bad-syntax'; readonly flag: string }
  | { readonly kind: 'help' };

/** The message Go prints for a problem (without the usage text that follows it). */
export function goFlagsMessage(problem: GoFlagsProblem): string {
  switch (problem.kind) {
    case 'unknown':
      return `flag provided but not defined: -${problem.flag}`;
    case 'missing-value':
      return `flag needs an argument: -${problem.flag}`;
    case 'bad-syntax':
      return `bad flag syntax: ${problem.flag}`;
    case 'help':
      return 'help requested';
  }
}

/**
 * Parses `args` against the declared `flags`. A `boolean` flag takes no separate value. As in Go,
 * the last value of a repeated flag wins. If the flag has `repeats`, its values are joined with
 * commas instead. An undeclared `-help` or `-h` returns a problem of kind `help`.
 */
export function parseGoFlags(
  args: readonly string[],
  flags: ReadonlyMap<string, { readonly boolean: boolean; readonly repeats?: boolean }>,
):
  | { readonly ok: true; readonly flags: GoFlags }
  | { readonly ok: false; readonly problem: GoFlagsProblem } {
  const values = new Map<string, string>();
  let position = 0;
  while (position < args.length) {
    const arg = args[position] ?? '';
    if (arg.length < 2 || !arg.startsWith('-')) break;
    position += 1;
    if (arg === '--') break;
    const body = arg.slice(arg.startsWith('--') ? 2 : 1);
    if (body === '' || body.startsWith('-') || body.startsWith('=')) {
      return { ok: false, problem: { kind: 'bad-syntax', flag: arg } };
    }
    const equals = body.indexOf('=');
    const name = equals < 0 ? body : body.slice(0, equals);
    const flag = flags.get(name);
    if (flag === undefined) {
      const isHelp = name === 'help' || name === 'h';
      return { ok: false, problem: isHelp ? { kind: 'help' } : { kind: 'unknown', flag: name } };
    }
    let value: string;
    if (equals >= 0) value = body.slice(equals + 1);
    else if (flag.boolean) value = 'true';
    else if (position < args.length) value = args[position++] ?? '';
    else return { ok: false, problem: { kind: 'missing-value', flag: name } };
    const previous = flag.repeats === true ? values.get(name) : undefined;
    values.set(name, previous === undefined ? value : `${previous},${value}`);
  }
  return { ok: true, flags: { values, rest: args.slice(position) } };
}

/** Go's strconv.ParseBool. Returns undefined if the text is not a boolean. */
export function parseGoBoolean(text: string): boolean | undefined {
  if (['1', 't', 'T', 'TRUE', 'true', 'True'].includes(text)) return true;
  if (['0', 'f', 'F', 'FALSE', 'false', 'False'].includes(text)) return false;
  return undefined;
}
