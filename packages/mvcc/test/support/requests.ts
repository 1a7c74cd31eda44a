// Request builders. Unspecified fields are zero, empty or false, as on the wire.
import type {
  Compare,
  DeleteRangeRequest,
  PutRequest,
  RangeRequest,
  TxnRequest,
} from '@corral/mvcc';

export const put = (key: string, value = '', more: Partial<PutRequest> = {}): PutRequest => ({
  key,
  value,
  lease: 0n,
  prevKv: false,
  ignoreValue: false,
  ignoreLease: false,
  ...more,
});

export const deleteRange = (
  key: string,
  rangeEnd = '',
  more: Partial<DeleteRangeRequest> = {},
): DeleteRangeRequest => ({ key, rangeEnd, prevKv: false, ...more });

export const range = (
  key: string,
  rangeEnd = '',
  more: Partial<RangeRequest> = {},
): RangeRequest => ({
  key,
  rangeEnd,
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
  ...more,
});

export const compare = (key: string, more: Partial<Compare> = {}): Compare => ({
  key,
  rangeEnd: '',
  result: 0,
  target: 0,
  version: 0,
  createRevision: 0,
  modRevision: 0,
  value: '',
  lease: 0n,
  ...more,
});

export const txn = (more: Partial<TxnRequest>): TxnRequest => ({
  compare: [],
  success: [],
  failure: [],
  ...more,
});
