// Formats the v3 API's byte strings for display, as text where possible and as hex otherwise. Does no I/O.
import { escapeControls } from '@corral/kit/page';
import type { Bytes } from './v3-client.js';

const hexDumpBytesMax = 4_096;

export function encodeText(text: string): Bytes {
  return Array.from(new TextEncoder().encode(text), (byte) => String.fromCharCode(byte)).join('');
}

/** Decodes UTF-8. Returns undefined for binary data, which is invalid UTF-8 or contains a NUL byte. */
export function decodeText(bytes: Bytes): string | undefined {
  if (bytes.includes('\0')) return undefined;
  const array = Uint8Array.from(bytes, (char) => char.charCodeAt(0));
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(array);
  } catch {
    return undefined;
  }
}

/** Formats bytes on one line. Binary data is escaped in the form `\x00`. */
export function formatBytes(bytes: Bytes): string {
  const text = decodeText(bytes);
  if (text !== undefined) return escapeControls(text);
  return bytes.replace(
    /[^ -[\]-~]/g,
    (char) => `\\x${char.charCodeAt(0).toString(16).padStart(2, '0')}`,
  );
}

/** Formats the first `hexDumpBytesMax` bytes, 16 per line, with an ASCII column. */
export function hexDump(bytes: Bytes): string {
  const lines = bytes.slice(0, hexDumpBytesMax).match(/[^]{1,16}/g) ?? [];
  return lines
    .map((line, index) => {
      const hexBytes = Array.from(line, (char) => char.charCodeAt(0).toString(16).padStart(2, '0'));
      const offset = (index * 16).toString(16).padStart(6, '0');
      return `${offset}  ${hexBytes.join(' ').padEnd(47)}  ${line.replace(/[^ -~]/g, '.')}`;
    })
    .join('\n');
}
