// Messages that cannot be read pass like all others: the one who gets them says what is wrong.
import { gunzipSync } from 'node:zlib';
import { readable } from '../../machine/readable.js';

/** Undefined for a message that is no gzip. */
export function unpacked(message: Buffer): Buffer | undefined {
  return readable(() => gunzipSync(message));
}
