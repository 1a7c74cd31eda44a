// The messages of the Cluster service.
import type { MessageOf } from '../wire/message-type.js';
import { MessageType } from '../wire/message-type.js';
import { bool, inner, list, text, uid } from '../wire/field.js';
import { header } from './header.js';

export const member = new MessageType('Member', {
  id: uid(1, 'ID'),
  name: text(2),
  peerUrls: list(text(3, 'peerURLs')),
  clientUrls: list(text(4, 'clientURLs')),
  isLearner: bool(5, 'isLearner'),
});
export type Member = MessageOf<typeof member>;

const members = list(inner(2, () => member));

export const memberAddRequest = new MessageType('MemberAddRequest', {
  peerUrls: list(text(1, 'peerURLs')),
  isLearner: bool(2, 'isLearner'),
});
export type MemberAddRequest = MessageOf<typeof memberAddRequest>;

export const memberAddResponse = new MessageType('MemberAddResponse', {
  header,
  member: inner(2, () => member),
  members: list(inner(3, () => member)),
});
export type MemberAddResponse = MessageOf<typeof memberAddResponse>;

export const memberRemoveRequest = new MessageType('MemberRemoveRequest', { id: uid(1, 'ID') });
export const memberRemoveResponse = new MessageType('MemberRemoveResponse', { header, members });

export const memberUpdateRequest = new MessageType('MemberUpdateRequest', {
  id: uid(1, 'ID'),
  peerUrls: list(text(2, 'peerURLs')),
});
export type MemberUpdateRequest = MessageOf<typeof memberUpdateRequest>;
export const memberUpdateResponse = new MessageType('MemberUpdateResponse', { header, members });

export const memberPromoteRequest = new MessageType('MemberPromoteRequest', { id: uid(1, 'ID') });
export const memberPromoteResponse = new MessageType('MemberPromoteResponse', { header, members });

export const memberListRequest = new MessageType('MemberListRequest', { linearizable: bool(1) });
export const memberListResponse = new MessageType('MemberListResponse', { header, members });
export type MemberListResponse = MessageOf<typeof memberListResponse>;
