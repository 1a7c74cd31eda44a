// The probe of a member takes notes while requests pass: rows of numbers, which cost the garbage collector nothing.

/** Each row is its kind, the time in ms since 1970, and three numbers, which are named here. */
export const markKind = {
  /** sequence, connection, stream: a request was read from its socket. */
  read: 1,
  /** session, sequence: all up to this one go to the leader, this member or another. */
  handed: 2,
  /** session, sequence: it has come from another member. */
  arrived: 3,
  /** session, sequence, index: the leader has made an entry of it. */
  appended: 4,
  /** index: the log in memory ends there. */
  received: 5,
  /** index: the write begins that ends with this entry. */
  saving: 6,
  /** index: that write is on the disk. */
  saved: 7,
  /** index: this member knows that it is committed. */
  committed: 8,
  /** sequence: it was applied, and its answer can be made. */
  applied: 9,
  /** Answers were written to a socket. */
  answered: 10,
  /** ms: the garbage collector began to hold the thread for so long. */
  collected: 11,
  /** ms: since the last look, the thread could run and had no core for so long. */
  hadNoCore: 12,
} as const;

export const markLength = 5;

/** The header by which the load names its connections. */
export const connectionHeader = 'bench-connection';
