// Keeps the editor's content across reloads. It uses `sessionStorage`, which ends with the tab, because
// a cloud-config may contain secrets.

type Draft = { readonly name: string; readonly text: string };

const storageKey = 'corral-cloud-config';

export function loadDraft(): Draft | undefined {
  try {
    const json = sessionStorage.getItem(storageKey);
    return json === null ? undefined : (JSON.parse(json) as Draft);
  } catch {
    // The browser blocks the storage.
    return undefined;
  }
}

export function saveDraft(draft: Draft): void {
  try {
    // Remove the previous draft first, so that a reload does not bring it back if the new one is too large.
    sessionStorage.removeItem(storageKey);
    sessionStorage.setItem(storageKey, JSON.stringify(draft));
  } catch {
    // The editor works without the storage.
  }
}
