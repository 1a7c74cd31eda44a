// Finds breaking changes: anything in a release's recorded contract that the current build lacks.
// Additions are allowed.
import type { Contract } from './contract.js';

export function findBreakingChanges(released: Contract, current: Contract): readonly string[] {
  const exportProblems = Object.entries(released.exports).flatMap(([entry, names]) =>
    Object.entries(names).flatMap(([name, kind]) => {
      const currentKind = current.exports[entry]?.[name];
      if (currentKind === kind || currentKind === 'value') return [];
      const problem = currentKind === undefined ? 'is missing' : 'is exported only as a type';
      return [
        `${entry}: ${name} ${problem}. Keep exporting it from here, even if the code has moved`,
      ];
    }),
  );
  const flagProblems = Object.entries(released.programs).flatMap(([command, releasedFlags]) => {
    const currentFlags = current.programs[command];
    if (currentFlags === undefined) return [`${command}: the command is missing`];
    return releasedFlags
      .filter((flag) => !currentFlags.includes(flag))
      .map((flag) => `${command}: ${flag} is missing`);
  });
  const responseProblems = Object.entries(released.answers).flatMap(([request, fields]) => {
    const currentFields = current.answers[request] ?? [];
    return fields
      .filter((field) => !currentFields.some((currentField) => isSameField(field, currentField)))
      .map((field) => `${request}: "${field}" is missing from the JSON output`);
  });
  return [...exportProblems, ...flagProblems, ...responseProblems];
}

/** A field has the form "PATH TYPE". If its value was null, it has no type and matches every type. */
function isSameField(released: string, current: string): boolean {
  const [releasedPath, releasedType] = released.split(' ');
  const [currentPath, currentType] = current.split(' ');
  return (
    releasedPath === currentPath &&
    (releasedType === currentType || releasedType === undefined || currentType === undefined)
  );
}
