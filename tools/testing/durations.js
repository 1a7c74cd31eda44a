// Orders test files and divides them into shards, by the durations in durations.json.
// `node tools/testing/test.js durations` updates that table from earlier runs.
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** @typedef {Readonly<Record<string, number>>} Durations seconds, by path in the repository */

const root = join(import.meta.dirname, '../..');
const tablePath = join(import.meta.dirname, 'durations.json');
/** The table omits faster files, because their order does not matter. */
const listedSecondsMin = 3;
const unlistedSeconds = 1;

/** @returns {Durations} */
export function readDurations() {
  return JSON.parse(readFileSync(tablePath, 'utf8'));
}

/** @param {Durations} measured */
export function updateDurations(measured) {
  const table = mergeDurations(readDurations(), measured);
  writeFileSync(tablePath, `${JSON.stringify(table, null, 2)}\n`);
}

/**
 * A run covers only some tiers, so the rows of other files stay, unless those files are gone.
 *
 * @param {Durations} table
 * @param {Durations} measured
 */
export function mergeDurations(table, measured) {
  const rows = Object.entries({ ...table, ...measured })
    .filter(([path, seconds]) => seconds >= listedSecondsMin && existsSync(join(root, path)))
    .map(([path, seconds]) => /** @type {const} */ ([path, Math.round(seconds)]))
    .sort(([a], [b]) => (a < b ? -1 : 1));
  return Object.fromEntries(rows);
}

/**
 * A long file that starts last leaves the other workers idle.
 *
 * @template {{ readonly path: string }} File
 * @param {readonly File[]} files
 * @param {Durations} durations
 */
export function sortLongestFirst(files, durations) {
  /** @param {File} file */
  const seconds = ({ path }) => durations[path] ?? unlistedSeconds;
  return files.toSorted((a, b) => seconds(b) - seconds(a) || (a.path < b.path ? -1 : 1));
}

/**
 * Divides `files` into `count` shards of about the same duration. Phases run one after another, so each
 * is divided by itself. The result does not depend on the machine or on the order of `files`, because
 * every shard computes it separately.
 *
 * @template {{ readonly path: string, readonly phase: number }} File
 * @param {readonly File[]} files
 * @param {Durations} durations
 * @param {number} count
 */
export function divideIntoShards(files, durations, count) {
  /** @type {File[][]} */
  const shards = Array.from({ length: count }, () => []);
  /** @type {Map<number, number[]>} */
  const secondsByPhase = new Map();
  for (const file of sortLongestFirst(files, durations)) {
    const seconds = secondsByPhase.get(file.phase) ?? shards.map(() => 0);
    secondsByPhase.set(file.phase, seconds);
    const shortest = Math.min(...seconds);
    const index = seconds.indexOf(shortest);
    seconds[index] = shortest + (durations[file.path] ?? unlistedSeconds);
    // Rotate by the phase, so that the longest files of the phases go to different shards.
    shards[(index + file.phase) % count]?.push(file);
  }
  return shards;
}
