// The kinds of value that a cluster option can have, with their parsing and formatting.
import { UsageError, readChoice, readInteger, readPorts } from '@corral/kit';
import type { ClusterSpec } from './cluster-plan.js';

/**
 * Reads the cloud-configs that TARGET=FILE values name. The caller supplies this function, because importing
 * it here would load the cloud-config parser.
 */
export type CloudConfigReader = (texts: readonly string[]) => ClusterSpec['cloudConfigs'];

export type OptionType<Value> = {
  /** The flags of a list and of a map are repeatable. A map's entries are written as NAME=VALUE. */
  readonly shape: 'toggle' | 'single' | 'list' | 'map';
  /** The name of the flag's value in the help text. */
  readonly placeholder?: string;
  /** The JSON Schema of one value. */
  readonly schema: {
    readonly type: readonly ('string' | 'integer' | 'number' | 'boolean')[];
    readonly enum?: readonly string[];
    readonly pattern?: string;
    readonly minimum?: number;
    readonly maximum?: number;
  };
  /** Parses the option's value. `texts` has an item for each use of `flag`. Throws UsageError. */
  parse(texts: readonly string[], flag: string, readCloudConfigs?: CloudConfigReader): Value;
  format(value: Value): readonly string[];
};

export const toggle: OptionType<boolean> = {
  shape: 'toggle',
  schema: { type: ['boolean'] },
  parse: () => true,
  format: (isOn) => (isOn ? ['true'] : []),
};

export function text(placeholder: string): OptionType<string> {
  return {
    shape: 'single',
    placeholder,
    schema: { type: ['string'] },
    parse: ([value = '']) => value,
    format: (value) => [value],
  };
}

export function choice<const Choice extends string>(
  placeholder: string,
  choices: readonly Choice[],
): OptionType<Choice> {
  return {
    ...text(placeholder),
    schema: { type: ['string'], enum: choices },
    parse: ([value = ''], flag) => readChoice(flag, value, choices),
  };
}

/**
 * An integer option. `parse` does not check the range: `checkSpec` does, so that library calls are checked
 * too.
 */
export function count(minimum: number, maximum: number): OptionType<number> {
  return {
    shape: 'single',
    placeholder: 'number',
    schema: { type: ['integer'], minimum, maximum },
    parse: ([value = ''], flag) => readInteger(flag, value),
    format: (value) => [String(value)],
  };
}

export function textList(placeholder: string): OptionType<readonly string[]> {
  return { ...text(placeholder), shape: 'list', parse: (texts) => texts, format: (texts) => texts };
}

export const portList: OptionType<readonly number[]> = {
  ...count(1, 65_535),
  shape: 'list',
  parse: (texts) => readPorts(texts) ?? [],
  format: (ports) => ports.map(String),
};

export const settingMap: OptionType<NonNullable<ClusterSpec['set']>> = {
  shape: 'map',
  placeholder: 'name=value',
  schema: { type: ['string', 'number', 'boolean'] },
  parse(texts, flag) {
    const invalid = texts.find((entry) => entry.indexOf('=') < 1);
    if (invalid === undefined) return Object.fromEntries(texts.map(splitEntry));
    throw new UsageError(`${flag} ${invalid}: expected NAME=VALUE, such as max-txn-ops=64`);
  },
  format: (settings) => Object.entries(settings).map((entry) => entry.join('=')),
};

/** `resolveReplacements` checks the entries, so that library calls are checked too. */
export const programMap: OptionType<NonNullable<ClusterSpec['replace']>> = {
  ...text('component=program'),
  shape: 'map',
  parse: (texts) => Object.fromEntries(texts.map(splitEntry)),
  format: (programs) => Object.entries(programs).map((entry) => entry.join('=')),
};

export const cloudConfigMap: OptionType<ClusterSpec['cloudConfigs']> = {
  ...text('role=file'),
  shape: 'map',
  parse(texts, flag, readCloudConfigs) {
    if (readCloudConfigs === undefined) throw new Error(`${flag} needs a reader`);
    return readCloudConfigs(texts);
  },
  format: (files) => Object.entries(files).map(([target, file]) => `${target}=${file?.file}`),
};

/** Splits NAME=VALUE at the first equals sign. */
export function splitEntry(entry: string): readonly [name: string, value: string] {
  const [name = '', ...rest] = entry.split('=');
  return [name, rest.join('=')];
}
