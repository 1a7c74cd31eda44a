// The entry point of the page, which shows the editor, the server's findings, and what a node would
// do with the config.
import type { AnswerFinding, CheckAnswer } from '../answer.js';
import { askServer } from './ask.js';
import { copyText } from './copy.js';
import { Editor } from './editor.js';
import { examples } from './examples.js';
import { readTextFile, takeDroppedFiles } from './files.js';
import { findingItem, stepItem } from './lists.js';
import { countsOf, listedOf, markedOf, reportOf, worstOf } from './report.js';

/** Long enough for the user to finish a word before it is checked. */
const quietMs = 200;
const noName = 'cloud-config';

const verdict = byId('verdict', HTMLElement);
const fileInput = byId('file', HTMLInputElement);
let soon = 0;
let asking = new AbortController();
let findings: readonly AnswerFinding[] = [];
let name = noName;
const editor = new Editor(byId('text', HTMLTextAreaElement), byId('drawn', HTMLElement), () => {
  // The positions in a pending response would be stale after this edit.
  asking.abort();
  clearTimeout(soon);
  soon = setTimeout(() => void check(), quietMs);
});

byId('examples', HTMLElement).append(
  ...examples.map((example) => {
    const item = document.createElement('li');
    const button = document.createElement('button');
    button.type = 'button';
    button.textContent = example.title;
    button.addEventListener('click', () => take(example.name, example.text));
    item.append(button);
    return item;
  }),
);
byId('open', HTMLButtonElement).addEventListener('click', () => fileInput.click());
fileInput.addEventListener('change', () => {
  const file = fileInput.files?.[0];
  // Reset the input, so that the user can pick the same file again after changing it.
  fileInput.value = '';
  if (file !== undefined) void takeFile(file);
});
takeDroppedFiles((file) => void takeFile(file));
byId('copy', HTMLButtonElement).addEventListener('click', () => {
  void copyText(reportOf(name, findings)).then((done) => {
    byId('copied', HTMLElement).textContent = done ? 'Copied' : 'The browser blocked copying';
  });
});
// The browser may restore the text when the user navigates back to the page.
void check();

async function takeFile(file: File): Promise<void> {
  try {
    take(file.name, await readTextFile(file));
  } catch (error) {
    // Finish the pending check first, because its response would overwrite the error message.
    clearTimeout(soon);
    await check();
    complain(error);
  }
}

function take(newName: string, text: string): void {
  editor.replace(text);
  name = newName;
  clearTimeout(soon);
  void check();
}

async function check(): Promise<void> {
  asking.abort();
  asking = new AbortController();
  const { signal } = asking;
  const { text } = editor;
  if (text === '') {
    name = noName;
    show(undefined);
    return;
  }
  try {
    show(await askServer(text, signal));
  } catch (error) {
    if (signal.aborted) return;
    forget();
    complain(error);
  }
}

/** Clears the findings, which belong to an earlier version of the text. */
function forget(): void {
  findings = [];
  editor.mark(findings);
  for (const id of ['start', 'found', 'planned']) byId(id, HTMLElement).hidden = true;
}

/** `response` is undefined if the editor is empty. */
function show(answer: CheckAnswer | undefined): void {
  findings = answer?.files.flatMap((file) => file.findings) ?? [];
  const plan = answer?.plan ?? [];
  const isEmpty = answer === undefined;
  byId('name', HTMLElement).textContent = name;
  byId('copied', HTMLElement).textContent = '';
  byId('start', HTMLElement).hidden = !isEmpty;
  byId('found', HTMLElement).hidden = isEmpty;
  byId('planned', HTMLElement).hidden = isEmpty;
  byId('no-findings', HTMLElement).hidden = findings.length > 0;
  byId('no-plan', HTMLElement).hidden = plan.length > 0;
  const shown = listedOf(findings);
  editor.mark(markedOf(findings));
  byId('findings', HTMLElement).replaceChildren(
    ...shown.map((finding) => findingItem(finding, () => editor.goTo(finding))),
  );
  byId('more-findings', HTMLElement).textContent =
    shown.length === findings.length
      ? ''
      : `${findings.length - shown.length} more are in the report.`;
  byId('plan', HTMLElement).replaceChildren(
    ...plan.map((step) => stepItem(step, () => editor.goTo({ line: step.line ?? 1 }))),
  );
  say(isEmpty ? '' : countsOf(findings), worstOf(findings));
}

function complain(error: unknown): void {
  say(error instanceof Error ? error.message : String(error), 'error');
}

/** The verdict is a live region, so screen readers announce each change. */
function say(text: string, severity: string): void {
  verdict.dataset['severity'] = severity;
  if (verdict.textContent !== text) verdict.textContent = text;
}

function byId<E extends HTMLElement>(id: string, kind: abstract new () => E): E {
  const element = document.getElementById(id);
  if (element instanceof kind) return element;
  throw new Error(`the page has no element with the ID ${id}`);
}
