// Words of a command line as messages have them, with one character for each byte, and back.
import { rawText, rawTextBytes } from '@corral/kit';

export function bytesOf(word: string): string {
  return rawTextBytes(word).toString('latin1');
}

export function textOf(bytes: string): string {
  return rawText(Buffer.from(bytes, 'latin1'));
}
