// The arguments of a scenario command: words and key=value options.

/** A mistake in a script, as opposed to a violation that the script exposes. */
export class ScriptError extends Error {}

export class Args {
  readonly words: string[] = [];
  readonly options = new Map<string, string>();
  /** The first two words, which name members in most commands. */
  readonly node: string;
  readonly peer: string;

  constructor(args: readonly string[]) {
    for (const arg of args) {
      const separator = arg.indexOf('=');
      if (separator < 0) this.words.push(arg);
      else this.options.set(arg.slice(0, separator), arg.slice(separator + 1));
    }
    [this.node = '', this.peer = ''] = this.words;
  }

  /** Throws unless the arguments fit `usage`, in which capitals stand for any word. NODE and PEER must be members. */
  validate(usage: string, requireMember: (id: string) => void): void {
    const fail = (problem: string): never => {
      throw new ScriptError(`${problem}. Usage: ${usage}`);
    };
    const words = [...this.words];
    for (const parameter of usage.split(' ').slice(1)) {
      if (parameter.includes('=')) continue;
      const name = parameter.replace(/[[\].]/g, '');
      const fits =
        words[0] !== undefined && (/^[A-Z]/.test(name) || name.split('|').includes(words[0]));
      if (!fits && !parameter.startsWith('[')) fail(`expected ${name}`);
      const values = fits ? words.splice(0, parameter.includes('...') ? Infinity : 1) : [];
      if (name === 'NODE' || name === 'PEER') values.forEach(requireMember);
    }
    const isUnknown = (key: string): boolean =>
      !usage.includes(`[${key}=`) && !usage.includes('NAME=');
    const extra = words[0] ?? this.options.keys().find(isUnknown);
    if (extra !== undefined) fail(`unexpected argument ${extra}`);
  }

  /** Returns the word at a position, or the option with a name, as a number. */
  number(key: number | string): number | undefined {
    const text = typeof key === 'number' ? this.words[key] : this.options.get(key);
    return text === undefined ? undefined : parseNumber(text);
  }
}

export function parseNumber(text: string, max = 1e9): number {
  if (!/^\d+$/.test(text) || Number(text) > max)
    throw new ScriptError(`${text} is not an integer from 0 to ${max}`);
  return Number(text);
}
