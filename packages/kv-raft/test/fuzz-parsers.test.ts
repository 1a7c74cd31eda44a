// Fuzzes every parser of untrusted bytes with mutations of valid input. A parser must finish
// quickly, and either accept the input or throw an error with a code. Checksums are recomputed, so
// that the mutations reach the parser. PARSER_FUZZ sets the number of rounds, and FUZZ_SEED
// reproduces a run.
import { crc32 } from 'node:zlib';
import { randomPrng, seededPrng } from '@corral/kit';
import type { Prng } from '@corral/kit';
import { Store } from '@corral/v2-store';
import { describe, expect, it } from 'vitest';
import { parseBasicAuth } from '../src/auth/basic.js';
import { toFileContent } from '../src/disk/disk-fs.js';
import type { DiskFile, DiskFs, FileContent } from '../src/disk/disk-fs.js';
import { readRecord, recordTrailerBytes } from '../src/disk/record.js';
import { replayLog } from '../src/disk/replay.js';
import { readSnapshotFile, snapshotName } from '../src/disk/snapshot-file.js';
import { encodeEntries } from '../src/disk/entry-codec.js';
import { parseRoleBody, parseUserBody } from '../src/api/v2/auth/auth-body.js';
import { parseForm } from '../src/api/v2/encoding/form.js';
import { goJsonError } from '../src/api/v2/encoding/json-error.js';
import { parseKeyParams } from '../src/api/v2/keys/keys-params.js';
import { parseMediaType } from '../src/api/v2/encoding/media-type.js';
import {
  decodeHello,
  decodeHelloResponse,
  decodeHostMessage,
  decodeMessage,
  encodeHostMessage,
  encodeMessage,
  frameType,
} from '../src/peer/codec.js';
import { FrameReader, encodeFrameHeader } from '../src/peer/frame.js';
import { decodeRequest, encodeRequest, isValidRequest } from '../src/disk/request-codec.js';
import { entries, makeHardState, identity } from './support/disk/entries.js';
import { MemoryDisk } from './support/disk/memory-disk.js';
import {
  createStorage,
  openStorage,
  save,
  snapDir,
  saveSnapshot,
  walDir,
} from './support/disk/storage-helpers.js';
import { lastSegment, findRecords } from './support/disk/segments.js';

const rounds = Number(process.env['PARSER_FUZZ'] ?? 3_000);
const seed = Number(process.env['FUZZ_SEED'] ?? randomPrng().below(2 ** 31));
/**
 * A parse that takes longer than this counts as a failure. It is generous, because other tests run
 * concurrently.
 */
const slowMs = 1_000;

const edgeBytes = [0, 1, 0x7f, 0x80, 0xff];

/** Changes, deletes or duplicates a few bytes, or truncates the input. */
function mutate(bytes: Buffer, prng: Prng): Buffer {
  let result = Buffer.from(bytes);
  for (let i = 1 + prng.below(3); i > 0; i -= 1) {
    const offset = prng.below(result.length + 1);
    const spanLength = 1 + prng.below(8);
    switch (prng.below(5)) {
      case 0:
        result = result.subarray(0, offset);
        break;
      case 1:
        result = Buffer.concat([result.subarray(0, offset), result.subarray(offset + spanLength)]);
        break;
      case 2:
        result = Buffer.concat([result.subarray(0, offset + spanLength), result.subarray(offset)]);
        break;
      default:
        if (offset < result.length) result[offset] = edgeBytes[prng.below(8)] ?? prng.below(256);
    }
  }
  return result;
}

type Parser = (bytes: Buffer) => unknown;

/** Runs `parse` on mutated samples, and returns up to five failures: errors without a code, and slow runs. */
async function fuzz(
  samples: readonly Buffer[],
  parse: Parser,
  iterations = rounds,
): Promise<string[]> {
  const prng = seededPrng(seed);
  const failures: string[] = [];
  for (let i = 0; i < iterations && failures.length < 5; i += 1) {
    const sample = samples[prng.below(samples.length)] ?? Buffer.alloc(0);
    const bytes = mutate(sample, prng);
    const startedAt = performance.now();
    try {
      await parse(bytes);
    } catch (error) {
      const { code } = error as { readonly code?: unknown };
      const isCoded = typeof code === 'string' && /^E_[A-Z_]+$/.test(code);
      if (!isCoded) failures.push(`${String(error)} at ${bytes.toString('hex')}`);
    }
    if (performance.now() - startedAt > slowMs) failures.push(`slow: ${bytes.toString('hex')}`);
  }
  return failures;
}

