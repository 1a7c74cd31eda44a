// Values and names as people can read them: always as text, cut where it is long. Pure.
import { escapeControls } from '@corral/kit/page';

/** A browser takes long for more in one piece, and nobody reads it. */
export const shownMax = 64 * 1024;
/** Longer ones are no text to edit in a page. */
export const editedMax = 256 * 1024;

/** In one line, for a row. */
export function previewOf(value: string): string {
  const [first = ''] = value.slice(0, 200).split('\n', 1);
  return escapeControls(first) + (first.length < value.length ? ' …' : '');
}

/** For a box that keeps lines and tabs: other control characters are written out. */
export function shownValue(value: string): string {
  const lines = value.slice(0, shownMax).split('\n');
  return lines.map(escapeControls).join('\n');
}

/** With indents; undefined for what is no object or list of JSON, and where numbers would change. */
export function formattedJson(value: string): string | undefined {
  if (!/^\s*[[{]/.test(value) || value.length > editedMax) return undefined;
  try {
    const parsed: unknown = JSON.parse(value);
    // JavaScript has no whole numbers of 64 bits.
    const isExact = !/\d{16}/.test(value.replace(/"(?:[^"\\]|\\.)*"/g, '""'));
    return isExact ? JSON.stringify(parsed, null, 2) : undefined;
  } catch {
    return undefined;
  }
}

/** Why a text field would change the value; undefined where it can be edited. */
export function whyNotEdited(value: string): string | undefined {
  if (value.includes('\uFFFD')) return 'The value contains binary data and cannot be edited here.';
  if (/(?![\t\n])[\u0000-\u001f]/.test(value.replaceAll('\r\n', '\n'))) {
    return 'The value contains control characters, which a text field would drop.';
  }
  return value.length > editedMax ? 'The value is too large to edit here.' : undefined;
}

/** Text fields have "\n" alone: a value with the line ends of Windows gets them back. */
export function withLineEndsOf(value: string, edited: string): string {
  const hasBoth = /(^|[^\r])\n/.test(value);
  return value.includes('\r\n') && !hasBoth ? edited.replaceAll('\n', '\r\n') : edited;
}

export function sizeOf(value: string): string {
  return sizeOfBytes(new TextEncoder().encode(value).length);
}

export function sizeOfBytes(bytes: number): string {
  if (bytes < 1024) return bytes === 1 ? '1 byte' : `${bytes} bytes`;
  const [size, unit] = bytes < 1024 * 1024 ? [bytes / 1024, 'KiB'] : [bytes / 1024 / 1024, 'MiB'];
  return `${size.toFixed(size < 10 ? 1 : 0)} ${unit}`;
}
