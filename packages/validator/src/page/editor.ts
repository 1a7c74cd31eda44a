// A small editor: a native textarea on top of a highlighted copy of its text. The browser provides
// undo, input methods, screen reader and mobile support, and a Tab key that moves the focus. An
// editor library would reimplement all that, add a few hundred kilobytes, and risk conflicts with
// the page's styles.
import type { AnswerFinding } from '../answer.js';
import { DrawnText } from './drawn-text.js';
import { markOf } from './pieces.js';
import type { Mark } from './pieces.js';
import { indentAfter, indented, outdented } from './typing.js';

export type Place = {
  readonly line: number;
  readonly column?: number;
  readonly endColumn?: number;
};

/** `execCommand` is deprecated, but it is the only way to edit the text that the browser can undo. */
type Typist = { execCommand(command: 'insertText' | 'delete', ui: false, text?: string): boolean };
const typist: Typist = document;
/**
 * Chromium inserts text line by line, and each line takes longer than the previous one. A thousand
 * lines take seconds.
 */
const typedLinesMax = 100;

type Swap = { readonly before: string; readonly after: string };

export class Editor {
  readonly #area: HTMLTextAreaElement;
  readonly #drawn: DrawnText;
  /** Large edits bypass `execCommand`, so the browser cannot undo them. They are undone from this stack. */
  readonly #swaps: Swap[] = [];

  constructor(area: HTMLTextAreaElement, drawn: HTMLElement, onChange: () => void) {
    this.#area = area;
    this.#drawn = new DrawnText(drawn);
    area.addEventListener('input', () => {
      this.#drawn.setText(area.value);
      onChange();
    });
    area.addEventListener('keydown', (event) => {
      const isUndo = (event.ctrlKey || event.metaKey) && !event.shiftKey && event.key === 'z';
      const last = this.#swaps.at(-1);
      if (!isUndo || last?.after !== area.value) return;
      event.preventDefault();
      this.#swaps.pop();
      this.#setText(last.before);
    });
    area.addEventListener('beforeinput', (event) => {
      if (event.inputType !== 'insertLineBreak') return;
      event.preventDefault();
      const begin = lineBegin(area.value, area.selectionStart);
      this.#type(`\n${indentAfter(area.value.slice(begin, area.selectionStart))}`);
    });
    area.addEventListener('keydown', (event) => {
      if (!(event.ctrlKey || event.metaKey) || (event.key !== ']' && event.key !== '[')) return;
      event.preventDefault();
      this.#changeLines(event.key === ']' ? indented : outdented);
    });
  }

  get text(): string {
    return this.#area.value;
  }

  /** Replaces the whole text as a single undo step. */
  replace(text: string): void {
    this.#area.focus();
    this.#area.select();
    this.#type(text);
    this.#area.setSelectionRange(0, 0);
    this.#drawn.reveal(0);
  }

  mark(findings: readonly AnswerFinding[]): void {
    const marks = new Map<number, Mark[]>();
    for (const finding of findings) {
      const index = Math.max(0, finding.line - 1);
      marks.set(index, [...(marks.get(index) ?? []), markOf(finding)]);
    }
    this.#drawn.setMarks(marks);
  }

  /** Scrolls to a location and selects it. Without columns, it selects the whole line. */
  goTo({ line, column = 1, endColumn }: Place): void {
    const index = Math.max(0, line - 1);
    const lines = this.text.split('\n');
    const begin = lines.slice(0, index).join('\n').length + Math.min(index, 1);
    const end = endColumn === undefined ? (lines[index] ?? '').length : endColumn - 1;
    this.#area.focus({ preventScroll: true });
    this.#area.setSelectionRange(begin + Math.max(0, column - 1), begin + end);
    this.#drawn.reveal(index);
  }

  #type(text: string): void {
    if (text === '') typist.execCommand('delete', false);
    else if (text.split('\n').length <= typedLinesMax) {
      typist.execCommand('insertText', false, text);
    } else {
      const { value: before, selectionStart, selectionEnd } = this.#area;
      this.#setText(before.slice(0, selectionStart) + text + before.slice(selectionEnd));
      this.#swaps.push({ before, after: this.#area.value });
    }
  }

  #setText(text: string): void {
    this.#area.value = text;
    this.#area.dispatchEvent(new Event('input'));
  }

  /** Transforms every line that the selection touches, and keeps these lines selected. */
  #changeLines(change: (lines: readonly string[]) => readonly string[]): void {
    const { value, selectionStart, selectionEnd } = this.#area;
    const begin = lineBegin(value, selectionStart);
    const next = value.indexOf('\n', selectionEnd);
    const end = next === -1 ? value.length : next;
    const changed = change(value.slice(begin, end).split('\n')).join('\n');
    this.#area.setSelectionRange(begin, end);
    this.#type(changed);
    this.#area.setSelectionRange(begin, begin + changed.length);
  }
}

function lineBegin(text: string, at: number): number {
  return text.slice(0, at).lastIndexOf('\n') + 1;
}
