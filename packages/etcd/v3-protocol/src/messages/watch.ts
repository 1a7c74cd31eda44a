// The messages of the Watch service.
import type { Empty, MessageOf } from '../wire/message-type.js';
import { MessageType } from '../wire/message-type.js';
import { bool, bytes, oneofMessage, enumerated, inner, int, list, text } from '../wire/field.js';
import { header } from './header.js';
import { event } from './key-value.js';

export const watchCreateRequest = new MessageType('WatchCreateRequest', {
  key: bytes(1),
  rangeEnd: bytes(2),
  startRevision: int(3),
  progressNotify: bool(4),
  filters: list(enumerated(5, ['NOPUT', 'NODELETE'])),
  prevKv: bool(6),
  watchId: int(7),
  fragment: bool(8),
});
export type WatchCreateRequest = MessageOf<typeof watchCreateRequest>;

const watchCancelRequest = new MessageType('WatchCancelRequest', { watchId: int(1) });
const watchProgressRequest = new MessageType<Empty>('WatchProgressRequest', {});

/** At most one field is set. An empty request does nothing. */
export const watchRequest = new MessageType('WatchRequest', {
  createRequest: oneofMessage(1, () => watchCreateRequest),
  cancelRequest: oneofMessage(2, () => watchCancelRequest),
  progressRequest: oneofMessage(3, () => watchProgressRequest),
});
export type WatchRequest = MessageOf<typeof watchRequest>;

export const watchResponse = new MessageType('WatchResponse', {
  header,
  watchId: int(2),
  created: bool(3),
  canceled: bool(4),
  compactRevision: int(5),
  cancelReason: text(6),
  fragment: bool(7),
  events: list(inner(11, () => event)),
});
export type WatchResponse = MessageOf<typeof watchResponse>;
