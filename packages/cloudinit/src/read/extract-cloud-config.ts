// Strips what tools, web pages and chat programs leave around a cloud-config: a byte order mark, a
// document marker, a Markdown code fence, empty lines or indentation. CoreOS requires the header
// unindented on the first line, so each of these produces a warning.
import { splitLines } from './text-lines.js';
import type { Position } from './tree-node.js';

/** A warning that a real CoreOS machine would not accept the file in the form it was saved. */
export type FormatWarning = Position & {
  readonly rule: 'mark-before-header' | 'file-form';
  readonly message: string;
};

type ExtractedConfig = {
  /** The text with LF line endings. The config's content stays at its original lines and columns. */
  readonly text: string;
  readonly notes: readonly FormatWarning[];
};

export const byteOrderMarkWarning: FormatWarning = {
  rule: 'file-form',
  line: 1,
  column: 1,
  message: 'CoreOS rejects a file with a byte-order mark: save it without one',
};

/** Matches what may precede the header: blank, comment, "---" and code fence lines, then indentation. */
const preamblePattern =
  /^(?:[ \t]*(?:---[ \t]*|(?:```|~~~)[^\n]*|#(?:[ \t#][^\n]*)?)?\n)*[ \t]*(?=#cloud-config(?:[^\S\n]|\u0085)*(?:\n|$))/;

/**
 * Removes whatever surrounds a cloud-config, such as lines before the #cloud-config header. Returns
 * undefined if the input is not a cloud-config.
 */
export function extractCloudConfig(input: string): ExtractedConfig | undefined {
  // Strip byte order marks and normalize line endings. YAML accepts every kind of line ending, even
  // mixed in one file.
  const withoutBom = input.replace(/^\uFEFF+/, '');
  const text = withoutBom.includes('\r') ? splitLines(withoutBom).join('\n') : withoutBom;
  const preamble = preamblePattern.exec(text)?.[0];
  if (preamble === undefined) return undefined;
  const fenceStart = findClosingFence(text, preamble.length - preamble.lastIndexOf('\n') - 1);
  // Blank out the preamble instead of keeping it, because a second "---" marker in it would start a
  // second YAML document.
  const unwrapped = preamble.replace(/\S/g, ' ') + text.slice(preamble.length, fenceStart);
  const notes = [
    ...(input.startsWith('\uFEFF') ? [byteOrderMarkWarning] : []),
    ...(preamble === '' ? [] : [preambleWarning(preamble)]),
    ...(preamble === '' && fenceStart !== undefined
      ? [closingFenceWarning(text.slice(0, fenceStart))]
      : []),
  ];
  return { text: unwrapped, notes };
}

/**
 * Returns the offset of the closing Markdown code fence, if any. It must be the last line, and be
 * indented no further than the header.
 */
function findClosingFence(text: string, indentation: number): number | undefined {
  const trimmed = text.trimEnd();
  const lastLineStart = trimmed.lastIndexOf('\n') + 1;
  const fenceIndent = /^( *)(?:`{3,}|~{3,})$/.exec(trimmed.slice(lastLineStart))?.[1];
  return fenceIndent !== undefined && fenceIndent.length <= indentation ? lastLineStart : undefined;
}

function preambleWarning(preamble: string): FormatWarning {
  const [firstLine = ''] = preamble.split('\n', 1);
  const lineKind = describePreambleLine(firstLine.trim());
  const requirement = preamble.includes('\n')
    ? `on the first line, before this ${lineKind}`
    : 'without indentation';
  return {
    rule: 'mark-before-header',
    line: 1,
    column: 1,
    message: `CoreOS requires #cloud-config ${requirement}`,
  };
}

function describePreambleLine(line: string): string {
  if (line === '') return 'empty line';
  if (line.startsWith('#')) return 'comment';
  return line.startsWith('---') ? 'document marker' : 'code fence';
}

function closingFenceWarning(textBeforeFence: string): FormatWarning {
  const line = textBeforeFence.split('\n').length;
  return {
    rule: 'file-form',
    line,
    column: 1,
    message: 'CoreOS fails on this Markdown code fence',
  };
}
