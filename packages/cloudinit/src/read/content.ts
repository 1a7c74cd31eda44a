// Decodes the content encodings of write_files: base64, gzip, or both.
import { gunzipSync } from 'node:zlib';
import { errorMessage, systemErrorCode } from '@corral/kit';
import { formatMebibytes, limits } from './limits.js';

export type ContentResult =
  | { readonly ok: true; readonly bytes: Buffer }
  | { readonly ok: false; readonly reason: string };

const filesTooLargeMessage = `the files unpack to more than ${formatMebibytes(limits.unpackedBytes)}`;

/** Returns a function that decodes the files of one config. Their total decompressed size is limited. */
export function createContentDecoder(): (bytes: Buffer, encoding: string) => ContentResult {
  let remainingBytes: number = limits.unpackedBytes;
  return (bytes, encoding) => {
    const result = decodeContent(bytes, encoding, remainingBytes);
    if (result.ok && encoding.includes('gz')) remainingBytes -= result.bytes.length;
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
  switch (encoding) {
    case '':
      return { ok: true, bytes };
    case 'b64':
    case 'base64':
      return decodeBase64(bytes.toString('latin1'));
    case 'gz':
    case 'gzip':
      return gunzip(bytes, { bytesMax, tooLargeMessage });
    case 'gz+b64':
    case 'gz+base64':
    case 'gzip+b64':
    case 'gzip+base64': {
      const compressed = decodeBase64(bytes.toString('latin1'));
      return compressed.ok ? gunzip(compressed.bytes, { bytesMax, tooLargeMessage }) : compressed;
    }
    default:
      return { ok: false, reason: `Unsupported encoding ${JSON.stringify(encoding)}` };
  }
}

function decodeBase64(text: string): ContentResult {
  const base64 = text.replace(/[\r\n]/g, '');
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
export function gunzip(
  bytes: Buffer,
  { bytesMax, tooLargeMessage }: { readonly bytesMax: number; readonly tooLargeMessage: string },
): ContentResult {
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
