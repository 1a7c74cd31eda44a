// States the invariants of Raft in plain words, for the report of a violation.

/** The paper's own properties come first. The search reports the first one that a bug violates. */
export const guarantees: Readonly<Record<string, string>> = {
  'election safety': 'At most one leader is elected in a term.',
  'leader completeness': 'A committed entry is in the log of every later leader.',
  'log matching': 'Two logs that hold the same entry are identical up to that entry.',
  'leader append-only': 'A leader never overwrites or deletes entries in its log.',
  'state machine safety': 'No two members commit or apply different entries at one index.',
  'one vote a term': 'A member votes for at most one candidate in a term.',
  'a majority elects the leader': 'A leader is a voter, and has the votes of a majority.',
  'more than half of the voters have what is committed': 'A majority saves an entry first.',
  'an acknowledgement is true': "A follower acknowledges only entries that match the leader's log.",
  'entries are removed only on a conflict': 'A member deletes entries only to replace them.',
  'a promise is durable before it is spoken': 'A member saves a term, vote or entry, then says so.',
  'what is applied is durable': 'A member applies only entries that it has saved.',
  'one membership change at a time': 'A log holds at most one uncommitted membership change.',
  'members agree on the voters': "A member's voters and learners follow from its committed log.",
  'terms begin with a majority': 'A member starts a term only after a pre-vote or a transfer.',
  'reads are linearizable': 'A read sees every write that completed before the read began.',
  'a vote needs a current log': "A member votes only if the candidate's log is not behind its own.",
  'a stale message has no effect': 'A member rejects or ignores a message from an earlier term.',
  'a match index is true': 'A leader counts only what a follower has acknowledged in its term.',
  'a majority confirms a read': 'A leader serves a read only after it has heard from a majority.',
  'a member goes on': 'A member does not crash by itself.',
  liveness: 'Once the faults end, the cluster elects a leader and completes every request.',
};
