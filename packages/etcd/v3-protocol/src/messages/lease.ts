// The messages of the Lease service.
import type { Empty, MessageOf } from '../wire/message-type.js';
import { MessageType } from '../wire/message-type.js';
import { bool, bytes, id, inner, int, list, text } from '../wire/field.js';
import { header } from './header.js';

export const leaseGrantRequest = new MessageType('LeaseGrantRequest', {
  ttl: int(1, 'TTL'),
  id: id(2, 'ID'),
});
export type LeaseGrantRequest = MessageOf<typeof leaseGrantRequest>;

export const leaseGrantResponse = new MessageType('LeaseGrantResponse', {
  header,
  id: id(2, 'ID'),
  ttl: int(3, 'TTL'),
  error: text(4),
});
export type LeaseGrantResponse = MessageOf<typeof leaseGrantResponse>;

export const leaseRevokeRequest = new MessageType('LeaseRevokeRequest', { id: id(1, 'ID') });
export type LeaseRevokeRequest = MessageOf<typeof leaseRevokeRequest>;

export const leaseRevokeResponse = new MessageType('LeaseRevokeResponse', { header });

export const leaseKeepAliveRequest = new MessageType('LeaseKeepAliveRequest', {
  id: id(1, 'ID'),
});
export type LeaseKeepAliveRequest = MessageOf<typeof leaseKeepAliveRequest>;

export const leaseKeepAliveResponse = new MessageType('LeaseKeepAliveResponse', {
  header,
  id: id(2, 'ID'),
  ttl: int(3, 'TTL'),
});
export type LeaseKeepAliveResponse = MessageOf<typeof leaseKeepAliveResponse>;

export const leaseTimeToLiveRequest = new MessageType('LeaseTimeToLiveRequest', {
  id: id(1, 'ID'),
  keys: bool(2),
});
export type LeaseTimeToLiveRequest = MessageOf<typeof leaseTimeToLiveRequest>;

export const leaseTimeToLiveResponse = new MessageType('LeaseTimeToLiveResponse', {
  header,
  id: id(2, 'ID'),
  ttl: int(3, 'TTL'),
  grantedTtl: int(4, 'grantedTTL'),
  keys: list(bytes(5)),
});
export type LeaseTimeToLiveResponse = MessageOf<typeof leaseTimeToLiveResponse>;

export const leaseLeasesRequest = new MessageType<Empty>('LeaseLeasesRequest', {});

export const leaseStatus = new MessageType('LeaseStatus', { id: id(1, 'ID') });

export const leaseLeasesResponse = new MessageType('LeaseLeasesResponse', {
  header,
  leases: list(inner(2, () => leaseStatus)),
});
export type LeaseLeasesResponse = MessageOf<typeof leaseLeasesResponse>;
