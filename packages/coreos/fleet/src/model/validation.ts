// Validates a unit before it is stored. Uses the messages of fleet's API where it has them.
import { errorMessage } from '@corral/kit';
import { readRequirements } from './requirements.js';
import type { Requirements } from './requirements.js';
import { parseUnitText, unitFile } from './unit-text.js';
import type { UnitOption } from './unit-text.js';

/**
 * Returns the reason why a unit must be rejected, or undefined if it can be stored. `name` must
 * already be valid. The original fleet validates only new units, but this also applies to
 * replacements.
 */
export function validateUnit(name: string, options: readonly UnitOption[]): string | undefined {
  const textProblem = checkRoundTrip(options);
  if (textProblem !== undefined) return textProblem;
  const requirements = readRequirements(name, options);
  return (
    checkEntryCount(requirements) ??
    checkResolvable(requirements) ??
    checkExclusiveOptions(requirements) ??
    requirements.mistakes.map((mistake) => `[X-Fleet] ${mistake}`)[0]
  );
}

/**
 * Checks that the options survive being written as a unit file and parsed again. Otherwise the
 * registry would return different options than were stored.
 */
function checkRoundTrip(options: readonly UnitOption[]): string | undefined {
  const file = unitFile(options);
  const danglingOption = file.options.find(({ value }) => value.endsWith('\\'));
  if (danglingOption !== undefined) {
    return `[${danglingOption.section}] ${danglingOption.name}= ends in a backslash, and nothing follows it`;
  }
  try {
    const reparsed = unitFile(parseUnitText(file.text));
    const isUnchanged = reparsed.hash === file.hash && reparsed.options.length === options.length;
    return isUnchanged
      ? undefined
      : 'an option contains a character that is not allowed at that position in a unit file';
  } catch (error) {
    return errorMessage(error);
  }
}

/**
 * The maximum number of MachineOf=, Conflicts= and Replaces= entries. Every peer is compared with
 * every pattern, both here and each time the engine places the unit.
 */
const relationsMax = 1_000;

function checkEntryCount({ peers, conflicts, replaces }: Requirements): string | undefined {
  const count = peers.length + conflicts.length + replaces.length;
  if (count <= relationsMax) return undefined;
  return `[X-Fleet] MachineOf=, Conflicts= and Replaces= have ${count} entries, more than the limit of ${relationsMax}`;
}

/** Rejects a unit that requires a peer that it also conflicts with or replaces. */
function checkResolvable({ peers, conflicts, replaces }: Requirements): string | undefined {
  for (const peer of peers) {
    const conflict = conflicts.find((pattern) => pattern.matches(peer));
    const replace = replaces.find((pattern) => pattern.matches(peer));
    const [kind, pattern] = conflict === undefined ? ['replace', replace] : ['conflict', conflict];
    if (pattern === undefined) continue;
    const [quotedPeer, quotedPattern] = [JSON.stringify(peer), JSON.stringify(pattern.text)];
    return `unresolvable requirements: peer ${quotedPeer} matches ${kind} ${quotedPattern}`;
  }
  return undefined;
}

/**
 * Rejects options that cannot be combined. Unlike fleet, this allows MachineID with Conflicts,
 * which is harmless.
 */
function checkExclusiveOptions(requirements: Requirements): string | undefined {
  const has = {
    MachineID: requirements.machineId !== undefined,
    Global: requirements.isGlobal,
    Conflicts: requirements.conflicts.length > 0,
    Peers: requirements.peers.length > 0,
    Replaces: requirements.replaces.length > 0,
  };
  const pairs = [
    ['MachineID', 'Peers'],
    ['MachineID', 'Global'],
    ['MachineID', 'Replaces'],
    ['Global', 'Peers'],
    ['Global', 'Replaces'],
    ['Conflicts', 'Replaces'],
  ] as const;
  const pair = pairs.find(([first, second]) => has[first] && has[second]);
  return pair === undefined ? undefined : `${pair[0]} cannot be used with ${pair[1]}`;
}
