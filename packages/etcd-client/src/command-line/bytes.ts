// Converts between command-line text and the byte strings (one character per byte) that v3 messages
// use.
import { rawText, rawTextBytes } from '@corral/kit';

export function bytesOf(text: string): string {
  return rawTextBytes(text).toString('latin1');
}

export function textOf(bytes: string): string {
  return rawText(Buffer.from(bytes, 'latin1'));
}
