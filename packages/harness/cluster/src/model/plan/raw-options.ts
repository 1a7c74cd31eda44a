// Converts between the fields of a spec and the text of their options, as the table of options defines it.
import { shellQuote } from '@corral/kit';
import type { CloudConfigReader } from './option-types.js';
import { optionList } from './options.js';
import type { SpecRequest } from './options.js';

/** The values of each flag, as they are written on a command line or in a cluster file. */
export type RawOptions = Readonly<Record<string, readonly string[] | undefined>>;

/** Picks the cluster options from parsed flags, in which `--load-image` is called `loadImage`. */
export function pickOptions(flags: Readonly<Record<string, unknown>>): RawOptions {
  const entries = optionList.flatMap(({ flag }) => {
    const value = flags[flag.replace(/-(.)/g, (_, letter: string) => letter.toUpperCase())];
    return value === undefined ? [] : [[flag, [value].flat().map(String)] as const];
  });
  return Object.fromEntries(entries);
}

/** Parses option values into the fields of a spec. Throws UsageError, or any error from `readCloudConfigs`. */
export function parseOptions(texts: RawOptions, readCloudConfigs?: CloudConfigReader): SpecRequest {
  const entries = optionList.flatMap((option) => {
    const values = texts[option.flag];
    return values === undefined
      ? []
      : [[option.field, option.parse(values, `--${option.flag}`, readCloudConfigs)] as const];
  });
  return Object.fromEntries(entries);
}

export function formatOptions(spec: {
  readonly [Field in keyof SpecRequest]?: SpecRequest[Field] | undefined;
}): RawOptions {
  const entries = optionList.flatMap((option) => {
    const value = spec[option.field];
    return value === undefined ? [] : [[option.flag, option.format(value)] as const];
  });
  return Object.fromEntries(entries);
}

/**
 * Returns the options in `texts` whose values differ in `others`. If any item of a list differs, the entire
 * list is returned, because a flag replaces the whole list.
 */
export function omitEqualOptions(texts: RawOptions, others: RawOptions): RawOptions {
  const toKey = (values?: readonly string[]) => values?.toSorted().join('\0');
  return Object.fromEntries(
    Object.entries(texts).filter(([flag, values]) => toKey(values) !== toKey(others[flag])),
  );
}

/** Formats options as shell-quoted arguments, with one item such as `--port 2379` for each use of a flag. */
export function toArguments(texts: RawOptions): readonly string[] {
  return optionList.flatMap(({ flag, shape }) =>
    (texts[flag] ?? []).map((value) =>
      shape === 'toggle' ? `--${flag}` : `--${flag} ${shellQuote(value)}`,
    ),
  );
}
