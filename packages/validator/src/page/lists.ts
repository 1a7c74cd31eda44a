// Renders the lists of findings and plan steps next to the editor. User input is only ever inserted
// as text, never as HTML.
import type { AnswerFinding, PlannedStep } from '../answer.js';
import { placeOf } from './report.js';

/** `onSelect` jumps to the finding's location. */
export function findingItem(finding: AnswerFinding, onChoose: () => void): HTMLElement {
  const { severity, message, hint } = finding;
  const item = document.createElement('li');
  item.dataset['severity'] = severity;
  const place = textElement('span', 'place', `${severity}, ${placeOf(finding)}`);
  item.append(choice(onChoose, place, textElement('span', 'message', message)));
  if (hint !== undefined) {
    // The first line is the advice, and any further lines are text to paste.
    const [advice = '', ...lines] = hint.split('\n');
    const element = textElement('p', 'hint', advice);
    item.append(element);
    if (lines.length > 0) element.append(textElement('code', '', lines.join('\n')));
  }
  return item;
}

export function stepItem(step: PlannedStep, onChoose: () => void): HTMLElement {
  const { kind, words, line, settings = [] } = step;
  const item = document.createElement('li');
  item.dataset['kind'] = kind;
  const message = textElement('span', 'message', words);
  const place = textElement('span', 'place', `line ${line ?? ''}`);
  item.append(line === null ? message : choice(onChoose, message, place));
  const values = settings.map(({ name, value }) => `${name}: ${value}`);
  if (values.length > 0) item.append(textElement('code', '', values.join('\n')));
  return item;
}

function choice(onChoose: () => void, first: HTMLElement, second: HTMLElement): HTMLElement {
  const button = document.createElement('button');
  button.type = 'button';
  // The space keeps the two labels apart for screen readers.
  button.append(first, ' ', second);
  button.addEventListener('click', onChoose);
  return button;
}

function textElement(tag: 'code' | 'p' | 'span', name: string, text: string): HTMLElement {
  const element = document.createElement(tag);
  element.className = name;
  element.textContent = text;
  return element;
}
