// %-specifiers in unit files. (systemd.unit(5), SPECIFIERS)
import { release } from 'node:os';
import { UnitError } from './unit-file.js';

export type SpecifierValues = {
  readonly unit: string;
  readonly hostname: string;
  readonly machineId: string;
  readonly bootId: string;
};

/**
 * Replaces specifiers such as %i in `text`. Throws UnitError, prefixed with `location`, for an
 * unknown specifier.
 */
export function expandSpecifiers(text: string, values: SpecifierValues, location: string): string {
  const base = values.unit.replace(/\.[a-z]+$/, '');
  const atIndex = base.indexOf('@');
  const prefix = atIndex < 0 ? base : base.slice(0, atIndex);
  const instance = atIndex < 0 ? '' : base.slice(atIndex + 1);
  const table: Readonly<Record<string, string>> = {
    n: values.unit,
    N: base,
    p: prefix,
    P: unescapeName(prefix),
    i: instance,
    I: unescapeName(instance),
    H: values.hostname,
    l: values.hostname.split('.')[0] ?? '',
    m: values.machineId,
    b: values.bootId,
    u: 'root',
    U: '0',
    h: '/root',
    s: '/bin/sh',
    t: '/run',
    S: '/var/lib',
    C: '/var/cache',
    L: '/var/log',
    T: '/tmp',
    V: '/var/tmp',
    v: release(),
    f: `/${unescapeName(atIndex < 0 ? prefix : instance).replace(/^\/+/, '')}`,
    j: prefix.slice(prefix.lastIndexOf('-') + 1),
    J: unescapeName(prefix.slice(prefix.lastIndexOf('-') + 1)),
    '%': '%',
  };
  return text.replace(/%(.?)/gs, (match, letter: string) => {
    const value = table[letter];
    // Only letters and digits can be specifiers, so "20%/1min" is left unchanged.
    if (value === undefined && !/[A-Za-z0-9]/.test(letter)) return match;
    if (value === undefined) {
      throw new UnitError('E_UNIT_FILE', `${location}: unknown specifier ${match}`);
    }
    return value;
  });
}

function unescapeName(name: string): string {
  return name
    .replaceAll('-', '/')
    .replace(/\\x([0-9a-fA-F]{2})/g, (_match, hex: string) =>
      String.fromCharCode(parseInt(hex, 16)),
    );
}
