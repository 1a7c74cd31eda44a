// States the invariants of Raft in plain words, for the report of a violation.

/** The paper's own properties come first. The search reports the first one that a bug violates. */
const statements = {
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
  'committed entries stay': 'A member never overwrites an entry that it knows to be committed.',
  'the commit index only grows': 'A running member never lowers its commit index.',
  'terms only grow': 'A running member never returns to an earlier term.',
  'what is committed is held': 'A member commits only entries that are in its log.',
  'entries are applied in order': 'A member applies each entry once, and skips none.',
  'logs have no gaps': 'A member appends an entry only after the one before it.',
  'snapshots hold committed entries': 'A snapshot covers only committed entries.',
  'old snapshots are ignored': 'A member installs only a snapshot beyond its commit index.',
  'a restart keeps what is committed': 'A member restarts with the entries that it has committed.',
  'a restart finds the log as it was': 'A member restarts with a log that a leader has written.',
  'a read finishes only once': 'A member serves or fails each read once.',
  'a member goes on': 'A member does not crash by itself.',
  liveness: 'Once the faults end, the cluster elects a leader and completes every request.',
};

export type Invariant = keyof typeof statements;
export const guarantees: Readonly<Record<string, string>> = statements;
