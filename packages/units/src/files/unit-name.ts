// The names of units. (systemd.unit(5))
import { UnitError } from './unit-file.js';

const types = 'service|socket|target|device|mount|automount|swap|timer|path|slice|scope';
const pattern = new RegExp(`^[\\w:.\\\\@-]+\\.(${types})$`);

/** Letters, digits and ":-_.\@", and the name of a type behind the last dot. */
export function isUnitName(text: string): boolean {
  return text.length < 256 && pattern.test(text);
}

/** `service` of `a.service`. */
export function typeOf(name: string): string {
  return name.slice(name.lastIndexOf('.') + 1);
}

/** Throws UnitError E_UNIT_NAME. A pattern would mean many units, and a path a file anywhere. */
export function checkUnitName(text: string): void {
  if (isUnitName(text)) return;
  const message = `${JSON.stringify(text)} is not a valid unit name: use a name such as NAME.service`;
  throw new UnitError('E_UNIT_NAME', message);
}
