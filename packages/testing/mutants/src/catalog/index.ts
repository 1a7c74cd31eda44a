// The catalog of all planted bugs.
import type { Mutant } from './mutant.js';
import { cloudConfigMutants } from './cloud-config.js';
import { dataDirMutants } from './data-dir.js';
import { electionMutants } from './elections.js';
import { harnessMutants } from './harness.js';
import { walMutants } from './wal.js';
import { membershipMutants } from './membership.js';
import { readMutants } from './reads.js';
import { replicationMutants } from './replication.js';
import { requestMutants } from './requests.js';
import { v3Mutants } from './v3.js';

const unsorted = [
  electionMutants,
  replicationMutants,
  membershipMutants,
  readMutants,
  requestMutants,
  walMutants,
  dataDirMutants,
  v3Mutants,
  cloudConfigMutants,
  harnessMutants,
].flat();

/** Sorted by rule: R1, R2 and so on, then the S, V, C and H rules. */
export const mutants: readonly Mutant[] = unsorted.sort(
  (a, b) => ruleSortKey(a.rule) - ruleSortKey(b.rule),
);

/** The mutants by which the failover suite and the default check are measured. Clients can observe each. */
export const failoverSet: readonly string[] = [
  'vote-without-log',
  'leader-cuts-log',
  'no-previous-entry',
  'commits-alone',
  'no-check-quorum',
  'ask-nobody',
  'own-commit-index',
  'proxy-repeats-writes',
  'no-expiry',
  'acknowledge-before-save',
  'never-syncs',
  'range-without-barrier',
  'reads-one-too-far',
  'renewal-forgotten',
  'leases-of-snapshots-stay',
];

function ruleSortKey(rule: string): number {
  return 1_000 * 'RSVCH'.indexOf(rule.charAt(0)) + Number(rule.slice(1));
}
