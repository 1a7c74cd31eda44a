// The messages of the Lock and Election services. A lock is held as long as its key exists.
import type { MessageOf } from '../wire/message-type.js';
import { MessageType } from '../wire/message-type.js';
import { bytes, id, inner, int } from '../wire/field.js';
import { header } from './header.js';
import { keyValue } from './key-value.js';

const leaderKey = new MessageType('LeaderKey', {
  name: bytes(1),
  key: bytes(2),
  // The revision at which the leader's key was created.
  rev: int(3),
  lease: id(4),
});
export type LeaderKey = MessageOf<typeof leaderKey>;
const leader = inner(1, () => leaderKey);

export const campaignRequest = new MessageType('CampaignRequest', {
  name: bytes(1),
  lease: id(2),
  value: bytes(3),
});
export const campaignResponse = new MessageType('CampaignResponse', {
  header,
  leader: inner(2, () => leaderKey),
});

export const proclaimRequest = new MessageType('ProclaimRequest', { leader, value: bytes(2) });
export const proclaimResponse = new MessageType('ProclaimResponse', { header });

export const resignRequest = new MessageType('ResignRequest', { leader });
export const resignResponse = new MessageType('ResignResponse', { header });

export const leaderRequest = new MessageType('LeaderRequest', { name: bytes(1) });
export const leaderResponse = new MessageType('LeaderResponse', {
  header,
  kv: inner(2, () => keyValue),
});
export type LeaderResponse = MessageOf<typeof leaderResponse>;

export const lockRequest = new MessageType('LockRequest', { name: bytes(1), lease: id(2) });
export const lockResponse = new MessageType('LockResponse', { header, key: bytes(2) });
export const unlockRequest = new MessageType('UnlockRequest', { key: bytes(1) });
export const unlockResponse = new MessageType('UnlockResponse', { header });
