// Reads files that the user drops on the page or picks in the file dialog.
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
  const encoding = detectEncoding(new Uint8Array(bytes, 0, Math.min(2, bytes.byteLength)));
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch {
    const [validPrefix = ''] = new TextDecoder(encoding).decode(bytes).split('\uFFFD');
    const lines = validPrefix.split(/\r\n|[\r\n]/);
    const position = `line ${lines.length}, column ${(lines.at(-1) ?? '').length + 1}`;
    throw new Error(
      `${file.name} is not valid UTF-8 (${position}): save it as UTF-8, or decompress it first`,
    );
  }
}

/** Detects UTF-16 by the byte order mark that Windows writes. */
function detectEncoding([first, second]: Uint8Array): 'utf-8' | 'utf-16le' | 'utf-16be' {
  if (first === 0xff && second === 0xfe) return 'utf-16le';
  return first === 0xfe && second === 0xff ? 'utf-16be' : 'utf-8';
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
