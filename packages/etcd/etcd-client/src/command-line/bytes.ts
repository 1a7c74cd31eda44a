// Converts between command-line text and the byte strings (one character per byte) that v3 messages
// use.
import { decodeRawText, encodeRawText } from '@corral/kit';

export function toByteString(text: string): string {
  return encodeRawText(text).toString('latin1');
}

export function fromByteString(bytes: string): string {
  return decodeRawText(Buffer.from(bytes, 'latin1'));
}
