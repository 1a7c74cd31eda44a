// Renders the lists of findings and plan steps next to the editor. User input is only ever inserted
// as text, never as HTML.
import type { ResponseFinding, PlannedStep } from '../check-response.js';
import { formatLocation } from './report.js';

export function renderFindingItem(finding: ResponseFinding, onSelect: () => void): HTMLElement {
  const { severity, message, hint } = finding;
  const item = document.createElement('li');
  item.dataset['severity'] = severity;
  const location = createTextElement('span', 'place', `${severity}, ${formatLocation(finding)}`);
  item.append(createButton(onSelect, location, createTextElement('span', 'message', message)));
  if (hint !== undefined) {
    // The first line is the advice, and any further lines are text to paste.
    const [advice = '', ...lines] = hint.split('\n');
    const element = createTextElement('p', 'hint', advice);
    item.append(element);
    if (lines.length > 0) element.append(createTextElement('code', '', lines.join('\n')));
  }
  return item;
}

export function renderStepItem(step: PlannedStep, onSelect: () => void): HTMLElement {
  const { kind, words: description, line, settings = [] } = step;
  const item = document.createElement('li');
  item.dataset['kind'] = kind;
  const message = createTextElement('span', 'message', description);
  const location = createTextElement('span', 'place', `line ${line ?? ''}`);
  item.append(line === null ? message : createButton(onSelect, message, location));
  const values = settings.map(({ name, value }) => `${name}: ${value}`);
  if (values.length > 0) item.append(createTextElement('code', '', values.join('\n')));
  return item;
}

function createButton(onSelect: () => void, first: HTMLElement, second: HTMLElement): HTMLElement {
  const button = document.createElement('button');
  button.type = 'button';
  // The space keeps the two labels apart for screen readers.
  button.append(first, ' ', second);
  button.addEventListener('click', onSelect);
  return button;
}

function createTextElement(
  tag: 'code' | 'p' | 'span',
  className: string,
  text: string,
): HTMLElement {
  const element = document.createElement(tag);
  element.className = className;
  element.textContent = text;
  return element;
}
