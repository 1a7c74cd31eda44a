// Parses, serializes and hashes unit files as fleet does. fleet drops comments but keeps
// continuation lines verbatim, backslashes included, and leaves them for systemd to join. A unit's
// hash depends on these rules, so the parser in @corral/units cannot be used.
import { createHash } from 'node:crypto';
import { FleetError } from './errors.js';

export type UnitOption = {
  readonly section: string;
  readonly name: string;
  readonly value: string;
};

export type UnitFile = {
  readonly options: readonly UnitOption[];
  /** The normalized text. */
  readonly text: string;
  /** The SHA-1 of the normalized text, as 40 hex digits. */
  readonly hash: string;
};

/** fleet rejects longer lines, because old versions of systemd truncate them. */
const lineBytesMax = 2048;

/**
 * Returns the options of a unit file, in order. Ignores text before the first section. Throws
 * FleetError E_UNIT_TEXT.
 */
export function parseUnitText(
  text: string,
  limits: { readonly lineBytesMax?: number } = {},
): readonly UnitOption[] {
  const lines = text.replace(/^\ufeff/, '').split(/\r?\n/);
  const limit = limits.lineBytesMax ?? lineBytesMax;
  const longLineIndex = lines.findIndex((line) => Buffer.byteLength(line) >= limit);
  if (longLineIndex >= 0) throw parseError(longLineIndex, `line too long (max ${limit} bytes)`);
  const options: UnitOption[] = [];
  let section: string | undefined;
  for (let lineIndex = 0; lineIndex < lines.length; lineIndex += 1) {
    const line = (lines[lineIndex] ?? '').trimStart();
    if (line.startsWith('#') || line.startsWith(';')) {
      while (/\\ ?$/.test(lines[lineIndex] ?? '')) lineIndex += 1;
    } else if (line.startsWith('[')) {
      section = sectionName(line, lineIndex);
    } else if (section !== undefined && line !== '') {
      const equals = line.indexOf('=');
      if (equals < 0) {
        const reason = 'unexpected newline encountered while parsing option name: there is no "="';
        throw parseError(lineIndex, `${reason}. The previous line may be missing a trailing \\`);
      }
      const firstLine = line.slice(equals + 1);
      const value = readContinuedValue(firstLine, lines, lineIndex + 1);
      options.push({ section, name: line.slice(0, equals).trim(), value: value.text });
      lineIndex += value.extraLines;
    }
  }
  return options;
}

/**
 * Builds the normalized text and hash that the registry stores and compares. Whitespace around
 * names and values is trimmed, as it is when the text is parsed.
 */
export function unitFile(rawOptions: readonly UnitOption[]): UnitFile {
  const options = rawOptions.map(({ section, name, value }) => ({
    section,
    name: name.trim(),
    value: normalizeValue(value),
  }));
  const sections = new Map<string, string[]>();
  for (const { section, name, value } of options) {
    const lines = sections.get(section) ?? [];
    lines.push(`${name}=${value}\n`);
    sections.set(section, lines);
  }
  const text = [...sections].map(([name, lines]) => `[${name}]\n${lines.join('')}`).join('\n');
  return { options, text, hash: createHash('sha1').update(text).digest('hex') };
}

function sectionName(line: string, lineIndex: number): string {
  const end = line.indexOf(']');
  if (end < 0) throw parseError(lineIndex, 'unable to find end of section');
  const garbage = line.slice(end + 1).trim();
  if (garbage === '') return line.slice(1, end);
  const name = line.slice(0, end + 1);
  throw parseError(
    lineIndex,
    `found garbage after section name ${name}: ${JSON.stringify(garbage)}`,
  );
}

/** Reads a value together with its continuation lines. A blank line ends it. */
function readContinuedValue(
  firstLine: string,
  lines: readonly string[],
  nextIndex: number,
): { readonly text: string; readonly extraLines: number } {
  let text = firstLine;
  let extraLines = 0;
  for (let line = firstLine; line.endsWith('\\') && nextIndex + extraLines < lines.length;) {
    line = lines[nextIndex + extraLines] ?? '';
    extraLines += 1;
    text += '\n';
    text += line;
    if (line.trim() === '') break;
  }
  return { text: normalizeValue(text), extraLines };
}

/**
 * Trims a value, but keeps the newline after a trailing backslash. Without it, the next option
 * would be read as a continuation of this one.
 */
function normalizeValue(text: string): string {
  const trimmed = text.trim();
  const endsWithContinuation = trimmed.endsWith('\\') && text.includes('\n', text.trimEnd().length);
  return endsWithContinuation ? `${trimmed}\n` : trimmed;
}

function parseError(lineIndex: number, reason: string): FleetError {
  return new FleetError('E_UNIT_TEXT', `${reason} (line ${lineIndex + 1})`, {
    details: { line: lineIndex + 1 },
  });
}
