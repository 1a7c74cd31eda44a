// A small editor: a native textarea on top of a highlighted copy of its text. The browser provides
// undo, input methods, screen reader and mobile support, and a Tab key that moves the focus. An
// editor library would reimplement all that, add a few hundred kilobytes, and risk conflicts with
// the page's styles.
import type { ResponseFinding } from '../check-response.js';
import { HighlightLayer } from './highlight-layer.js';
import { toUnderline } from './segments.js';
import type { Underline } from './segments.js';
import { indentAfter, indentLines, outdentLines } from './indentation.js';

type TextLocation = {
  readonly line: number;
  readonly column?: number;
  readonly endColumn?: number;
};

/** `execCommand` is deprecated, but it is the only way to make an edit that the browser can undo. */
type LegacyDocument = {
  execCommand(command: 'insertText' | 'delete', ui: false, text?: string): boolean;
};
const legacyDocument: LegacyDocument = document;
/**
 * The largest insertion, in lines, that is made with `execCommand`. Chromium gets slower with each
 * inserted line, so a thousand lines take seconds.
 */
const insertedLinesMax = 100;

type UndoEntry = { readonly before: string; readonly after: string };

export class Editor {
  readonly #textArea: HTMLTextAreaElement;
  readonly #highlights: HighlightLayer;
  /** Large edits bypass `execCommand`, so the browser cannot undo them. They are undone from this stack. */
  readonly #undoStack: UndoEntry[] = [];

  constructor(textArea: HTMLTextAreaElement, highlightElement: HTMLElement, onChange: () => void) {
    this.#textArea = textArea;
    this.#highlights = new HighlightLayer(highlightElement);
    textArea.addEventListener('input', () => {
      this.#highlights.setText(textArea.value);
      onChange();
    });
    textArea.addEventListener('keydown', (event) => {
      const isUndo = (event.ctrlKey || event.metaKey) && !event.shiftKey && event.key === 'z';
      const lastChange = this.#undoStack.at(-1);
      if (!isUndo || lastChange?.after !== textArea.value) return;
      event.preventDefault();
      this.#undoStack.pop();
      this.setText(lastChange.before);
    });
    textArea.addEventListener('beforeinput', (event) => {
      if (event.inputType !== 'insertLineBreak') return;
      event.preventDefault();
      const start = findLineStart(textArea.value, textArea.selectionStart);
      this.#insertText(`\n${indentAfter(textArea.value.slice(start, textArea.selectionStart))}`);
    });
    textArea.addEventListener('keydown', (event) => {
      if (!(event.ctrlKey || event.metaKey) || (event.key !== ']' && event.key !== '[')) return;
      event.preventDefault();
      this.#transformSelectedLines(event.key === ']' ? indentLines : outdentLines);
    });
  }

  get text(): string {
    return this.#textArea.value;
  }

  /** Replaces the whole text as a single undo step. */
  replace(text: string): void {
    this.#textArea.focus();
    this.#textArea.select();
    this.#insertText(text);
    this.#textArea.setSelectionRange(0, 0);
    this.#highlights.reveal(0);
  }

  /** Unlike `replace`, leaves the focus where it is, and adds no undo step. */
  setText(text: string): void {
    this.#textArea.value = text;
    this.#textArea.dispatchEvent(new Event('input'));
  }

  underlineFindings(findings: readonly ResponseFinding[]): void {
    const underlines = new Map<number, Underline[]>();
    for (const finding of findings) {
      const index = Math.max(0, finding.line - 1);
      underlines.set(index, [...(underlines.get(index) ?? []), toUnderline(finding)]);
    }
    this.#highlights.setUnderlines(underlines);
  }

  /** Scrolls to a location and selects it. Without columns, it selects the whole line. */
  goTo({ line, column = 1, endColumn }: TextLocation): void {
    const index = Math.max(0, line - 1);
    const lines = this.text.split('\n');
    const start = lines.slice(0, index).join('\n').length + Math.min(index, 1);
    const end = endColumn === undefined ? (lines[index] ?? '').length : endColumn - 1;
    this.#textArea.focus({ preventScroll: true });
    this.#textArea.setSelectionRange(start + Math.max(0, column - 1), start + end);
    this.#highlights.reveal(index);
  }

  #insertText(text: string): void {
    if (text === '') legacyDocument.execCommand('delete', false);
    else if (text.split('\n').length <= insertedLinesMax) {
      legacyDocument.execCommand('insertText', false, text);
    } else {
      const { value: before, selectionStart, selectionEnd } = this.#textArea;
      this.setText(before.slice(0, selectionStart) + text + before.slice(selectionEnd));
      this.#undoStack.push({ before, after: this.#textArea.value });
    }
  }

  /** Transforms every line that the selection touches, and keeps these lines selected. */
  #transformSelectedLines(transform: (lines: readonly string[]) => readonly string[]): void {
    const { value, selectionStart, selectionEnd } = this.#textArea;
    const start = findLineStart(value, selectionStart);
    const nextNewline = value.indexOf('\n', selectionEnd);
    const end = nextNewline === -1 ? value.length : nextNewline;
    const changed = transform(value.slice(start, end).split('\n')).join('\n');
    this.#textArea.setSelectionRange(start, end);
    this.#insertText(changed);
    this.#textArea.setSelectionRange(start, start + changed.length);
  }
}

function findLineStart(text: string, offset: number): number {
  return text.slice(0, offset).lastIndexOf('\n') + 1;
}
