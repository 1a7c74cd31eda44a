// Copies text to the clipboard.

type Copier = { execCommand(command: 'copy'): boolean };
const copier: Copier = document;

/** Resolves to false if the browser denies the copy. */
export async function copyText(text: string): Promise<boolean> {
  if (window.isSecureContext) {
    return navigator.clipboard.writeText(text).then(
      () => true,
      () => false,
    );
  }
  // The Clipboard API is unavailable on a remote page without TLS, so copy a selection instead.
  const area = document.createElement('textarea');
  const focused = document.activeElement;
  area.value = text;
  document.body.append(area);
  area.select();
  const done = copier.execCommand('copy');
  area.remove();
  if (focused instanceof HTMLElement) focused.focus();
  return done;
}
