// The store's requests and responses, with the same fields as in etcd's .proto files. Bytes are
// latin1 strings with one character per byte, so they compare bytewise with `<` and work as Map
// keys. Omitted fields are zero, empty or false, as on the wire.

export type Bytes = string;

export type KeyValue = {
  readonly key: Bytes;
  readonly createRevision: number;
  readonly modRevision: number;
  readonly version: number;
  readonly value: Bytes;
  /** 0n means no lease. */
  readonly lease: bigint;
};

export type RangeRequest = {
  readonly key: Bytes;
  readonly rangeEnd: Bytes;
  readonly limit: number;
  readonly revision: number;
  /** 0 none, 1 ascending, 2 descending. */
  readonly sortOrder: number;
  /** 0 key, 1 version, 2 create revision, 3 mod revision, 4 value. */
  readonly sortTarget: number;
  readonly serializable: boolean;
  readonly keysOnly: boolean;
  readonly countOnly: boolean;
  readonly minModRevision: number;
  readonly maxModRevision: number;
  readonly minCreateRevision: number;
  readonly maxCreateRevision: number;
};

export type PutRequest = {
  readonly key: Bytes;
  readonly value: Bytes;
  readonly lease: bigint;
  readonly prevKv: boolean;
  readonly ignoreValue: boolean;
  readonly ignoreLease: boolean;
};

export type DeleteRangeRequest = {
  readonly key: Bytes;
  readonly rangeEnd: Bytes;
  readonly prevKv: boolean;
};

export type Compare = {
  /** 0 equal, 1 greater, 2 less, 3 not equal. */
  readonly result: number;
  /** 0 version, 1 create revision, 2 mod revision, 3 value, 4 lease. */
  readonly target: number;
  readonly key: Bytes;
  readonly rangeEnd: Bytes;
  /** Of the following fields, only the one that `target` selects is compared. */
  readonly version: number;
  readonly createRevision: number;
  readonly modRevision: number;
  readonly value: Bytes;
  readonly lease: bigint;
};

/** At most one field is set. With none, the operation is empty. */
export type RequestOp = {
  readonly requestRange?: RangeRequest | undefined;
  readonly requestPut?: PutRequest | undefined;
  readonly requestDeleteRange?: DeleteRangeRequest | undefined;
  readonly requestTxn?: TxnRequest | undefined;
};

export type TxnRequest = {
  readonly compare: readonly Compare[];
  readonly success: readonly RequestOp[];
  readonly failure: readonly RequestOp[];
};

/**
 * The response header. The store sets only the revision, and the server adds fields such as its
 * cluster and member IDs.
 */
export type Header = { readonly revision: number };

export type RangeResponse = {
  readonly header: Header;
  readonly kvs: readonly KeyValue[];
  readonly more: boolean;
  readonly count: number;
};

export type PutResponse = { readonly header: Header; readonly prevKv: KeyValue | undefined };

export type DeleteRangeResponse = {
  readonly header: Header;
  readonly deleted: number;
  readonly prevKvs: readonly KeyValue[];
};

export type ResponseOp = {
  readonly responseRange?: RangeResponse | undefined;
  readonly responsePut?: PutResponse | undefined;
  readonly responseDeleteRange?: DeleteRangeResponse | undefined;
  readonly responseTxn?: TxnResponse | undefined;
};

export type TxnResponse = {
  /** In a nested transaction, the header's revision is 0. */
  readonly header: Header;
  readonly succeeded: boolean;
  readonly responses: readonly ResponseOp[];
};

export type Event = {
  /** 0 is put and 1 is delete. For a delete, `kv` has only the key and the mod revision. */
  readonly type: 0 | 1;
  readonly kv: KeyValue;
  readonly prevKv: KeyValue | undefined;
};

/** The response to Compaction, LeaseRevoke and other calls that return only a header. */
export type HeaderResponse = { readonly header: Header };

export type HashKvResponse = {
  readonly header: Header;
  readonly hash: number;
  /** -1 if nothing has been compacted. */
  readonly compactRevision: number;
  /** The last revision that the hash covers. */
  readonly hashRevision: number;
};

/** `ttl` is in seconds. An `id` of 0n lets the server choose one. */
export type LeaseGrantRequest = { readonly ttl: number; readonly id: bigint };
export type LeaseGrantResponse = {
  readonly header: Header;
  readonly id: bigint;
  readonly ttl: number;
};

export type WatchCreateRequest = {
  readonly key: Bytes;
  readonly rangeEnd: Bytes;
  /** The first revision to watch, or 0 to start with the next change. */
  readonly startRevision: number;
  readonly progressNotify: boolean;
  /** Event types to omit: 0 is put and 1 is delete. */
  readonly filters: readonly number[];
  readonly prevKv: boolean;
  /** 0 lets the server choose the ID. */
  readonly watchId: number;
  readonly fragment: boolean;
};
