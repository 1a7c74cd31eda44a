// Renders the highlighted text, with one element per line. Unchanged lines are not redrawn, so
// typing in a long text only redraws one line.
import { splitIntoSegments } from './segments.js';
import type { Underline } from './segments.js';

/** In ascending order of severity. */
const severities = ['info', 'warning', 'error'] as const;

export class HighlightLayer {
  readonly #element: HTMLElement;
  #lines: readonly string[] = [];
  /** The underlines by line index. Lines without underlines have no entry. */
  #underlines: ReadonlyMap<number, readonly Underline[]> = new Map();

  constructor(element: HTMLElement) {
    this.#element = element;
    this.setText('');
  }

  /**
   * Updates the text and redraws only the changed lines. Changed lines lose their underlines, and
   * unchanged lines keep theirs.
   */
  setText(text: string): void {
    const [oldLines, lines] = [this.#lines, text.split('\n')];
    const commonMax = Math.min(oldLines.length, lines.length);
    let prefixLength = 0;
    while (prefixLength < commonMax && oldLines[prefixLength] === lines[prefixLength])
      prefixLength += 1;
    let suffixLength = 0;
    while (
      suffixLength < commonMax - prefixLength &&
      oldLines.at(-1 - suffixLength) === lines.at(-1 - suffixLength)
    )
      suffixLength += 1;
    const removedElements = [...this.#element.children].slice(
      prefixLength,
      oldLines.length - suffixLength,
    );
    const nextElement = this.#element.children[oldLines.length - suffixLength] ?? null;
    for (const element of removedElements) element.remove();
    for (const line of lines.slice(prefixLength, lines.length - suffixLength)) {
      this.#element.insertBefore(drawLine(line, []), nextElement);
    }
    const lineCountDelta = lines.length - oldLines.length;
    const remainingUnderlines = [...this.#underlines].flatMap(([index, underlines]) => {
      if (index < prefixLength) return [[index, underlines] as const];
      return index < oldLines.length - suffixLength
        ? []
        : [[index + lineCountDelta, underlines] as const];
    });
    this.#underlines = new Map(remainingUnderlines);
    this.#lines = lines;
  }

  setUnderlines(underlines: ReadonlyMap<number, readonly Underline[]>): void {
    for (const index of new Set([...this.#underlines.keys(), ...underlines.keys()])) {
      const line = this.#lines[index];
      if (line === undefined) continue;
      this.#element.children[index]?.replaceWith(drawLine(line, underlines.get(index) ?? []));
    }
    this.#underlines = underlines;
  }

  reveal(index: number): void {
    this.#element.children[index]?.scrollIntoView({ block: 'center', inline: 'start' });
  }
}

function drawLine(line: string, underlines: readonly Underline[]): HTMLElement {
  const element = document.createElement('div');
  const worst = severities.findLast((severity) => underlines.some(({ name }) => name === severity));
  if (worst !== undefined) element.dataset['severity'] = worst;
  for (const { text, classNames } of splitIntoSegments(line, underlines)) {
    const span = document.createElement('span');
    span.className = classNames.join(' ');
    span.textContent = text;
    element.append(span);
  }
  return element;
}
