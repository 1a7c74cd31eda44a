// Messages that cannot be read pass like all others: the one who gets them says what is wrong.
import { gunzipSync } from 'node:zlib';
import { readable } from '../../machine/readable.js';
import { inspectedBytesMax } from './bounded-body.js';

/** Undefined for a message that is not gzip, or that expands beyond the limit. */
export function unpacked(message: Buffer): Buffer | undefined {
  return readable(() => gunzipSync(message, { maxOutputLength: inspectedBytesMax }));
}
