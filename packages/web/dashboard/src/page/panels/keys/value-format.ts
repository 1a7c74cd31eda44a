// Formats values for display, always as text and truncated if they are long. Does no I/O.
import { escapeControls } from '@corral/kit/page';

/** Longer values are truncated for display, because browsers are slow to lay out that much text. */
export const displayLengthMax = 64 * 1024;
export const editableLengthMax = 256 * 1024;

/** Formats the start of a value as one line, for a row of the tree. */
export function formatPreview(value: string): string {
  const [firstLine = ''] = value.slice(0, 200).split('\n', 1);
  return escapeControls(firstLine) + (firstLine.length < value.length ? ' …' : '');
}

/** Formats a value for a `<pre>` element. Newlines and tabs are kept, and other control characters are escaped. */
export function formatValue(value: string): string {
  const lines = value.slice(0, displayLengthMax).split('\n');
  return lines.map(escapeControls).join('\n');
}

/**
 * Indents a JSON object or array. Returns undefined for other or very large values, and if
 * reformatting could change a number.
 */
export function prettyPrintJson(value: string): string | undefined {
  if (!/^\s*[[{]/.test(value) || value.length > editableLengthMax) return undefined;
  try {
    const parsed: unknown = JSON.parse(value);
    // Parsing could round a 64-bit integer, so do not reformat JSON that contains a number with 16
    // or more digits.
    const isExact = !/\d{16}/.test(value.replace(/"(?:[^"\\]|\\.)*"/g, '""'));
    return isExact ? JSON.stringify(parsed, null, 2) : undefined;
  } catch {
    return undefined;
  }
}

/** Explains why a value cannot be edited safely in a text field. Returns undefined if it can. */
export function findReadOnlyReason(value: string): string | undefined {
  if (value.includes('\uFFFD')) return 'The value contains binary data and cannot be edited here.';
  if (/(?![\t\n])[\u0000-\u001f]/.test(value.replaceAll('\r\n', '\n'))) {
    return 'The value contains control characters, which a text field would drop.';
  }
  return value.length > editableLengthMax ? 'The value is too large to edit here.' : undefined;
}

/** Restores CRLF line endings if the original value used only CRLF. A text field normalizes them to LF. */
export function restoreLineEndings(original: string, edited: string): string {
  const hasBareNewline = /(^|[^\r])\n/.test(original);
  return original.includes('\r\n') && !hasBareNewline ? edited.replaceAll('\n', '\r\n') : edited;
}

export function formatValueSize(value: string): string {
  return formatByteCount(new TextEncoder().encode(value).length);
}

export function formatByteCount(bytes: number): string {
  if (bytes < 1024) return bytes === 1 ? '1 byte' : `${bytes} bytes`;
  const [size, unit] = bytes < 1024 * 1024 ? [bytes / 1024, 'KiB'] : [bytes / 1024 / 1024, 'MiB'];
  return `${size.toFixed(size < 10 ? 1 : 0)} ${unit}`;
}
