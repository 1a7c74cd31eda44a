// Renders the highlighted text, with one element per line. Unchanged lines are not redrawn, so
// typing in a long text only redraws one line.
import { piecesOf } from './pieces.js';
import type { Mark } from './pieces.js';

/** In ascending order of severity. */
const severities = ['info', 'warning', 'error'] as const;

export class DrawnText {
  readonly #element: HTMLElement;
  #lines: readonly string[] = [];
  /** The marks by line index. Lines without marks have no entry. */
  #marks: ReadonlyMap<number, readonly Mark[]> = new Map();

  constructor(element: HTMLElement) {
    this.#element = element;
    this.setText('');
  }

  /** Marks move with their lines. The marks on changed lines are dropped. */
  setText(text: string): void {
    const [before, lines] = [this.#lines, text.split('\n')];
    const most = Math.min(before.length, lines.length);
    let front = 0;
    while (front < most && before[front] === lines[front]) front += 1;
    let back = 0;
    while (back < most - front && before.at(-1 - back) === lines.at(-1 - back)) back += 1;
    const gone = [...this.#element.children].slice(front, before.length - back);
    const next = this.#element.children[before.length - back] ?? null;
    for (const element of gone) element.remove();
    for (const line of lines.slice(front, lines.length - back)) {
      this.#element.insertBefore(drawLine(line, []), next);
    }
    const moved = lines.length - before.length;
    const kept = [...this.#marks].flatMap(([index, marks]) => {
      if (index < front) return [[index, marks] as const];
      return index < before.length - back ? [] : [[index + moved, marks] as const];
    });
    this.#marks = new Map(kept);
    this.#lines = lines;
  }

  setMarks(marks: ReadonlyMap<number, readonly Mark[]>): void {
    for (const index of new Set([...this.#marks.keys(), ...marks.keys()])) {
      const line = this.#lines[index];
      if (line === undefined) continue;
      this.#element.children[index]?.replaceWith(drawLine(line, marks.get(index) ?? []));
    }
    this.#marks = marks;
  }

  /** Scrolls the line into view. */
  reveal(index: number): void {
    this.#element.children[index]?.scrollIntoView({ block: 'center', inline: 'start' });
  }
}

function drawLine(line: string, marks: readonly Mark[]): HTMLElement {
  const element = document.createElement('div');
  const worst = severities.findLast((one) => marks.some(({ name }) => name === one));
  if (worst !== undefined) element.dataset['severity'] = worst;
  for (const { text, names } of piecesOf(line, marks)) {
    const piece = document.createElement('span');
    piece.className = names.join(' ');
    piece.textContent = text;
    element.append(piece);
  }
  return element;
}
