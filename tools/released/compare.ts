// Finds what a released contract has and the current build lacks. Additions are allowed.
import type { Contract } from './contract.js';

/** Returns one line for each breaking change. */
export function lacking(released: Contract, today: Contract): readonly string[] {
  const exports = Object.entries(released.exports).flatMap(([entry, names]) =>
    Object.entries(names).flatMap(([name, kind]) => {
      const now = today.exports[entry]?.[name];
      if (now === kind || now === 'value') return [];
      const what = now === undefined ? 'is missing' : 'is exported only as a type';
      return [`${entry}: ${name} ${what}. Keep exporting it from here, even if the code has moved`];
    }),
  );
  const flags = Object.entries(released.programs).flatMap(([command, known]) => {
    const now = today.programs[command];
    if (now === undefined) return [`${command}: the command is missing`];
    return known
      .filter((flag) => !now.includes(flag))
      .map((flag) => `${command}: ${flag} is missing`);
  });
  const answers = Object.entries(released.answers).flatMap(([question, fields]) => {
    const now = today.answers[question] ?? [];
    return fields
      .filter((field) => !now.some((one) => isSame(field, one)))
      .map((field) => `${question}: "${field}" is missing from the JSON output`);
  });
  return [...exports, ...flags, ...answers];
}

/** A field without a type was null when it was recorded, so it matches every type. */
function isSame(released: string, today: string): boolean {
  const [field, kind] = released.split(' ');
  const [other, now] = today.split(' ');
  return field === other && (kind === now || kind === undefined || now === undefined);
}
