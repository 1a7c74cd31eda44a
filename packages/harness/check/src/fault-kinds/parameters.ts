// The types of fault parameters, and their syntax on the command line.
import { parseDuration } from '@corral/kit/duration';

export type FaultParameter = {
  /** The name of the command-line flag, without the leading dashes. */
  readonly flag: string;
  /**
   * The format of the flag's value. See `parameterTypes` for the numeric formats. A `switch` has no value, and is a
   * boolean in JSON. A `glob` and a `choice` are strings.
   */
  readonly value: keyof typeof parameterTypes | 'switch' | 'glob' | 'choice';
  /** The valid values of a `choice`. */
  readonly choices?: readonly string[];
  readonly help: string;
  /** The flag's default value, in command-line syntax. */
  readonly usual?: string;
  /**
   * Set if the fault's JSON may omit this parameter. If the parameter is not optional, an omitted flag means
   * 0.
   */
  readonly isOptional?: true;
  /** The largest absolute value that the parameter may have. */
  readonly max?: number;
};

export type ParameterValues = Readonly<Record<string, number | boolean | string | undefined>>;

type ParameterType = {
  /** A description of the valid values, which follows the word "expected" in an error message. */
  readonly expected: string;
  /** Parses a flag's value. Returns undefined if `text` is invalid. */
  parse(text: string): number | undefined;
  format(value: number): string;
};

export const parameterTypes = {
  /** A duration, which is parsed into milliseconds. */
  duration: {
    expected: 'a duration such as 250ms, 5s or 2m',
    parse: parseDuration,
    format: (ms) => `${ms}ms`,
  },
  /** A duration that may be negative. */
  offset: {
    expected: 'a duration in ms, s, m or h with an optional sign, such as 30s or -1h',
    parse(text) {
      const ms = parseDuration(text.replace(/^[+-]/, ''));
      return ms !== undefined && text.startsWith('-') ? -ms : ms;
    },
    format: (ms) => formatDuration(ms, ''),
  },
  number: {
    expected: 'a whole number',
    parse: (text) => (/^\d{1,15}$/.test(text) ? Number(text) : undefined),
    format: String,
  },
  /** A bandwidth in the syntax of tc(8), which is parsed into bytes per second. */
  rate: {
    expected: 'a rate such as 64kbit or 1mbit',
    parse(text) {
      const [, amount = '0', prefix = ''] = /^(\d+(?:\.\d+)?)(k|m|g)?bit$/.exec(text) ?? [];
      const bits = Number(amount) * ({ k: 1e3, m: 1e6, g: 1e9 }[prefix] ?? 1);
      return bits > 0 ? bits / 8 : undefined;
    },
    format: (bytesPerSecond) => `${(bytesPerSecond * 8) / 1000}kbit`,
  },
  /** A percentage, which is parsed into a fraction from 0 to 1. */
  percent: {
    expected: 'a percentage above 0% and up to 100%, such as 30%',
    parse(text) {
      const percent = Number(/^(\d{1,3}(?:\.\d+)?)%$/.exec(text)?.[1] ?? 0);
      return percent > 0 && percent <= 100 ? percent / 100 : undefined;
    },
    format: formatPercent,
  },
} satisfies Record<string, ParameterType>;

export function isTextType(type: FaultParameter['value']): type is 'glob' | 'choice' {
  return type === 'glob' || type === 'choice';
}

/** Returns the JSON Schema of a parameter's field. */
export function toParameterSchema({ value: type, max, choices }: FaultParameter): {
  readonly type: 'boolean' | 'integer' | 'number' | 'string';
  readonly enum?: readonly string[];
  readonly minimum?: number;
  readonly maximum?: number;
} {
  if (type === 'switch') return { type: 'boolean' };
  if (isTextType(type)) return { type: 'string', ...(choices && { enum: choices }) };
  const minimum = type === 'offset' ? -(max ?? Number.MAX_VALUE) : 0;
  return {
    type: type === 'number' ? 'integer' : 'number',
    minimum,
    ...(max === undefined ? {} : { maximum: max }),
  };
}

/** Formats a duration in the largest unit that gives a whole number. `separator` goes between number and unit. */
export function formatDuration(ms: number, separator: string): string {
  const units = [
    [3_600_000, 'h'],
    [60_000, separator === '' ? 'm' : 'min'],
    [1_000, 's'],
  ] as const;
  const [size, unit] = units.find(([candidate]) => ms % candidate === 0) ?? [1, 'ms'];
  return `${ms / size}${separator}${unit}`;
}

export function formatPercent(ratio: number): string {
  return `${Number((ratio * 100).toFixed(2))}%`;
}
