// Looks for lost, duplicated and rejected IDs in a set to which clients are still adding.
import type { Operation } from '@corral/history-checker';
import { systemClock } from '@corral/kit';

/** How long an ID must stay wrong. A service that has just recovered may still be applying its log. */
const confirmationMs = 5_000;
const rereadIntervalMs = 1_000;

/** Returns true if every read during the confirmation time is wrong about the same one of `finishedAdds`. */
export async function confirmSetAnomaly(
  finishedAdds: readonly Operation[],
  read: () => Promise<readonly string[]>,
  signal: AbortSignal,
): Promise<boolean> {
  let suspects = listContradicted(finishedAdds, await read());
  const confirmedAt = systemClock.now() + confirmationMs;
  for (let isLastRead = false; suspects.length > 0 && !isLastRead;) {
    await systemClock.sleep(rereadIntervalMs, { signal });
    isLastRead = systemClock.now() >= confirmedAt;
    suspects = listContradicted(suspects, await read());
  }
  return suspects.length > 0;
}

function listContradicted(
  adds: readonly Operation[],
  ids: readonly string[],
): readonly Operation[] {
  const counts = new Map<string, number>();
  for (const id of ids) counts.set(id, (counts.get(id) ?? 0) + 1);
  return adds.filter(({ key, outcome: { kind } }) => {
    const count = counts.get(key) ?? 0;
    return count > (kind === 'not-taken' ? 0 : 1) || (count === 0 && kind === 'ok');
  });
}
