// Strips what tools, web pages and chat programs leave around a cloud-config: a byte order mark, a
// document marker, a Markdown code fence, empty lines or indentation. CoreOS requires the header
// unindented on the first line, so each of these produces a warning.
import { splitLines } from './text-lines.js';
import type { Position } from './tree-node.js';

/** A warning about how a real CoreOS machine would treat the file as it is saved. */
export type Note = Position & {
  readonly rule: 'mark-before-header' | 'file-form';
  readonly message: string;
};

export type Unwrapped = {
  /** The text with LF line endings. All significant content keeps its line and column. */
  readonly text: string;
  readonly notes: readonly Note[];
};

export const markNote: Note = {
  rule: 'file-form',
  line: 1,
  column: 1,
  message: 'CoreOS rejects a file with a byte-order mark: save it without one',
};

/** Matches what may precede the header: blank, comment, "---" and code fence lines, then indentation. */
const lead =
  /^(?:[ \t]*(?:---[ \t]*|(?:```|~~~)[^\n]*|#(?:[ \t#][^\n]*)?)?\n)*[ \t]*(?=#cloud-config(?:[^\S\n]|\u0085)*(?:\n|$))/;

/** Returns the text as if it started with its header, or undefined if it is not a cloud-config. */
export function unwrap(given: string): Unwrapped | undefined {
  // Strip byte order marks and normalize line endings. YAML accepts every kind of line ending, even
  // mixed in one file.
  const unmarked = given.replace(/^\uFEFF+/, '');
  const text = unmarked.includes('\r') ? splitLines(unmarked).join('\n') : unmarked;
  const before = lead.exec(text)?.[0];
  if (before === undefined) return undefined;
  const end = closingFence(text, before.length - before.lastIndexOf('\n') - 1);
  // Replace the preamble with spaces, because a second "---" marker would start a second document.
  const unwrapped = before.replace(/\S/g, ' ') + text.slice(before.length, end);
  const notes = [
    ...(given.startsWith('\uFEFF') ? [markNote] : []),
    ...(before === '' ? [] : [noteOn(before)]),
    ...(before === '' && end !== undefined ? [noteOnFence(text.slice(0, end))] : []),
  ];
  return { text: unwrapped, notes };
}

/** Returns the offset of the last line if it is a code fence that is indented no further than the header. */
function closingFence(text: string, indentation: number): number | undefined {
  const end = text.trimEnd();
  const begin = end.lastIndexOf('\n') + 1;
  const blanks = /^( *)(?:`{3,}|~{3,})$/.exec(end.slice(begin))?.[1];
  return blanks !== undefined && blanks.length <= indentation ? begin : undefined;
}

function noteOn(before: string): Note {
  const [first = ''] = before.split('\n', 1);
  const what = nameOf(first.trim());
  const place = before.includes('\n')
    ? `on the first line, before this ${what}`
    : 'without indentation';
  return {
    rule: 'mark-before-header',
    line: 1,
    column: 1,
    message: `CoreOS requires #cloud-config ${place}`,
  };
}

function nameOf(line: string): string {
  if (line === '') return 'empty line';
  if (line.startsWith('#')) return 'comment';
  return line.startsWith('---') ? 'document marker' : 'code fence';
}

function noteOnFence(before: string): Note {
  const line = before.split('\n').length;
  return {
    rule: 'file-form',
    line,
    column: 1,
    message: 'CoreOS fails on this Markdown code fence',
  };
}
