// Copies text to the clipboard.

type LegacyDocument = { execCommand(command: 'copy'): boolean };
const legacyDocument: LegacyDocument = document;

/** Copies the text to the clipboard. Resolves to false if the browser denies that. */
export async function copyText(text: string): Promise<boolean> {
  if (window.isSecureContext) {
    return navigator.clipboard.writeText(text).then(
      () => true,
      () => false,
    );
  }
  // The Clipboard API is unavailable on a remote page without TLS. Select the text in a temporary
  // textarea and copy the selection instead.
  const textArea = document.createElement('textarea');
  const previousFocus = document.activeElement;
  textArea.value = text;
  document.body.append(textArea);
  textArea.select();
  const isCopied = legacyDocument.execCommand('copy');
  textArea.remove();
  if (previousFocus instanceof HTMLElement) previousFocus.focus();
  return isCopied;
}
