// Decodes the content encodings of write_files: base64, gzip, or both.
import { gunzipSync } from 'node:zlib';
import { errorMessage, systemErrorCode } from '@corral/kit';
import { formatMebibytes, limits } from './limits.js';

type ContentResult =
  | { readonly ok: true; readonly bytes: Buffer }
  | { readonly ok: false; readonly reason: string };

const filesTooLargeMessage = `the files unpack to more than ${formatMebibytes(limits.unpackedBytes)}`;

type SizeLimit = { readonly bytesMax: number; readonly tooLargeMessage: string };

/** A decoder that decompresses must stop at `limit`, so that it does not exhaust the memory. */
type Decoder = (bytes: Buffer, limit: SizeLimit) => ContentResult;

/** The encodings of write_files, in the order in which messages list them. */
export const encodings = new Map<string, Decoder>([
  ['base64', decodeBase64],
  ['b64', decodeBase64],
  ['gz', gunzip],
  ['gzip', gunzip],
  ['gz+base64', gunzipBase64],
  ['gzip+base64', gunzipBase64],
  ['gz+b64', gunzipBase64],
  ['gzip+b64', gunzipBase64],
]);

/**
 * Returns a function that decodes the files of one config. It limits the total size of the files
 * that decoding expands.
 */
export function createContentDecoder(): (bytes: Buffer, encoding: string) => ContentResult {
  let remainingBytes: number = limits.unpackedBytes;
  return (bytes, encoding) => {
    const result = decodeContent(bytes, encoding, remainingBytes);
    if (result.ok && result.bytes.length > bytes.length) remainingBytes -= result.bytes.length;
    return result;
  };
}

/** Decodes the raw `bytes` from the config. An empty encoding means plain text. */
export function decodeContent(
  bytes: Buffer,
  encoding: string,
  bytesMax: number = limits.unpackedBytes,
  tooLargeMessage: string = filesTooLargeMessage,
): ContentResult {
  if (encoding === '') return { ok: true, bytes };
  const decode = encodings.get(encoding);
  if (decode === undefined) {
    return { ok: false, reason: `Unsupported encoding ${JSON.stringify(encoding)}` };
  }
  const result = decode(bytes, { bytesMax, tooLargeMessage });
  const isTooLarge = result.ok && result.bytes.length > Math.max(bytes.length, bytesMax);
  return isTooLarge ? { ok: false, reason: tooLargeMessage } : result;
}

function gunzipBase64(bytes: Buffer, limit: SizeLimit): ContentResult {
  const compressed = decodeBase64(bytes);
  return compressed.ok ? gunzip(compressed.bytes, limit) : compressed;
}

function decodeBase64(bytes: Buffer): ContentResult {
  const base64 = bytes.toString('latin1').replace(/[\r\n]/g, '');
  if (!/^[A-Za-z0-9+/]*={0,2}$/.test(base64) || base64.length % 4 !== 0) {
    const validLength = /^[A-Za-z0-9+/]*/.exec(base64)?.[0].length ?? 0;
    const reason = `illegal base64 data at input byte ${validLength - (validLength % 4)}`;
    return { ok: false, reason: `Unable to decode base64: "${reason}"` };
  }
  return { ok: true, bytes: Buffer.from(base64, 'base64') };
}

/**
 * Decompresses gzip data. Truncated data is an error, whereas the original coreos-cloudinit uses the
 * part that it could decompress.
 */
export function gunzip(bytes: Buffer, { bytesMax, tooLargeMessage }: SizeLimit): ContentResult {
  const headerProblem = bytes.length < 10 ? 'unexpected EOF' : checkGzipMagic(bytes);
  if (headerProblem !== undefined) {
    return { ok: false, reason: `Unable to decode gzip: ${JSON.stringify(headerProblem)}` };
  }
  try {
    return { ok: true, bytes: gunzipSync(bytes, { maxOutputLength: Math.max(1, bytesMax) }) };
  } catch (error) {
    if (systemErrorCode(error) === 'ERR_BUFFER_TOO_LARGE')
      return { ok: false, reason: tooLargeMessage };
    const problem =
      systemErrorCode(error) === 'Z_BUF_ERROR' ? 'unexpected EOF' : errorMessage(error);
    return { ok: false, reason: `Unable to decode gzip: ${JSON.stringify(problem)}` };
  }
}

/** Returns an error message unless `bytes` starts with the gzip magic number. */
function checkGzipMagic(bytes: Buffer): string | undefined {
  return bytes[0] === 0x1f && bytes[1] === 0x8b ? undefined : 'gzip: invalid header';
}
