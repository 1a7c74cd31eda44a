// The catalog of all planted bugs.
import type { Mutant } from './mutant.js';
import { dataFolder } from './data-folder.js';
import { elections } from './elections.js';
import { logFiles } from './log-files.js';
import { membership } from './membership.js';
import { reads } from './reads.js';
import { replication } from './replication.js';
import { requests } from './requests.js';
import { v3 } from './v3.js';

const unsorted = [
  elections,
  replication,
  membership,
  reads,
  requests,
  logFiles,
  dataFolder,
  v3,
].flat();

/** All planted bugs, sorted by rule: R1, R2 and so on, then the S rules, then the V rules. */
export const mutants: readonly Mutant[] = unsorted.sort(
  (a, b) => ruleSortKey(a.rule) - ruleSortKey(b.rule),
);

function ruleSortKey(rule: string): number {
  return 1_000 * 'RSV'.indexOf(rule.charAt(0)) + Number(rule.slice(1));
}
