// Request builders. Unspecified fields are zero, empty or false, as on the wire.
import type {
  Compare,
  DeleteRangeRequest,
  PutRequest,
  RangeRequest,
  TxnRequest,
} from '@corral/mvcc';

export const put = (key: string, value = '', overrides: Partial<PutRequest> = {}): PutRequest => ({
  key,
  value,
  lease: 0n,
  prevKv: false,
  ignoreValue: false,
  ignoreLease: false,
  ...overrides,
});

export const deleteRange = (
  key: string,
  rangeEnd = '',
  overrides: Partial<DeleteRangeRequest> = {},
): DeleteRangeRequest => ({ key, rangeEnd, prevKv: false, ...overrides });

export const range = (
  key: string,
  rangeEnd = '',
  overrides: Partial<RangeRequest> = {},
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
  ...overrides,
});

export const compare = (key: string, overrides: Partial<Compare> = {}): Compare => ({
  key,
  rangeEnd: '',
  result: 0,
  target: 0,
  version: 0,
  createRevision: 0,
  modRevision: 0,
  value: '',
  lease: 0n,
  ...overrides,
});

export const txn = (overrides: Partial<TxnRequest>): TxnRequest => ({
  compare: [],
  success: [],
  failure: [],
  ...overrides,
});