const toBuffers = (...lines: readonly string[]): Buffer[] => lines.map((line) => Buffer.from(line));
const id = { session: 7, sequence: 3, low: 2 };
const content = { path: '/1/a/b', value: 'value', dir: false, expiration: 5, refresh: false };
const commands = [
  encodeRequest(id, { kind: 'set', ...content }),
  encodeRequest(id, { kind: 'create', ...content, unique: true }),
  encodeRequest(id, { kind: 'compareAndSwap', ...content, prevValue: 'x', prevIndex: 4 }),
  encodeRequest(id, { kind: 'delete', path: '/1/a', dir: true, recursive: true }),
  encodeRequest(id, { kind: 'compareAndDelete', path: '/1/a', prevValue: 'x', prevIndex: 0 }),
  encodeRequest(id, { kind: 'expire', now: 5 }),
  encodeRequest(id, { kind: 'barrier' }),
];

describe(`parsers with mutated input (PARSER_FUZZ=${rounds} FUZZ_SEED=${seed})`, () => {
  const link = { from: 'a', to: 'b' };
  const frames = [
    encodeMessage({
      kind: 'append',
      ...link,
      term: 2,
      prevIndex: 1,
      prevTerm: 1,
      commit: 1,
      entries: entries(2, 4, 2),
    }),
    encodeMessage({ kind: 'heartbeat', ...link, term: 2, commit: 1, readRound: 5 }),
    encodeMessage({
      kind: 'voteRequest',
      ...link,
      term: 2,
      lastIndex: 1,
      lastTerm: 1,
      preVote: true,
      transfer: false,
    }),
    encodeHostMessage({ kind: 'propose', commands }),
    encodeHostMessage({ kind: 'proposalRefused', requestIds: [1, 2], reason: 'not-leader' }),
    encodeHostMessage({ kind: 'changeAnswer', requestId: 1, error: { code: 'x', message: 'y' } }),
  ];

  it('handles mutated peer messages', async () => {
    const samples = frames.map(({ type, parts }) => Buffer.concat([Buffer.from([type]), ...parts]));
    const read = (bytes: Buffer): void => {
      const [type = 0] = bytes;
      const payload = bytes.subarray(1);
      const reader = new FrameReader((frameKind, body) => {
        if (decodeMessage(frameKind, body, link) === undefined) decodeHostMessage(frameKind, body);
      });
      reader.push(Buffer.concat([encodeFrameHeader(type, [payload]), payload]));
    };

    expect(await fuzz(samples, read)).toEqual([]);
  });

  it('handles a mutated frame stream', async () => {
    const stream = frames.flatMap(({ type, parts }) => [encodeFrameHeader(type, parts), ...parts]);

    expect(
      await fuzz([Buffer.concat(stream)], (bytes) => new FrameReader(() => undefined).push(bytes)),
    ).toEqual([]);
  });

  it('handles mutated handshakes', async () => {
    const meta = { index: 1, term: 1, voters: ['a'] };
    const hello = { protocol: 1, clusterId: 'c', ...link, snapshot: { term: 1, meta } };
    const samples = toBuffers(
      JSON.stringify(hello),
      '{"ok":false,"reason":"removed","message":"x"}',
    );

    expect(await fuzz(samples, (bytes) => decodeHello(bytes))).toEqual([]);
    expect(await fuzz(samples, (bytes) => decodeHelloResponse(bytes))).toEqual([]);
    expect(frameType.hello).toBe(1);
  });

  it('can apply every mutated command that a leader would accept', async () => {
    const store = new Store({ namespaces: ['/0', '/1'] });
    const apply = (bytes: Buffer): void => {
      const isValid = isValidRequest(bytes);
      if (!isValid) return;
      const request = decodeRequest(bytes);
      if (request.kind === 'expire') store.expire(request.now);
      else if (request.kind !== 'barrier') store.apply(request);
    };

    expect(await fuzz(commands, apply)).toEqual([]);
    expect(await fuzz(commands, (bytes) => decodeRequest(bytes))).toEqual([]);
  });

  it('handles mutated WAL records', async () => {
    const disk = new MemoryDisk();
    await createStorage(disk, { entries: entries(1, 3, 1), hardState: makeHardState(1, 3) });
    const { storage } = await openStorage(disk);
    await save(storage, [entries(4, 6, 1)], makeHardState(1, 5));
    await saveSnapshot(storage, { index: 5, term: 1 }, 'state');
    await storage.close();
    const locations = findRecords(disk, await lastSegment(disk));
    const segment = disk.bytes(locations[0]!.path);
    const replay = async (payload: Buffer): Promise<void> => {
      const location = locations[payload.length % locations.length]!;
      const record = readRecord(segment, location.offset)!;
      const header = Buffer.from(segment.subarray(location.offset, location.offset + 17));
      header.writeUInt32BE(payload.length, 0);
      const body = Buffer.concat([header, payload]);
      const tail = Buffer.alloc(recordTrailerBytes);
      tail.writeUInt32BE(crc32(body));
      expect(record.length).toBeGreaterThan(0);
      const bytes = Buffer.concat([
        segment.subarray(0, location.offset),
        body,
        tail,
        Buffer.alloc(64),
      ]);
      const readFile = (): Promise<FileContent> => Promise.resolve(toFileContent(bytes));
      await replayLog(diskWith(disk, { readFile }), walDir);
    };
    const payloads = locations.map(({ offset }) =>
      Buffer.from(readRecord(segment, offset)!.payload),
    );

    expect(await fuzz(payloads, replay, rounds / 3)).toEqual([]);
  });

  it('handles mutated snapshots and snapshot files', async () => {
    const store = new Store({ namespaces: ['/0', '/1'] });
    for (const path of ['/1/a/b', '/1/a/c', '/1/_d']) {
      store.apply({
        kind: 'set',
        ...content,
        path,
        expiration: path.endsWith('c') ? 9 : undefined,
      });
    }
    const source = store.beginSnapshot();
    const chunks: Buffer[] = [];
    for (let chunk = source.next(4_096); chunk !== undefined; chunk = source.next(4_096)) {
      chunks.push(Buffer.from(chunk));
    }
    const disk = new MemoryDisk();
    await createStorage(disk, { entries: entries(1, 3, 1), hardState: makeHardState(1, 3) });
    const { storage } = await openStorage(disk);
    const meta = { index: 3, term: 1 };
    await saveSnapshot(storage, meta, 'state');
    const path = `${snapDir}/${snapshotName(meta)}`;
    const restore = (bytes: Buffer): void => {
      new Store({ namespaces: ['/0', '/1'] }).restore([bytes]);
    };
    const readFile = async (bytes: Buffer): Promise<void> => {
      const file = {
        readAt: (length: number, offset: number) =>
          Promise.resolve(bytes.subarray(offset, offset + length)),
        close: () => Promise.resolve(),
      };
      const fs = diskWith(disk, { open: () => Promise.resolve(file as unknown as DiskFile) });
      for await (const chunk of readSnapshotFile(fs, path, identity)) expect(chunk).toBeDefined();
    };

    expect(await fuzz([Buffer.concat(chunks)], restore)).toEqual([]);
    expect(await fuzz([disk.bytes(path)], readFile)).toEqual([]);
  });

  it('handles mutated forms, media types, credentials and JSON bodies', async () => {
    const forms = toBuffers(
      'value=a%20b&ttl=5&prevExist=true&prevIndex=7',
      'wait=true&recursive=true;waitIndex=18446744073709551615',
      'dir=%C3%A9&prevValue=+&refresh=1&noValueOnSuccess=0',
    );
    const readForm = (bytes: Buffer): void => {
      const form = parseForm(bytes.toString('latin1'));
      if (form.ok) parseKeyParams('PUT', form.values, new Map());
    };
    const types = toBuffers('application/json; charset=utf-8', 'text/plain; a="b\\"c"; d=e');
    const basic = toBuffers('Basic Ym9iOnB3', 'basic cm9vdDpwYXNzd29yZA==');
    const bodies = toBuffers(
      '{"user":"bob","password":"x","roles":["a"],"grant":["b"],"revoke":null}',
      '{"role":"r","permissions":{"kv":{"read":["/a/*"],"write":[]}},"grant":{"kv":{"read":["/b"]}}}',
    );

    expect(await fuzz(forms, readForm)).toEqual([]);
    expect(await fuzz(types, (bytes) => parseMediaType(bytes.toString('latin1')))).toEqual([]);
    expect(await fuzz(basic, (bytes) => parseBasicAuth(bytes.toString('latin1')))).toEqual([]);
    expect(await fuzz(bodies, (bytes) => parseUserBody(bytes.toString('utf8')))).toEqual([]);
    expect(await fuzz(bodies, (bytes) => parseRoleBody(bytes.toString('utf8')))).toEqual([]);
    expect(await fuzz(bodies, (bytes) => goJsonError(bytes.toString('utf8')))).toEqual([]);
  });

  it('handles mutated entry blocks in an append', async () => {
    const block = encodeEntries(entries(5, 9, 3));
    const appendHeader = frames[0]!.parts[0]!;
    const read = (bytes: Buffer): unknown =>
      decodeMessage(frameType.append, Buffer.concat([appendHeader, bytes]), link);

    expect(await fuzz([block], read)).toEqual([]);
  });
});

/** Returns a partial `DiskFs` with only `list` and the methods in `overrides`. */
function diskWith(disk: MemoryDisk, overrides: Partial<DiskFs>): DiskFs {
  return { list: (dir: string) => disk.list(dir), ...overrides } as unknown as DiskFs;
}
