// The contract: the exports, members, flags and responses that users of any release rely on. Each
// release is merged into it once, and all later builds are compared with it.
import { listExports } from './exports.js';
import type { Exports } from './exports.js';
import { findPublicEntries, listMembers } from './members.js';
import type { MembersByPath } from './members.js';
import { listCommandFlags } from './programs.js';
import type { FlagsByCommand } from './programs.js';
import { listResponseShapes } from './responses.js';
import type { ResponseShapes } from './responses.js';

export type Contract = {
  readonly exports: Exports;
  readonly members: MembersByPath;
  readonly programs: FlagsByCommand;
  readonly responses: ResponseShapes;
};

/** Lists what the built checkout at `root` offers. `released` names the hidden commands and the types to look up. */
export async function listContract(root: string, released: Contract): Promise<Contract> {
  // The first two listings use child processes, which run while this process reads the exports.
  const listings = Promise.all([
    listCommandFlags(root, Object.keys(released.programs)),
    listResponseShapes(root),
  ]);
  const exports = listExports(root);
  const members = listMembers(root, findPublicEntries(root), Object.keys(released.members));
  const [programs, responses] = await listings;
  return { exports, members, programs, responses };
}

/** Returns the contract that a build satisfies exactly if it satisfies both `a` and `b`. */
export function mergeContracts(a: Contract, b: Contract): Contract {
  return {
    exports: mergeRecords(a.exports, b.exports, (kindsA, kindsB) =>
      mergeRecords(kindsA, kindsB, (kindA, kindB) => (kindA === 'value' ? kindA : kindB)),
    ),
    members: mergeRecords(a.members, b.members, union),
    programs: mergeRecords(a.programs, b.programs, union),
    responses: mergeRecords(a.responses, b.responses, mergeFields),
  };
}

function mergeRecords<T>(
  a: Readonly<Record<string, T>>,
  b: Readonly<Record<string, T>>,
  merge: (a: T, b: T) => T,
): Record<string, T> {
  const merged = new Map(Object.entries(a));
  for (const [key, value] of Object.entries(b)) {
    const existing = merged.get(key);
    merged.set(key, existing === undefined ? value : merge(existing, value));
  }
  return Object.fromEntries(merged);
}

function union(a: readonly string[], b: readonly string[]): readonly string[] {
  return [...new Set([...a, ...b])];
}

/** Drops a field without a type if the same field has one elsewhere, which is the stricter promise. */
function mergeFields(a: readonly string[], b: readonly string[]): readonly string[] {
  const fields = union(a, b);
  return fields.filter((field) => !fields.some((other) => other.startsWith(`${field} `)));
}
