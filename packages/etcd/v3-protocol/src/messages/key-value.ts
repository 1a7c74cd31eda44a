// The messages of the KV service. They share their shapes with the MVCC store, so decoded requests
// can be passed to it directly, and its responses can be encoded without conversion. Decoded
// responses have a full response header.
import type {
  Compare,
  DeleteRangeRequest,
  Event,
  KeyValue,
  PutRequest,
  RangeRequest,
  RequestOp,
  TxnRequest,
} from '@corral/mvcc';
import type { MessageOf } from '../wire/message-type.js';
import { MessageType } from '../wire/message-type.js';
import {
  bool,
  bytes,
  oneofMessage,
  enumerated,
  id,
  inner,
  int,
  list,
  whenTarget,
} from '../wire/field.js';
import type { ResponseHeader } from './header.js';
import { header } from './header.js';

export const keyValue = new MessageType<KeyValue>(
  'KeyValue',
  {
    key: bytes(1),
    createRevision: int(2),
    modRevision: int(3),
    version: int(4),
    value: bytes(5),
    lease: id(6),
  },
  () => ({ key: '', createRevision: 0, modRevision: 0, version: 0, value: '', lease: 0n }),
);

export const event = new MessageType<WireEvent<Event>>('Event', {
  type: enumerated(1, ['PUT', 'DELETE']),
  kv: inner(2, () => keyValue),
  prevKv: inner(3, () => keyValue),
});
/** A decoded event, whose `kv` may be absent. */
type WireEvent<E extends Event> = Omit<E, 'kv'> & { readonly kv: KeyValue | undefined };

export const rangeRequest = new MessageType<RangeRequest>(
  'RangeRequest',
  {
    key: bytes(1),
    rangeEnd: bytes(2),
    limit: int(3),
    revision: int(4),
    sortOrder: enumerated(5, ['NONE', 'ASCEND', 'DESCEND']),
    sortTarget: enumerated(6, ['KEY', 'VERSION', 'CREATE', 'MOD', 'VALUE']),
    serializable: bool(7),
    keysOnly: bool(8),
    countOnly: bool(9),
    minModRevision: int(10),
    maxModRevision: int(11),
    minCreateRevision: int(12),
    maxCreateRevision: int(13),
  },
  () => ({
    key: '',
    rangeEnd: '',
    limit: 0,
    revision: 0,
    sortOrder: 0,
    sortTarget: 0,
    serializable: false,
    keysOnly: false,
    countOnly: false,
    minModRevision: 0,
    maxModRevision: 0,
    minCreateRevision: 0,
    maxCreateRevision: 0,
  }),
);

export const rangeResponse = new MessageType('RangeResponse', {
  header,
  kvs: list(inner(2, () => keyValue)),
  more: bool(3),
  count: int(4),
});
export type RangeResponse = MessageOf<typeof rangeResponse>;

export const putRequest = new MessageType<PutRequest>(
  'PutRequest',
  {
    key: bytes(1),
    value: bytes(2),
    lease: id(3),
    prevKv: bool(4),
    ignoreValue: bool(5),
    ignoreLease: bool(6),
  },
  () => ({ key: '', value: '', lease: 0n, prevKv: false, ignoreValue: false, ignoreLease: false }),
);

export const putResponse = new MessageType('PutResponse', {
  header,
  prevKv: inner(2, () => keyValue),
});
export type PutResponse = MessageOf<typeof putResponse>;

export const deleteRangeRequest = new MessageType<DeleteRangeRequest>('DeleteRangeRequest', {
  key: bytes(1),
  rangeEnd: bytes(2),
  prevKv: bool(3),
});

export const deleteRangeResponse = new MessageType('DeleteRangeResponse', {
  header,
  deleted: int(2),
  prevKvs: list(inner(3, () => keyValue)),
});
export type DeleteRangeResponse = MessageOf<typeof deleteRangeResponse>;

export const compare = new MessageType<Compare>(
  'Compare',
  {
    result: enumerated(1, ['EQUAL', 'GREATER', 'LESS', 'NOT_EQUAL']),
    target: enumerated(2, ['VERSION', 'CREATE', 'MOD', 'VALUE', 'LEASE']),
    key: bytes(3),
    version: whenTarget(0, int(4)),
    createRevision: whenTarget(1, int(5)),
    modRevision: whenTarget(2, int(6)),
    value: whenTarget(3, bytes(7)),
    lease: whenTarget(4, id(8)),
    rangeEnd: bytes(64),
  },
  () => ({
    result: 0,
    target: 0,
    key: '',
    version: 0,
    createRevision: 0,
    modRevision: 0,
    value: '',
    lease: 0n,
    rangeEnd: '',
  }),
);

export const requestOp: MessageType<RequestOp> = new MessageType<RequestOp>(
  'RequestOp',
  {
    requestRange: oneofMessage(1, () => rangeRequest),
    requestPut: oneofMessage(2, () => putRequest),
    requestDeleteRange: oneofMessage(3, () => deleteRangeRequest),
    requestTxn: oneofMessage(4, () => txnRequest),
  },
  () => ({
    requestRange: undefined,
    requestPut: undefined,
    requestDeleteRange: undefined,
    requestTxn: undefined,
  }),
);

export const txnRequest: MessageType<TxnRequest> = new MessageType<TxnRequest>('TxnRequest', {
  compare: list(inner(1, () => compare)),
  success: list(inner(2, () => requestOp)),
  failure: list(inner(3, () => requestOp)),
});

export type ResponseOp = {
  readonly responseRange?: RangeResponse | undefined;
  readonly responsePut?: PutResponse | undefined;
  readonly responseDeleteRange?: DeleteRangeResponse | undefined;
  readonly responseTxn?: TxnResponse | undefined;
};

export type TxnResponse = {
  readonly header: ResponseHeader | undefined;
  readonly succeeded: boolean;
  readonly responses: readonly ResponseOp[];
};

export const responseOp: MessageType<ResponseOp> = new MessageType<ResponseOp>('ResponseOp', {
  responseRange: oneofMessage(1, () => rangeResponse),
  responsePut: oneofMessage(2, () => putResponse),
  responseDeleteRange: oneofMessage(3, () => deleteRangeResponse),
  responseTxn: oneofMessage(4, () => txnResponse),
});

export const txnResponse: MessageType<TxnResponse> = new MessageType<TxnResponse>('TxnResponse', {
  header,
  succeeded: bool(2),
  responses: list(inner(3, () => responseOp)),
});

export const compactionRequest = new MessageType('CompactionRequest', {
  revision: int(1),
  physical: bool(2),
});
export type CompactionRequest = MessageOf<typeof compactionRequest>;

export const compactionResponse = new MessageType('CompactionResponse', { header });
