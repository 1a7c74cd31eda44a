// The messages of the Maintenance service.
import type { Empty, MessageOf } from '../wire/message-type.js';
import { MessageType } from '../wire/message-type.js';
import {
  bool,
  bytes,
  enumerated,
  inner,
  int,
  list,
  text,
  uid,
  uint,
  uint32,
} from '../wire/field.js';
import { header } from './header.js';

export const statusRequest = new MessageType<Empty>('StatusRequest', {});

const downgradeInfo = new MessageType('DowngradeInfo', {
  enabled: bool(1),
  targetVersion: text(2, 'targetVersion'),
});

export const statusResponse = new MessageType('StatusResponse', {
  header,
  version: text(2),
  dbSize: int(3, 'dbSize'),
  leader: uid(4),
  raftIndex: uint(5, 'raftIndex'),
  raftTerm: uint(6, 'raftTerm'),
  raftAppliedIndex: uint(7, 'raftAppliedIndex'),
  errors: list(text(8)),
  dbSizeInUse: int(9, 'dbSizeInUse'),
  isLearner: bool(10, 'isLearner'),
  storageVersion: text(11, 'storageVersion'),
  dbSizeQuota: int(12, 'dbSizeQuota'),
  downgradeInfo: { ...inner(13, () => downgradeInfo), protoName: 'downgradeInfo' },
});
export type StatusResponse = MessageOf<typeof statusResponse>;

const alarmNames = ['NONE', 'NOSPACE', 'CORRUPT'];

export const alarmRequest = new MessageType('AlarmRequest', {
  action: enumerated(1, ['GET', 'ACTIVATE', 'DEACTIVATE']),
  memberId: uid(2, 'memberID'),
  alarm: enumerated(3, alarmNames),
});
export type AlarmRequest = MessageOf<typeof alarmRequest>;

export const alarmMember = new MessageType('AlarmMember', {
  memberId: uid(1, 'memberID'),
  alarm: enumerated(2, alarmNames),
});
export type AlarmMember = MessageOf<typeof alarmMember>;

export const alarmResponse = new MessageType('AlarmResponse', {
  header,
  alarms: list(inner(2, () => alarmMember)),
});
export type AlarmResponse = MessageOf<typeof alarmResponse>;

export const moveLeaderRequest = new MessageType('MoveLeaderRequest', {
  targetId: uid(1, 'targetID'),
});
export const moveLeaderResponse = new MessageType('MoveLeaderResponse', { header });

export const hashRequest = new MessageType<Empty>('HashRequest', {});
export const hashResponse = new MessageType('HashResponse', { header, hash: uint32(2) });

export const hashKvRequest = new MessageType('HashKVRequest', { revision: int(1) });
export const hashKvResponse = new MessageType('HashKVResponse', {
  header,
  hash: uint32(2),
  compactRevision: int(3),
  hashRevision: int(4),
});

export const snapshotRequest = new MessageType<Empty>('SnapshotRequest', {});
export const snapshotResponse = new MessageType('SnapshotResponse', {
  header,
  remainingBytes: uint(2),
  blob: bytes(3),
  version: text(4),
});
export type SnapshotResponse = MessageOf<typeof snapshotResponse>;

export const defragmentRequest = new MessageType<Empty>('DefragmentRequest', {});
export const defragmentResponse = new MessageType('DefragmentResponse', { header });

export const downgradeRequest = new MessageType('DowngradeRequest', {
  action: enumerated(1, ['VALIDATE', 'ENABLE', 'CANCEL']),
  version: text(2),
});
export const downgradeResponse = new MessageType('DowngradeResponse', { header, version: text(2) });
