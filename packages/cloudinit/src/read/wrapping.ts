// Things that tools, web pages and chats leave around a cloud-config: a byte-order mark, a document mark, a
// fence of Markdown, empty lines, an indentation. CoreOS wants the header in the first line, at the
// left edge, so each of them is worth a word.
import { splitLines } from './text-lines.js';
import type { Position } from './tree-node.js';

/** Says how other machines read a file as it is saved. */
export type Note = Position & {
  readonly rule: 'mark-before-header' | 'file-form';
  readonly message: string;
};

export type Unwrapped = {
  /** With "\n" at the end of each line. All that counts keeps its line and column. */
  readonly text: string;
  readonly notes: readonly Note[];
};

export const markNote: Note = {
  rule: 'file-form',
  line: 1,
  column: 1,
  message: 'CoreOS rejects a file with a byte-order mark: save it without one',
};

/** Text that may stand before the header: whole lines, then blanks. */
const lead =
  /^(?:[ \t]*(?:---[ \t]*|(?:```|~~~)[^\n]*|#(?:[ \t#][^\n]*)?)?\n)*[ \t]*(?=#cloud-config(?:[^\S\n]|\u0085)*(?:\n|$))/;

/** The text as if it began with its header; undefined when it is no cloud-config. */
export function unwrap(given: string): Unwrapped | undefined {
  // To YAML each of them ends a line, also where a file has several.
  const unmarked = given.replace(/^\uFEFF+/, '');
  const text = unmarked.includes('\r') ? splitLines(unmarked).join('\n') : unmarked;
  const before = lead.exec(text)?.[0];
  if (before === undefined) return undefined;
  const end = closingFence(text, before.length - before.lastIndexOf('\n') - 1);
  // Blanks, since a second mark would begin a second document.
  const unwrapped = before.replace(/\S/g, ' ') + text.slice(before.length, end);
  const notes = [
    ...(given.startsWith('\uFEFF') ? [markNote] : []),
    ...(before === '' ? [] : [noteOn(before)]),
    ...(before === '' && end !== undefined ? [noteOnFence(text.slice(0, end))] : []),
  ];
  return { text: unwrapped, notes };
}

/** Where the last line begins, if it is a fence further left than any text of a config. */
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
