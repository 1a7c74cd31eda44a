// Decodes user-data from bytes: decompresses gzip, then decodes the text encodings that editors
// commonly save.
import { decodeText } from '@corral/kit';
import { gunzip } from './content.js';
import { CloudinitError } from './errors.js';
import { formatMebibytes, limits } from './limits.js';
import { byteOrderMarkWarning } from './extract-cloud-config.js';
import type { FormatWarning } from './extract-cloud-config.js';

/** The maximum number of bytes of user-data to read from a file or stream. */
export const userDataBytesMax: number = limits.textBytes;

export type DecodedUserData = {
  readonly text: string;
  /** Warnings about file formats that Corral accepts but real CoreOS machines do not. */
  readonly notes: readonly FormatWarning[];
};

/**
 * Decodes user-data as it was saved. Gzip is detected by its first two bytes and decompressed once.
 * Throws a CloudinitError (E_USER_DATA) if the gzip data is corrupt or too large, and a
 * TextEncodingError if the bytes are not text.
 */
export function readUserData(bytes: Buffer): DecodedUserData {
  const uncompressed = isGzip(bytes) ? decompress(bytes) : bytes;
  const message = findEncodingProblem(uncompressed);
  const notes: readonly FormatWarning[] =
    message === undefined ? [] : [{ rule: 'file-form', line: 1, column: 1, message }];
  return { text: decodeText(uncompressed), notes };
}

export function userDataText(bytes: Buffer): string {
  return readUserData(bytes).text;
}

function isGzip(bytes: Buffer): boolean {
  return bytes[0] === 0x1f && bytes[1] === 0x8b;
}

function decompress(bytes: Buffer): Buffer {
  const tooLargeMessage = `it unpacks to more than ${formatMebibytes(limits.textBytes)}`;
  const result = gunzip(bytes, { bytesMax: limits.textBytes, tooLargeMessage });
  if (result.ok) return result.bytes;
  const message = `Failed decompressing user-data from datasource: ${result.reason}`;
  throw new CloudinitError('E_USER_DATA', message);
}

/**
 * Returns a warning if real CoreOS machines would reject the file's encoding. They only accept
 * UTF-8 without a byte order mark, and need an LF after the first line.
 */
function findEncodingProblem(bytes: Buffer): string | undefined {
  const start = bytes.toString('latin1', 0, 3);
  if (start === '\u00ef\u00bb\u00bf') return byteOrderMarkWarning.message;
  if (/^(?:\u00ff\u00fe|\u00fe\u00ff)/.test(start)) {
    return 'CoreOS rejects UTF-16: save the file as UTF-8';
  }
  if (!bytes.includes('\r') || bytes.includes('\n')) return undefined;
  return 'CoreOS rejects CR line endings: save the file with LF or CRLF';
}

/**
 * Whether the text is a JSON object that declares itself an Ignition config, which is meant for
 * another program.
 */
export function isIgnition(text: string): boolean {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    return false;
  }
  if (typeof value !== 'object' || value === null) return false;
  const entries = Object.entries(value);
  const version = entries.find(([key]) => key.toLowerCase() === 'ignitionversion')?.[1] as unknown;
  // Check the source text too. JSON.parse turns 1.0 into an integer, but the original
  // coreos-cloudinit rejects it as a version.
  const isIntegerLiteral = /"ignitionversion"\s*:\s*-?\d+\s*[,}]/i.test(text);
  if (Number.isInteger(version) && isIntegerLiteral) return true;
  const section = entries.find(([key]) => key.toLowerCase() === 'ignition')?.[1] as unknown;
  if (typeof section !== 'object' || section === null) return false;
  return typeof (section as { version?: unknown }).version === 'string';
}
