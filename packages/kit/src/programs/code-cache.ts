// Reads and writes the V8 code cache of a bundle. A cache is valid for one Node binary. The build
// writes one for its own Node, and a program can write a local one for the Node that runs it.
import {
  accessSync,
  constants,
  readFileSync,
  renameSync,
  statSync,
  unlinkSync,
  writeFileSync,
} from 'node:fs';
import type { Script } from 'node:vm';

type CodeCache = {
  readonly code: Buffer;
  /** How many runs have added their functions to a local cache. */
  readonly runCount: number;
};

type LocalCache = {
  readonly code: Buffer | undefined;
  readonly saveAtExit: (script: Script) => void;
};

/**
 * Size of the code cache's header, which holds a checksum and the run count. The data after it is
 * aligned, so that V8 does not have to copy it.
 */
const cacheHeaderBytes = 8;
const runCountOffset = 4;
const sourceHeaderBytes = 64;
/** A cache holds only functions that have run, and the first run may be no more than `--help`. */
const runCountMax = 10;
const hashFactor = 0x01000193;

/**
 * The local cache is stored next to the bundle, so that only those who could replace the program
 * can replace its cache, and so that it is uninstalled with the program.
 */
export function openLocalCache(bundle: URL, source: Buffer, nodeOptions: string): LocalCache {
  const { ctimeMs, uid } = statSync(bundle);
  // Include the bundle's ctime in the key, to detect an upgrade in place. The cache's checksum could miss the
  // upgrade, because it only samples the source.
  const key = hashText(`${nodeFingerprint()} ${ctimeMs}`) >>> 0;
  const file = new URL(`local-cache.${key}`, bundle);
  const { code, runCount = 0 } = readCodeCache(file, source) ?? {};
  // Save no cache if Node was started with options. They may change V8's flags, and V8 rejects a cache that was
  // written with other flags.
  const hasNodeOptions = process.execArgv.length > 0 || nodeOptions !== '';
  return {
    code,
    saveAtExit(script) {
      if (runCount >= runCountMax || hasNodeOptions || uid !== process.getuid?.()) return;
      process.once('exit', (exitCode) => {
        if (exitCode !== 0) return;
        try {
          accessSync(new URL('.', file), constants.W_OK);
          replaceFile(file, encodeCodeCache(source, script.createCachedData(), runCount + 1));
        } catch {
          // The disk may be read-only or full. The program works without a cache.
        }
      });
    },
  };
}

/** Builds the code cache file: a checksum header, followed by the `code` that V8 compiled from `source`. */
export function encodeCodeCache(source: Buffer, code: Buffer, runCount = 0): Buffer {
  const header = Buffer.alloc(cacheHeaderBytes);
  header.writeUInt32BE(sampledChecksum(source, code));
  header.writeUInt32BE(runCount, runCountOffset);
  return Buffer.concat([header, code]);
}

/**
 * Reads the code cache. Returns undefined unless it is complete and was written by this exact Node
 * binary, because V8 crashes on invalid cached data.
 */
export function readCodeCache(file: URL, source: Buffer): CodeCache | undefined {
  try {
    const bytes = readFileSync(file);
    const code = bytes.subarray(cacheHeaderBytes);
    if (bytes.readUInt32BE() !== sampledChecksum(source, code)) return undefined;
    return { code, runCount: bytes.readUInt32BE(runCountOffset) };
  } catch {
    return undefined;
  }
}

/**
 * Hashes the Node fingerprint and a sample of `source` and `code` that covers every disk block.
 * Sampling is enough because a crash loses whole blocks. A full checksum would load zlib and Node's
 * stream modules. The start of `source` is hashed whole, because the build puts a hash of the code there.
 * Otherwise the cache of the previous build would pass after an edit that keeps the length.
 */
function sampledChecksum(source: Buffer, code: Buffer): number {
  let sum = hashText(nodeFingerprint() + source.toString('latin1', 0, sourceHeaderBytes));
  for (const { buffer, byteOffset, length } of [source, code]) {
    sum = Math.imul(sum ^ length, hashFactor);
    // This runs at every startup, so it reads 32-bit words straight from a typed array. That is
    // three times as fast as reading them with function calls.
    const words = new Int32Array(buffer, byteOffset, length >> 2);
    for (let i = 0; i < words.length; i += 63) sum = Math.imul(sum ^ (words[i] ?? 0), hashFactor);
  }
  return sum >>> 0;
}

/**
 * Identifies the Node binary for the checksum. V8's own check is too lax: it accepts a code cache
 * from a similar Node release, and then crashes with SIGSEGV.
 */
export function nodeFingerprint(): string {
  const { size, mtimeMs } = statSync(process.execPath);
  return `${process.version} ${process.arch} ${size} ${Math.floor(mtimeMs / 1000)}`;
}

function hashText(text: string): number {
  return Buffer.from(text).reduce((sum, byte) => Math.imul(sum ^ byte, hashFactor), 0);
}

/** Concurrent readers and writers see only complete files. */
function replaceFile(file: URL, bytes: Buffer): void {
  const tempFile = new URL(`${file.href}.${crypto.randomUUID()}`);
  try {
    writeFileSync(tempFile, bytes, { flag: 'wx', mode: 0o644 });
    renameSync(tempFile, file);
  } catch (error) {
    unlinkSync(tempFile);
    throw error;
  }
}
