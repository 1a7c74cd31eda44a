// Parses the [X-Fleet] section, which says which machines a unit may run on. As in fleet, parsing
// is lenient, because another client may have stored the unit. Invalid entries are skipped and
// listed in `mistakes`, which validation uses to reject new units.
import { parsePattern } from './pattern.js';
import type { Pattern } from './pattern.js';
import { splitUnitName, validateUnitName } from './unit-name.js';
import type { UnitOption } from './unit-text.js';

export type Requirements = {
  /** A machine's full ID or its first 8 characters. */
  readonly machineId: string | undefined;
  /** Units that must be on the same machine (`MachineOf=`). */
  readonly peers: readonly string[];
  /** For each metadata key, the allowed values. The machine must have one of them. */
  readonly metadata: ReadonlyMap<string, ReadonlySet<string>>;
  /** Units that must not be on the same machine. */
  readonly conflicts: readonly Pattern[];
  /** Units that must leave the machine on which this one is placed. */
  readonly replaces: readonly Pattern[];
  /** Whether the unit runs on every eligible machine. */
  readonly isGlobal: boolean;
  readonly mistakes: readonly string[];
};

type RequirementField = 'machineId' | 'peers' | 'metadata' | 'conflicts' | 'replaces' | 'isGlobal';

/**
 * Maps each [X-Fleet] option, including legacy names, to its field. If a unit uses several names
 * for one field, they are read in this order, as in fleet.
 */
const fieldByOption: ReadonlyMap<string, RequirementField> = new Map([
  ['X-ConditionMachineOf', 'peers'],
  ['MachineOf', 'peers'],
  ['X-ConditionMachineMetadata', 'metadata'],
  ['MachineMetadata', 'metadata'],
  ['X-Conflicts', 'conflicts'],
  ['Conflicts', 'conflicts'],
  ['Replaces', 'replaces'],
  ['Global', 'isGlobal'],
  ['MachineID', 'machineId'],
  ['X-ConditionMachineID', 'machineId'],
  ['X-ConditionMachineBootID', 'machineId'],
]);

/** Reads a unit's [X-Fleet] options. Specifiers such as %i are expanded from `name`. */
export function readRequirements(name: string, options: readonly UnitOption[]): Requirements {
  const mistakes: string[] = [];
  const items = (field: RequirementField): readonly OptionValue[] =>
    [...fieldByOption].flatMap(([option, optionField]) =>
      optionField === field ? readOptionValues(option, { name, options, mistakes }) : [],
    );
  const patterns = (field: RequirementField): readonly Pattern[] =>
    items(field).flatMap(({ option, text }) => {
      const pattern = parsePattern(text);
      if (pattern === undefined)
        mistakes.push(`${option}= has a malformed pattern: ${quote(text)}`);
      return pattern ?? [];
    });
  return {
    machineId: items('machineId')[0]?.text,
    peers: items('peers').map((item) => validatePeer(item, mistakes)),
    metadata: parseMetadata(items('metadata'), mistakes),
    conflicts: patterns('conflicts'),
    replaces: patterns('replaces'),
    isGlobal: parseFlag(items('isGlobal').at(-1), mistakes),
    mistakes,
  };
}

/** Returns the distinct [X-Fleet] options that fleet does not know. */
export function unknownRequirements(options: readonly UnitOption[]): readonly string[] {
  const names = options.filter(({ section }) => section === 'X-Fleet').map(({ name }) => name);
  return [...new Set(names)].filter((name) => !fieldByOption.has(name));
}

type OptionValue = { readonly option: string; readonly text: string };

/**
 * Collects the values of an option from all of its lines. A line holds one value, several quoted
 * values, or space-separated unit names.
 */
function readOptionValues(
  option: string,
  source: {
    readonly name: string;
    readonly options: readonly UnitOption[];
    readonly mistakes: string[];
  },
): readonly OptionValue[] {
  const hasNames = /MachineOf|Conflicts|Replaces/.test(option);
  return source.options
    .filter(({ section, name }) => section === 'X-Fleet' && name === option)
    .flatMap(({ value }) => {
      const texts = (value.startsWith('"') && value.endsWith('"') ? splitQuoted(value) : [value])
        .map((text) => expandSpecifiers(text, source.name))
        .flatMap((text) => (hasNames ? text.split(/\s+/) : [text]))
        .filter((text) => text !== '');
      if (texts.length === 0) source.mistakes.push(`${option}= has no value`);
      return texts.map((text) => ({ option, text }));
    });
}

/** Splits `"a=b" "c=d"` at the spaces outside quotes, and removes the quotes. */
function splitQuoted(value: string): readonly string[] {
  const items = value.match(/(?:"[^"]*"|[^\s"])+/g) ?? [];
  return items.map((item) => item.replaceAll('"', ''));
}

/** `%i` is kept in a template, which has no instance yet. */
function expandSpecifiers(text: string, name: string): string {
  const { full, stem, prefix, instance } = splitUnitName(name);
  const values: Readonly<Record<string, string>> = {
    '%n': full,
    '%N': stem,
    '%p': prefix,
    '%i': instance === '' ? '%i' : (instance ?? ''),
  };
  return text.replace(/%[nNpi]/g, (specifier) => values[specifier] ?? specifier);
}

function validatePeer({ option, text }: OptionValue, mistakes: string[]): string {
  const problem = validateUnitName(text.replaceAll('%i', 'i'));
  if (problem !== undefined)
    mistakes.push(`${option}= has an invalid unit name: ${quote(text)}: ${problem}`);
  return text;
}

function parseMetadata(
  items: readonly OptionValue[],
  mistakes: string[],
): ReadonlyMap<string, ReadonlySet<string>> {
  const allowedValues = new Map<string, Set<string>>();
  for (const { option, text } of items) {
    const [key = '', value = '', ...extraParts] = text.split('=');
    if (key === '' || value === '' || extraParts.length > 0) {
      const advice = extraParts.length > 0 ? '. Put each pair on its own line' : '';
      mistakes.push(`${option}= must be KEY=VALUE, but is ${quote(text)}${advice}`);
      continue;
    }
    allowedValues.set(key, (allowedValues.get(key) ?? new Set()).add(value));
  }
  return allowedValues;
}

function parseFlag(item: OptionValue | undefined, mistakes: string[]): boolean {
  if (item === undefined || /^(false|no|0|off|f)$/i.test(item.text)) return false;
  if (/^(true|yes|1|on|t)$/i.test(item.text)) return true;
  mistakes.push(`${item.option}= must be true or false, but is ${quote(item.text)}`);
  return false;
}

function quote(text: string): string {
  return JSON.stringify(text);
}
