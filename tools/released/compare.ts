// Compares the current build with the recorded contract of the releases.
import type { Contract } from './contract.js';
import { toCurrentEntry } from './packages.js';

/** Returns everything in the released contract that the current build lacks. */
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
  const memberProblems = Object.entries(released.members).flatMap(([path, names]) =>
    names
      .filter((name) => current.members[path]?.includes(name) !== true)
      .map((name) => `${path}.${name} is missing`),
  );
  const flagProblems = Object.entries(released.programs).flatMap(([command, releasedFlags]) => {
    const currentFlags = current.programs[command];
    if (currentFlags === undefined) return [`${command}: the command is missing`];
    return releasedFlags
      .filter((flag) => !currentFlags.includes(flag))
      .map((flag) => `${command}: ${flag} is missing`);
  });
  const responseProblems = Object.entries(released.responses).flatMap(([request, fields]) => {
    const currentFields = current.responses[request] ?? [];
    return fields
      .filter((field) => !currentFields.some((currentField) => isSameField(field, currentField)))
      .map((field) => `${request}: "${field}" is missing from the JSON output`);
  });
  return [...exportProblems, ...memberProblems, ...flagProblems, ...responseProblems];
}

/**
 * Returns the differences between the exports that no release has and the `intended` ones, by entry
 * point. Both names of a `renamed` package count as one, because they give the same modules.
 */
export function compareNewExports(
  released: Contract,
  current: Contract,
  intended: Readonly<Record<string, readonly string[]>>,
  renamed: ReadonlyMap<string, string>,
): readonly string[] {
  const flatten = ({ exports }: Contract): readonly string[] =>
    Object.entries(exports).flatMap(([entry, kinds]) =>
      Object.keys(kinds).map((name) => `${toCurrentEntry(entry, renamed)}: ${name}`),
    );
  const releasedIds = new Set(flatten(released));
  const added = [...new Set(flatten(current))].filter((id) => !releasedIds.has(id));
  const listed = Object.entries(intended).flatMap(([entry, names]) =>
    names.map((name) => `${entry}: ${name}`),
  );
  const listFile = 'tools/released/new-exports.ts';
  return [
    ...added
      .filter((id) => !listed.includes(id))
      .map(
        (id) =>
          `${id} is new. Move it to an internal entry point, or list it in ${listFile} if users need it`,
      ),
    ...listed
      .filter((id) => !added.includes(id))
      .map((id) => `${id} is released or no longer exported. Remove it from ${listFile}`),
  ];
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
