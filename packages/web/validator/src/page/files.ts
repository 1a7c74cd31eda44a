// Reads files that the user drops on the page or picks in the file dialog.
import { decodeText, errorMessage } from '@corral/kit/page';
import { textBytesMax, tooLargeMessage } from '../limits.js';

/** Reads a UTF-8 or UTF-16 file as text. On failure, rejects with an error whose message is meant for the user. */
export async function readTextFile(file: File): Promise<string> {
  if (file.size > textBytesMax) throw new Error(`${file.name}: ${tooLargeMessage}`);
  let bytes: ArrayBuffer;
  try {
    bytes = await file.arrayBuffer();
  } catch {
    throw new Error(`${file.name} cannot be read: is it a directory?`);
  }
  try {
    return decodeText(new Uint8Array(bytes));
  } catch (cause) {
    throw new Error(`${file.name}: ${errorMessage(cause)}, or decompress it first`, { cause });
  }
}

/** Calls `onFile` when a file is dropped anywhere on the page. Dragged text is left to the textarea. */
export function handleDroppedFiles(onFile: (file: File) => void): void {
  const { body } = document;
  const hasFiles = (event: DragEvent): boolean =>
    event.dataTransfer?.types.includes('Files') === true;
  document.addEventListener('dragover', (event) => {
    if (!hasFiles(event)) return;
    event.preventDefault();
    body.classList.add('dropping');
  });
  document.addEventListener('dragleave', (event) => {
    if (event.relatedTarget === null) body.classList.remove('dropping');
  });
  document.addEventListener('drop', (event) => {
    body.classList.remove('dropping');
    if (!hasFiles(event)) return;
    event.preventDefault();
    const file = event.dataTransfer?.files[0];
    if (file !== undefined) onFile(file);
  });
}
