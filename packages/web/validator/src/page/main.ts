// The entry point of the page, which shows the editor, the server's findings, and what a node would
// do with the config.
import type { ResponseFinding, CheckResponse } from '../check-response.js';
import { requestCheck } from './request-check.js';
import { copyText } from './clipboard.js';
import { loadDraft, saveDraft } from './draft.js';
import { Editor } from './editor.js';
import { examples } from './examples.js';
import { readTextFile, handleDroppedFiles } from './files.js';
import { renderFindingItem, renderStepItem } from './lists.js';
import {
  formatCounts,
  selectFindingsToList,
  selectFindingsToUnderline,
  formatReport,
  worstSeverity,
} from './report.js';

/** The delay between the last keystroke and the check, long enough for the user to finish a word. */
const debounceMs = 200;
const defaultName = 'cloud-config';

const statusLine = byId('verdict', HTMLElement);
const fileInput = byId('file', HTMLInputElement);
let debounceTimer = 0;
let requestController = new AbortController();
let findings: readonly ResponseFinding[] = [];
let fileName = defaultName;
const editor = new Editor(byId('text', HTMLTextAreaElement), byId('drawn', HTMLElement), () => {
  saveDraft({ name: fileName, text: editor.text });
  // Cancel the check in flight, because this edit makes the positions of its findings stale.
  requestController.abort();
  clearTimeout(debounceTimer);
  debounceTimer = setTimeout(() => void check(), debounceMs);
});

byId('examples', HTMLElement).append(
  ...examples.map((example) => {
    const item = document.createElement('li');
    const button = document.createElement('button');
    button.type = 'button';
    button.textContent = example.title;
    button.addEventListener('click', () => loadText(example.name, example.text));
    item.append(button);
    return item;
  }),
);
byId('open', HTMLButtonElement).addEventListener('click', () => fileInput.click());
fileInput.addEventListener('change', () => {
  const file = fileInput.files?.[0];
  // Reset the input, so that the user can pick the same file again after changing it.
  fileInput.value = '';
  if (file !== undefined) void loadFile(file);
});
handleDroppedFiles((file) => void loadFile(file));
byId('copy', HTMLButtonElement).addEventListener('click', () => {
  void copyText(formatReport(fileName, findings)).then((isCopied) => {
    byId('copied', HTMLElement).textContent = isCopied ? 'Copied' : 'The browser blocked copying';
  });
});
const draft = loadDraft();
if (draft !== undefined) {
  fileName = draft.name;
  editor.setText(draft.text);
  clearTimeout(debounceTimer);
}
void check();

async function loadFile(file: File): Promise<void> {
  try {
    loadText(file.name, await readTextFile(file));
  } catch (error) {
    // Finish the pending check first, because its response would overwrite the error message.
    clearTimeout(debounceTimer);
    await check();
    showError(error);
  }
}

function loadText(newName: string, text: string): void {
  fileName = newName;
  editor.replace(text);
  clearTimeout(debounceTimer);
  void check();
}

async function check(): Promise<void> {
  requestController.abort();
  requestController = new AbortController();
  const { signal } = requestController;
  const { text } = editor;
  if (text === '') {
    fileName = defaultName;
    showResults(undefined);
    return;
  }
  try {
    showResults(await requestCheck(text, signal));
  } catch (error) {
    if (signal.aborted) return;
    clearResults();
    showError(error);
  }
}

/** Clears the findings, which belong to an earlier version of the text. */
function clearResults(): void {
  findings = [];
  editor.underlineFindings(findings);
  for (const id of ['start', 'found', 'planned']) byId(id, HTMLElement).hidden = true;
}

/** `response` is undefined if the editor is empty. */
function showResults(response: CheckResponse | undefined): void {
  findings = response?.files.flatMap((file) => file.findings) ?? [];
  const plan = response?.plan ?? [];
  const isEmpty = response === undefined;
  byId('name', HTMLElement).textContent = fileName;
  byId('copied', HTMLElement).textContent = '';
  byId('start', HTMLElement).hidden = !isEmpty;
  byId('found', HTMLElement).hidden = isEmpty;
  byId('planned', HTMLElement).hidden = isEmpty;
  byId('no-findings', HTMLElement).hidden = findings.length > 0;
  byId('no-plan', HTMLElement).hidden = plan.length > 0;
  const listed = selectFindingsToList(findings);
  editor.underlineFindings(selectFindingsToUnderline(findings));
  byId('findings', HTMLElement).replaceChildren(
    ...listed.map((finding) => renderFindingItem(finding, () => editor.goTo(finding))),
  );
  byId('more-findings', HTMLElement).textContent =
    listed.length === findings.length
      ? ''
      : `${findings.length - listed.length} more are in the report.`;
  byId('plan', HTMLElement).replaceChildren(
    ...plan.map((step) => renderStepItem(step, () => editor.goTo({ line: step.line ?? 1 }))),
  );
  setStatusLine(isEmpty ? '' : formatCounts(findings), worstSeverity(findings));
}

function showError(error: unknown): void {
  setStatusLine(error instanceof Error ? error.message : String(error), 'error');
}

/**
 * Updates the status line. It is an ARIA live region that screen readers announce, so unchanged
 * text is not rewritten.
 */
function setStatusLine(text: string, severity: string): void {
  statusLine.dataset['severity'] = severity;
  if (statusLine.textContent !== text) statusLine.textContent = text;
}

function byId<E extends HTMLElement>(id: string, elementType: abstract new () => E): E {
  const element = document.getElementById(id);
  if (element instanceof elementType) return element;
  throw new Error(`the page has no element with the ID ${id}`);
}
