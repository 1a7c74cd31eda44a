// Reads the JSON file of `--bugs`, which holds planted bugs that are not in the catalog.
import { existsSync, readFileSync, realpathSync } from 'node:fs';
import { join, relative } from 'node:path';
import { errorMessage } from '@corral/kit';
import type { Bug, Edit } from '../catalog/mutant.js';
import { repoRoot } from '../trial/plant.js';

const expectedFormat =
  'an array of objects with "name", "file", "from", "to" and optionally "also"';
const sourcePathPattern = /^(?!packages\/)([\w-]+\/){1,2}src(\/[\w-][\w.-]*)+\.ts$/;

/** Throws an error that names the file, the bug and the invalid field. */
export function readBugFile(path: string, reservedNames: readonly string[]): readonly Bug[] {
  try {
    const json: unknown = JSON.parse(readFileSync(path, 'utf8'));
    if (!Array.isArray(json) || json.length === 0) throw new Error(`expected ${expectedFormat}`);
    const usedNames = new Set(reservedNames);
    return json.map((value, i) => {
      const bug = parseBug(value, `bug ${i + 1}`);
      if (usedNames.has(bug.name))
        throw new Error(`bug ${i + 1}: the name "${bug.name}" is already taken`);
      usedNames.add(bug.name);
      return bug;
    });
  } catch (error) {
    throw new Error(`cannot read the bugs in ${path}: ${errorMessage(error)}`, { cause: error });
  }
}

function parseBug(value: unknown, location: string): Bug {
  const { name, also = [], ...fields } = requireObject(value, location);
  if (typeof name !== 'string' || !/^\w[\w.-]*$/.test(name))
    throw new Error(`${location}: "name" must consist of letters, digits, dots and hyphens`);
  const namedLocation = `${location} (${name})`;
  if (!Array.isArray(also)) throw new Error(`${namedLocation}: "also" must be an array of edits`);
  return {
    name,
    ...parseEdit(fields, namedLocation),
    also: also.map((edit, i) => parseEdit(edit, `${namedLocation}, edit ${i + 1} of "also"`)),
  };
}

function parseEdit(value: unknown, location: string): Edit {
  const { file, from, to, ...otherFields } = requireObject(value, location);
  if (typeof file !== 'string' || !sourcePathPattern.test(file)) {
    throw new Error(
      `${location}: "file" must be a source file relative to packages/, such as etcd/raft/src/quorum.ts`,
    );
  }
  if (typeof from !== 'string' || from === '')
    throw new Error(`${location}: "from" must be the text to replace`);
  if (typeof to !== 'string' || to === from)
    throw new Error(`${location}: "to" must be a text that differs from "from"`);
  // Other text fields are notes. Anything else may be a misspelled "also", whose edits would be lost.
  const unknownField = Object.keys(otherFields).find((key) => typeof otherFields[key] !== 'string');
  if (unknownField !== undefined) throw new Error(`${location}: unknown field "${unknownField}"`);
  return { file: resolvePackageName(file), from, to };
}

/** A path may start with a package's name in place of its directory, so `raft/src/` becomes `etcd/raft/src/`. */
function resolvePackageName(file: string): string {
  const [name = '', ...segments] = file.split('/');
  const link = join(repoRoot, 'node_modules/@corral', name);
  if (!existsSync(link)) return file;
  return join(relative(join(repoRoot, 'packages'), realpathSync(link)), ...segments);
}

function requireObject(value: unknown, location: string): Readonly<Record<string, unknown>> {
  if (typeof value !== 'object' || value === null || Array.isArray(value))
    throw new Error(`${location}: expected an object with "file", "from" and "to"`);
  return value as Record<string, unknown>;
}
