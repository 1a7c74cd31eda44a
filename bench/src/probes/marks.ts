// Defines marks, the timestamped events that a probe records as requests pass through a member.
// They are stored as plain numbers, so that they create no garbage.

/**
 * The kinds of marks. A mark consists of its kind, a time in milliseconds since the epoch, and up
 * to three arguments, which are listed in parentheses below.
 */
export const markKind = {
  /** (sequence, connection, stream) A request was read from its socket. */
  read: 1,
  /**
   * (session, sequence) All requests up to `sequence` were handed to the leader, which may be this
   * member itself.
   */
  forwarded: 2,
  /** (session, sequence) The request arrived from another member. */
  arrived: 3,
  /** (session, sequence, index) The leader appended the request to its log. */
  appended: 4,
  /** (index) The in-memory log now ends at this index. */
  received: 5,
  /** (index) The member started to write the log to disk, up to this entry. */
  saving: 6,
  /** (index) The log is now on disk up to this entry. */
  saved: 7,
  /** (index) This member learned that the entry is committed. */
  committed: 8,
  /** (sequence) The request was applied, so its response can be built. */
  applied: 9,
  /** Responses were written to a socket. */
  responded: 10,
  /** (ms) A garbage collection started, and blocked the thread for this long. */
  gcPause: 11,
  /** (ms) Since the previous sample, the thread waited this long for a CPU. */
  cpuWait: 12,
} as const;

export const markLength = 5;

/** The HTTP header in which the load generator sends its connection's index. */
export const connectionHeader = 'bench-connection';
