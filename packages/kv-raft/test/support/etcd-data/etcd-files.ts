// Builds data directories in the formats of etcd 2.3 and 3.4, for cases that are hard to produce
// with a real etcd.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { extendCrc32c } from '@corral/kit';
import { segmentName } from '../../../src/disk/segment.js';
import { frameRecord, encodeMessage } from '../../../src/etcd-data/log-writer.js';

export { encodeMessage };

export type V2Request = {
  readonly method: string;
  readonly path?: string;
  readonly value?: string;
  readonly dir?: boolean;
  readonly recursive?: boolean;
  readonly prevExist?: boolean;
  readonly prevIndex?: number;
  readonly prevValue?: string;
  readonly refresh?: boolean;
  /** Epoch milliseconds. */
  readonly expiration?: number;
  readonly time?: number;
};

/** Encodes an etcdserverpb.Request. All fields are written, except for optional ones that are unset. */
export function v2Request(request: V2Request): Buffer {
  const { method, path = '', value = '', dir = false, recursive = false } = request;
  const { prevExist, prevValue = '', prevIndex = 0, refresh, expiration = 0, time = 0 } = request;
  const nanoseconds = (ms: number): bigint => BigInt(ms) * 1_000_000n;
  return encodeMessage({
    1: 0x7f00_0000_0000_0001n,
    2: method,
    3: path,
    4: value,
    5: Number(dir),
    6: prevValue,
    7: prevIndex,
    8: prevExist === undefined ? undefined : Number(prevExist),
    9: nanoseconds(expiration),
    10: 0,
    11: 0,
    12: Number(recursive),
    13: 0,
    14: 0,
    15: nanoseconds(time),
    16: 0,
    17: refresh === undefined ? undefined : Number(refresh),
  });
}

/** Encodes a raftpb.ConfChange. `type` is 0 for add, 1 for remove and 2 for update. */
export function memberChange(type: number, id: bigint, peerUrl = '', extraJson = ''): Buffer {
  const context = `{"id":${id},"peerURLs":[${JSON.stringify(peerUrl)}],"name":""${extraJson}}`;
  return encodeMessage({ 1: 1, 2: type, 3: id, 4: type === 1 ? undefined : context });
}

export type LogEntry = { readonly type?: number; readonly data: Buffer };

/**
 * Builds etcd's WAL files. With `version` 3, records are padded to 8 bytes and each file ends with
 * preallocated space.
 */
export class EtcdLogWriter {
  readonly files = new Map<string, Buffer>();
  readonly #padded: boolean;
  readonly #metadata: Buffer;
  #name = '';
  #crc = 0;
  #index = 0;
  #hardState = encodeMessage({ 1: 1, 2: 0, 3: 0 });

  constructor(options: { readonly memberId: bigint; readonly version: 2 | 3 }) {
    this.#padded = options.version === 3;
    this.#metadata = encodeMessage({ 1: options.memberId, 2: 0xc1n });
    this.cut();
  }

  /** Starts the next WAL file. */
  cut(): void {
    this.#name = segmentName(this.files.size, this.files.size === 0 ? 0 : this.#index + 1);
    this.files.set(this.#name, Buffer.alloc(0));
    this.record(4, undefined);
    this.record(1, this.#metadata);
    this.record(3, this.#hardState);
  }

  entries(entries: readonly LogEntry[], commit = this.#index + entries.length, term = 1): void {
    for (const { type = 0, data } of entries) {
      this.#index += 1;
      const dataField = data.length === 0 ? undefined : data;
      this.record(2, encodeMessage({ 1: type, 2: term, 3: this.#index, 4: dataField }));
    }
    this.#hardState = encodeMessage({ 1: term, 2: 1, 3: commit });
    this.record(3, this.#hardState);
  }

  /** Makes `index` the index of the next entry, as when a new leader overwrites the log. */
  rewindTo(index: number): void {
    this.#index = index - 1;
  }

  record(type: number, data: Buffer | undefined): void {
    this.#crc = extendCrc32c(this.#crc, data ?? Buffer.alloc(0));
    this.append(frameRecord(encodeMessage({ 1: type, 2: this.#crc, 3: data }), this.#padded));
  }

  append(bytes: Buffer): void {
    this.files.set(this.#name, Buffer.concat([this.files.get(this.#name)!, bytes]));
  }

  /** Writes the `member` directory under `dataDir`. */
  write(dataDir: string, snapshots: Readonly<Record<string, Buffer>> = {}): void {
    const writeFiles = (subdir: string, files: Iterable<readonly [string, Buffer]>): void => {
      mkdirSync(join(dataDir, 'member', subdir), { recursive: true });
      for (const [name, bytes] of files) {
        writeFileSync(join(dataDir, 'member', subdir, name), bytes);
      }
    };
    const padding = Buffer.alloc(this.#padded ? 4096 : 0);
    writeFiles(
      'wal',
      [...this.files].map(([name, bytes]) => [name, Buffer.concat([bytes, padding])]),
    );
    writeFiles('snap', Object.entries(snapshots));
  }
}

export function snapshotFile(index: number, term: number, store: unknown): Buffer {
  const meta = encodeMessage({ 1: encodeMessage({ 1: 1 }), 2: index, 3: term });
  const data = encodeMessage({ 1: JSON.stringify(store), 2: meta });
  return encodeMessage({ 1: extendCrc32c(0, data), 2: data });
}
