// Validates and splits unit names. The messages are those of fleet's API. (systemd.unit(5))

const unitTypes = [
  'automount',
  'busname',
  'device',
  'mount',
  'path',
  'scope',
  'service',
  'slice',
  'snapshot',
  'socket',
  'swap',
  'target',
  'timer',
];
const templateTypes = ['path', 'service', 'socket', 'target', 'timer'];
const nameLengthMax = 256;

type UnitName = {
  /** The full name, such as `web@1.service`. */
  readonly full: string;
  /** The name without its type, such as `web@1`. */
  readonly stem: string;
  /** The part before the first `@`, such as `web`. */
  readonly prefix: string;
  /** The part after the `@`, such as `1`. Empty for a template, and undefined if the name has no `@`. */
  readonly instance: string | undefined;
  /** The template's name, such as `web@.service`, for both an instance and the template itself. */
  readonly template: string | undefined;
};

/** Returns the reason why `name` is not a valid unit name, or undefined if it is valid. */
export function validateUnitName(name: string): string | undefined {
  if (name === '') return 'unit name cannot be empty';
  if (name.length > nameLengthMax) return `unit name exceeds maximum length (${nameLengthMax})`;
  const dotIndex = name.lastIndexOf('.');
  if (dotIndex < 0) return 'unit name must contain "."';
  if (dotIndex === name.length - 1) return 'unit name cannot end in "."';
  const type = name.slice(dotIndex + 1);
  if (!unitTypes.includes(type)) return `invalid unit type: ${JSON.stringify(type)}`;
  if (name.includes('@') && !templateTypes.includes(type)) {
    return `invalid unit type for template: ${JSON.stringify(type)}`;
  }
  const invalid = /[^0-9a-zA-Z:\-_.\\@]/u.exec(name.slice(0, dotIndex))?.[0];
  if (invalid !== undefined) {
    return `invalid character '${JSON.stringify(invalid).slice(1, -1)}' in unit name`;
  }
  return name.startsWith('@') ? 'unit name cannot start in "@"' : undefined;
}

/** Completes a name such as `web` to `web.service`. */
export function withUnitType(name: string): string {
  const [, type = ''] = /\.([^.]*)$/.exec(name) ?? [];
  return unitTypes.includes(type) ? name : `${name}.service`;
}

export function splitUnitName(full: string): UnitName {
  const dotIndex = full.lastIndexOf('.');
  const stem = full.slice(0, dotIndex);
  const atIndex = stem.indexOf('@');
  if (atIndex < 0) return { full, stem, prefix: stem, instance: undefined, template: undefined };
  const prefix = stem.slice(0, atIndex);
  const template = `${prefix}@${full.slice(dotIndex)}`;
  return { full, stem, prefix, instance: stem.slice(atIndex + 1), template };
}

export function isTemplate(name: string): boolean {
  return splitUnitName(name).instance === '';
}
