// Errors thrown by the core. Expected rejections are return values (see ready.ts). These errors
// indicate a mistake that the node cannot recover from.

type RaftErrorCode = 'E_RAFT_CONFIG' | 'E_RAFT_INVARIANT';

export class RaftError extends Error {
  readonly code: RaftErrorCode;

  constructor(code: RaftErrorCode, message: string) {
    super(message);
    this.name = 'RaftError';
    this.code = code;
  }
}

/** Throws if `condition` is false. The process must then exit and recover from disk. */
export function invariant(condition: boolean, message: string): asserts condition {
  if (!condition) throw new RaftError('E_RAFT_INVARIANT', message);
}
