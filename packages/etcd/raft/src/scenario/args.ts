// The arguments of a scenario command: positional arguments and key=value options.

export class Args {
  readonly positionals: readonly string[];
  readonly #options: ReadonlyMap<string, string>;

  constructor(args: readonly string[]) {
    this.positionals = args.filter((arg) => !arg.includes('='));
    this.#options = new Map(args.filter((arg) => arg.includes('=')).map((arg) => splitOption(arg)));
  }

  positional(position: number): string {
    const arg = this.positionals[position];
    if (arg === undefined) throw new Error(`argument ${position + 1} is missing`);
    return arg;
  }

  number(position: number): number {
    return parseNumber(this.positional(position));
  }

  option(name: string): string | undefined {
    return this.#options.get(name);
  }

  numberOption(name: string): number | undefined {
    const value = this.#options.get(name);
    return value === undefined ? undefined : parseNumber(value);
  }

  get options(): ReadonlyMap<string, string> {
    return this.#options;
  }
}

function splitOption(arg: string): [string, string] {
  const separator = arg.indexOf('=');
  return [arg.slice(0, separator), arg.slice(separator + 1)];
}

function parseNumber(text: string): number {
  const value = Number(text);
  if (!Number.isFinite(value)) throw new Error(`${text} is not a number`);
  return value;
}
