// The header of every response.
import { MessageType } from '../wire/message-type.js';
import type { MessageOf } from '../wire/message-type.js';
import { inner, int, uid, uint } from '../wire/field.js';

export const responseHeader = new MessageType(
  'ResponseHeader',
  { clusterId: uid(1), memberId: uid(2), revision: int(3), raftTerm: uint(4) },
  () => ({ clusterId: 0n, memberId: 0n, revision: 0, raftTerm: 0 }),
);
export type ResponseHeader = MessageOf<typeof responseHeader>;

/** The first field of every response. */
export const header = inner(1, () => responseHeader);
