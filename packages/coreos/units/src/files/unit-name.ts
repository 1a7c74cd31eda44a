// Validates unit names. (systemd.unit(5))
import { UnitError } from './unit-file.js';

const types = 'service|socket|target|device|mount|automount|swap|timer|path|slice|scope';
const pattern = new RegExp(`^[\\w:.\\\\@-]+\\.(${types})$`);

/** A unit name consists of letters, digits and ":-_.\@", and has a unit type after the last dot. */
export function isUnitName(text: string): boolean {
  return text.length < 256 && pattern.test(text);
}

/** Returns the unit type, such as `service` for `a.service`. */
export function unitType(name: string): string {
  return name.slice(name.lastIndexOf('.') + 1);
}

/**
 * Throws UnitError E_UNIT_NAME unless `text` is a valid unit name. This rules out glob patterns,
 * which could match many units, and paths, which could point to any file.
 */
export function checkUnitName(text: string): void {
  if (isUnitName(text)) return;
  const message = `${JSON.stringify(text)} is not a valid unit name: use a name such as NAME.service`;
  throw new UnitError('E_UNIT_NAME', message);
}
